package condition

import (
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/cadence"
	"github.com/lso-exporter/lso-exporter/internal/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// The prefixes of a group's allowances. The rules remember the learned ones, so that a new
// process need not learn them again. A configured value must end with its setting, so it has a
// key of its own.
const (
	withoutMembers = "group/"
	withMembers    = "members/"
	ofOneRecord    = "one-record/" // as withMembers, or Always if it commits its last record's offset
	ofEmptyLoss    = "lost/"       // Always if deleted offsets held no record
	configured     = "configured/"

	// LearnedAllowances matches the keys of the learned ones.
	LearnedAllowances = "(" + withoutMembers + "|" + withMembers + "|" + ofOneRecord + "|" + ofEmptyLoss + ").*"
)

// lateAfter returns how long a subject may have records to read without committing.
func (s *evaluation) lateAfter(h *history.Subject) time.Duration {
	return max(s.policy.StillAfter, h.TopicView.Expectation.LateAfter)
}

// pagesAfter returns the wait after which a subject pages, unless the rules know it better.
func (s *evaluation) pagesAfter(h *history.Subject) time.Duration {
	late := s.lateAfter(h)
	if h.TopicView.Expectation.Provisional {
		late = cadence.LateAfter(late, cadence.ProvisionalWait)
	}
	return late + s.policy.StoppedAlertsAfter
}

// ofWait returns the condition of partitions that have waited for too long.
func (s *evaluation) ofWait(h *history.Subject, affected []*lag.GroupPartitionView, wait time.Duration) Condition {
	c, e := ofRows(h, affected), h.TopicView.Expectation
	c.For, c.DueIn = wait-s.policy.StillAfter, s.pagesAfter(h)-wait
	c.DueAfter = s.pagesAfter(h) - s.policy.StillAfter
	if !shouldRun(h.GroupView) {
		c.DueAfter, c.DueIn = Never, Never
	}
	if !Dormant(h.GroupView) && e.Basis != lag.BasisTopic || s.mayBeExpected(h) {
		c.Unlearned = s.unlearned(h.GroupView, waitKey(h))
	}
	c.Allowance = s.allowanceOf(h, withoutMembers)
	if e.Basis == lag.BasisWithMembers {
		c.Allowance = s.allowanceOf(h, withMembers)
	}
	switch {
	case e.Provisional:
		c.Detail += " Its usual wait is not known yet."
		s.set.Provisional[c.Subject] = s.pagesAfter(h) - s.policy.StoppedAlertsAfter - s.policy.StillAfter
	case e.Usual >= time.Minute:
		c.Detail += " Its usual wait is " + roughly(e.Usual) + "."
	case e.Basis != lag.BasisConfigured:
		c.Detail += " Its usual wait is under a minute."
	}
	return c
}

// allowanceOf returns the key for a subject's wait. A configured allowance is set together
// with the condition, so the rules never need a remembered value of it.
func (s *evaluation) allowanceOf(h *history.Subject, learned string) (key string) {
	switch basis := h.TopicView.Expectation.Basis; {
	case basis == lag.BasisConfigured && s.lateAfter(h) > s.policy.StillAfter:
		s.set.Allowances[configured+h.Group] = s.lateAfter(h) - s.policy.StillAfter
		return configured + h.Group
	case basis == lag.BasisConfigured, basis == lag.BasisTopic && learned != ofOneRecord:
		return ""
	}
	return learned + h.Group
}

// allowGroups sets the learned allowances. A group that has only had short waits gets none,
// because it may be within one run of a batch job whose period only the rules remember.
func (s *evaluation) allowGroups() {
	for i := range s.Groups {
		g := &s.Groups[i]
		allow := func(prefix string, usual lag.Optional[time.Duration]) {
			if usual.IsKnown() {
				s.set.Allowances[prefix+g.Name] = cadence.LateAfter(s.policy.StillAfter, value(usual)) - s.policy.StillAfter
			}
		}
		allow(withoutMembers, g.Rhythm.WithoutMembers)
		allow(withMembers, g.Rhythm.WithMembers)
		allow(ofOneRecord, g.Rhythm.WithMembers)
		if g.CommitsLastRecord && !s.policy.CommitsLastRecord(g.Name) {
			s.set.Allowances[ofOneRecord+g.Name] = Always
		}
	}
}

// doubtFactor is how many thresholds of a page a ticket waits. The default makes it as late as
// the ticket on lag, and spares a job that runs every quarter of an hour.
const doubtFactor = 3

// doubtAfter returns the wait after which a subject gets a ticket.
func (s *evaluation) doubtAfter(h *history.Subject) time.Duration {
	return max(doubtFactor*s.policy.StoppedAlertsAfter, s.lateAfter(h)+s.policy.StoppedAlertsAfter)
}
