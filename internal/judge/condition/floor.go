package condition

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/history"
	"github.com/lso-exporter/lso-exporter/internal/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag"
)

// The floor is the promise at the top of docs/concepts/conditions.md. A group that was seen working on a
// topic for half an hour gets a notification within half an hour of being late there. Most such groups
// page or get their ticket much sooner. This file has the time at which the last guesses stop counting.

// floorMargin is how long after its limit a group reaches the floor. The rest of the half hour is for
// sweeps, scrapes, rule evaluation and Alertmanager's group_interval.
const floorMargin = 20 * time.Minute

// floor returns the wait after which no guess delays a subject's ticket.
func (s *evaluation) floor(h *history.Subject) time.Duration { return s.lateAfter(h) + floorMargin }

// reachesFloor reports whether the promise applies to a subject that has waited for some time.
func (s *evaluation) reachesFloor(h *history.Subject, wait time.Duration) bool {
	return h.TopicView.WorkedFor >= cadence.SteadyRun && wait >= s.floor(h) && !h.GroupView.Ephemeral
}

const lastRecordHint = "It is exactly one record behind. It may be stuck on that record, or it may commit the offset of its last record " +
	"instead of the next one. In that case, fix the client or add it to groups.commits_last_record."

// doubtLastRecord gives the ticket to a group that only seems to commit the offset of its last record.
// Package lag counts that record as read, so the group has no wait.
func (s *evaluation) doubtLastRecord(h *history.Subject) {
	t := h.TopicView
	if !h.GroupView.CommitsLastRecord || s.policy.CommitsLastRecord(h.Group) {
		return
	}
	behind := rows(t, func(row *lag.GroupPartitionView) bool { return value(row.LSOLag) > 0 })
	if len(behind) == 0 || slices.ContainsFunc(behind, unread) {
		return
	}
	wait := behind[0].UnchangedFor
	for _, row := range behind {
		wait = min(wait, row.UnchangedFor)
	}
	if s.reachesFloor(h, wait) && wait < s.policy.GroupSeen {
		c := ofRows(h, behind)
		c.For = wait - s.policy.StillAfter
		c.hint(lastRecordHint)
		s.put(c)
	}
}
