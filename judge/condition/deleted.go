package condition

import (
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A group learns of deleted records in one of three ways:
//
//   - Lost pages while its committed offset is below the log start, if it should be reading.
//   - RetentionNear says so as a ticket, if it may be retired or may have read them, or if they may have
//     been markers. That is this file.
//   - Skipped pages once it commits after the gap, unless Lost has paged for the same offsets.
//
// Together they notify somebody if Kafka deletes records that have waited for over a minute, once the group was
// seen working on the topic for half an hour. The exception is a loss that history.Subject takes for healthy reading.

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
	lost := rows(h.TopicView, func(row *lag.GroupPartitionView) bool { return h.GapOf(row).Contents >= history.PerhapsMarkers })
	if !slices.ContainsFunc(lost, history.LostWaitingRecord) {
		return
	}
	c := ofRows(h, lost)
	c.Handover.Gaps = inheritedGaps(h, gapsOf(h, lost))
	c.countDeleted()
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

// countDeleted makes a condition report the deleted offsets of its partitions.
func (c *Condition) countDeleted() {
	for _, row := range c.Rows {
		c.Deleted += row.Lost.OrZero()
	}
	c.Detail = fmt.Sprintf("Up to %d offsets were deleted before it committed them. %s", c.Deleted, c.Detail)
}

// doubtLoss records the ticket that replaces Lost or Skipped for gaps that may have been markers. It
// reports whether the subject has such gaps.
func (s *evaluation) doubtLoss(h *history.Subject) bool {
	const hint = "The topic has transactions and no record was seen there, so the deleted offsets may have been only transaction markers."
	lost := h.InState(lag.StateLost)
	present := gapsOf(h, lost)
	switch skips, passed := s.recentSkips(h, history.Paged); {
	case worstOf(passed) == history.PerhapsMarkers:
		c := s.ofSkips(h, skips, slices.Concat(passed, present))
		for _, k := range skips {
			c.Deleted += k.Offsets()
		}
		c.hint(hint)
		s.addTimed(c)
	case worstOf(present) == history.PerhapsMarkers:
		c := s.ofLostRows(h, lost)
		c.countDeleted()
		c.hint(hint)
		c.delay(delay.Threshold, s.threshold(Lost))
		for _, g := range present {
			if !g.Inherited { // clearing an inherited gap would withhold its own ticket
				c.clears = append(c.clears, handover.BoundaryOf(h, g.Partition, g.End))
			}
		}
		s.addTimed(c)
	default:
		return false
	}
	return true
}

// The texts of RetentionNear once Condition.Deleted is set.
const (
	deletedSummary = "may have lost records: they were deleted before it committed them"
	deletedStep    = "If the group should still read this topic, get its consumer running. " + advice.UnlessPurged + "increase the retention. " +
		"Only the source can restore the deleted records. If it is retired, do nothing: this alert ends by itself."
)
