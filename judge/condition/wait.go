package condition

import (
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// lateAfter returns how long a subject may have records to read without committing.
func (s *evaluation) lateAfter(h *history.Subject) time.Duration {
	return max(s.policy.StillAfter, h.TopicView.Expectation.LateAfter)
}

// pagesAfter returns the wait after which a subject pages, unless the rules know it better.
func (s *evaluation) pagesAfter(h *history.Subject) time.Duration {
	return s.lateForPage(h) + s.stoppedAlertsAfter(h.GroupView)
}

// lateForPage is lateAfter with the time that a group gets while its usual wait is unknown.
func (s *evaluation) lateForPage(h *history.Subject) time.Duration {
	if h.TopicView.Expectation.Provisional {
		return cadence.LateAfter(s.lateAfter(h), cadence.ProvisionalWait)
	}
	return s.lateAfter(h)
}

// ofStuck is ofRows with the evidence on why some partitions have waited.
func (s *evaluation) ofStuck(h *history.Subject, affected []*lag.GroupPartitionView, wait time.Duration) Condition {
	c := ofRows(h, affected)
	c.Aborts = s.ownAborts(h, affected, wait)
	// A member that runs between two stops changes its offsets in every sweep, and each text is a series.
	moves := func(row *lag.GroupPartitionView) bool { return row.WaitingFor+row.UnassignedFor < s.policy.StillAfter }
	if stuck := slices.DeleteFunc(slices.Clone(affected), moves); len(stuck) > 0 {
		c.Stuck, c.Detail = stuck, strings.TrimSpace(Positions(stuck, maxPositions)+" "+members(h.GroupView, stuck))
	}
	return c
}

// ofWait returns the condition of partitions that have waited for too long.
func (s *evaluation) ofWait(h *history.Subject, affected []*lag.GroupPartitionView, wait time.Duration) Condition {
	c, e := s.ofStuck(h, affected, wait), h.TopicView.Expectation
	c.For = wait - s.policy.StillAfter
	reason := delay.UsualWait
	if e.Provisional {
		reason = delay.Learning
	}
	c.delay(reason, s.pagesAfter(h)-s.policy.StillAfter)
	c.delayWhile(!shouldRun(h.GroupView), delay.NeedNotRun)
	groupLimitApplies := !Dormant(h.GroupView) && e.Basis != lag.BasisTopic
	if groupLimitApplies || s.mayBeExpected(h) {
		c.Handover.Unlearned = s.unlearned(h.GroupView, waitKey(h))
	}
	c.Handover.Pause = s.pauseOf(h, c.For, handover.PauseWithMembers, handover.PauseWithoutMembers)
	s.blameSeries(&c)
	switch {
	case e.Provisional:
		c.Detail += " Its usual wait is not known yet."
	case e.Usual >= time.Minute:
		c.Detail += " Its usual wait is " + roughly(e.Usual) + "."
	case e.Basis != lag.BasisConfigured:
		c.Detail += " Its usual wait is under a minute."
	}
	return c
}

// ticketAfter returns the wait after which a subject gets a ticket.
func (s *evaluation) ticketAfter(h *history.Subject) time.Duration {
	return cadence.TicketAfter(s.lateAfter(h), s.stoppedAlertsAfter(h.GroupView))
}
