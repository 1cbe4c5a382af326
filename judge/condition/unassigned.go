package condition

import (
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// This file has what Stopped and MayBeStopped share for a topic that has lost its member.

const unassignedHint = "No member is assigned this topic. Its listener may have died, or the group's subscription may have changed."

// listenerLateAfter returns how long a topic's records may wait without a member.
func (s *evaluation) listenerLateAfter(h *history.Subject) time.Duration {
	return cadence.LateAfter(s.policy.StillAfter, h.TopicView.UsualPause)
}

// listenerTicketAfter returns the wait after which a topic that has lost its member gets its ticket.
func (s *evaluation) listenerTicketAfter(h *history.Subject) time.Duration {
	return cadence.ListenerTicketAfter(s.lateAfter(h), h.TopicView.UsualPause, s.stoppedAlertsAfter(h.GroupView))
}

// unassignedWaits returns the partitions of a left topic on which a record has waited for longer than usual.
func (s *evaluation) unassignedWaits(h *history.Subject) []*lag.GroupPartitionView {
	t := h.TopicView
	if t.Readership == lag.ReadershipAbandoned {
		return nil
	}
	waiting := rows(t, func(row *lag.GroupPartitionView) bool {
		return row.UnassignedFor >= s.listenerLateAfter(h) && lagMayHoldRecord(row)
	})
	for _, row := range waiting {
		// A new exporter has not seen the whole wait, so the age of the records stands in for it.
		if t.Readership == lag.ReadershipUnwitnessed && row.LSOLagFor.OrZero() > s.policy.GroupSeen+s.lateAfter(h) {
			return nil
		}
	}
	return waiting
}

// continueStop keeps an earlier exporter's page on a left topic firing, and begins none. It does nothing
// if this exporter has watched the topic's member for long enough to have found a stop itself.
func (s *evaluation) continueStop(h *history.Subject) {
	waiting := s.unassignedWaits(h)
	if len(waiting) == 0 || h.TopicView.WorkedFor > s.lateAfter(h)+s.policy.StillAfter {
		return
	}
	c := ofRows(h, waiting)
	c.For = longestWait(waiting) - s.policy.StillAfter
	c.Episode = unassignedEpisode(waiting)
	c.Handover.Unlearned = handover.Unassigned
	c.Excused = true
	c.delay(delay.NeedNotRun, delay.Open)
	s.put(c)
}

// unassignedEpisode returns an episode that does not depend on a Fetch, which only an exporter that saw
// the topic being read sends.
func unassignedEpisode(waiting []*lag.GroupPartitionView) string {
	return strings.TrimSuffix(waitOf(waiting), unconfirmed)
}
