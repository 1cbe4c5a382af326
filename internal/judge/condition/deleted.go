package condition

import (
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A group learns of deleted records in one of three ways:
//
//   - Lost pages while its committed offset is below the log start, if it should be reading.
//   - RetentionNear says so as a ticket, if it may be retired or may have read them. That is this file.
//   - Skipped pages once it commits after the gap.

// lossIsTicket reports whether a subject has deleted records, and the evidence is too weak for a page.
func lossIsTicket(h *history.Subject) bool {
	if h.Deletion == history.NothingDeleted {
		return false
	}
	return needNotRead(h) || h.TopicView.Attendance == lag.PerhapsAttended
}

// reportDeletion records the ticket on deleted records. It lasts for Policy.GroupSeen, so that a reminder
// has the news. Only the exporter that saw the deletion reports it, so a restart cannot begin it again.
func (s *evaluation) reportDeletion(h *history.Subject) {
	if h.Deletion != history.DeletionSeen || h.DeletedFor() >= s.policy.GroupSeen {
		return
	}
	lost := rows(h.TopicView, h.GapMayHoldRecord)
	if !slices.ContainsFunc(lost, history.LostWaitingRecord) {
		return
	}
	c := ofRows(h, lost)
	for _, row := range lost {
		c.Deleted += value(row.Lost)
	}
	c.Detail = fmt.Sprintf("Up to %d offsets were deleted before it committed them. %s", c.Deleted, c.Detail)
	if h.TopicView.Attendance == lag.PerhapsAttended {
		c.hint("It commits without members. If it runs all the time, it may have read them.")
	}
	if needNotRead(h) {
		s.requireEvidence(&c, h)
	}
	if h.DeletedFor() == 0 {
		c.tooEarly() // one sweep can see a purge without the commit before it
	}
	s.addTimed(c)
}

// The texts of RetentionNear once Condition.Deleted is set.
const (
	deletedSummary = "may have lost records: they were deleted before it committed them"
	deletedStep    = "If the group should still read this topic, increase the retention and get its consumer running. " +
		"Only the source can restore the deleted records. If it is retired, do nothing: this alert ends by itself."
)
