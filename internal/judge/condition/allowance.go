package condition

// This file serves the rule files of 0.3.0 and 0.4.0. They decide themselves when a group's wait is
// due, from Set.Allowances and Set.Provisional.

import (
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/delay"
	"github.com/lso-exporter/lso-exporter/internal/judge/history"
	"github.com/lso-exporter/lso-exporter/internal/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag"
)

// configured is the prefix of a declared allowance. Those rules remember the allowances with the
// prefixes of limits, and a configured value must end with its setting.
const configured = "configured/"

// TooEarly is the allowance of a condition whose cause may be an ordinary pause.
const TooEarly = "too-early"

// tooEarly lets a condition continue a firing alert but begin no alert, in old and new rule files.
func (c *Condition) tooEarly() {
	c.delay(delay.TimeLeft, delay.Open)
	c.Allowance = TooEarly
}

// allowWait sets the allowances of a subject's wait.
func (s *evaluation) allowWait(c *Condition, h *history.Subject) {
	e := h.TopicView.Expectation
	c.Allowance = s.allowanceOf(h, withoutMembers)
	if e.Basis == lag.BasisWithMembers {
		c.Allowance = s.allowanceOf(h, withMembers)
	}
	if e.Provisional {
		s.set.Provisional[c.Subject] = s.pagesAfter(h) - s.policy.StoppedAlertsAfter - s.policy.StillAfter
	}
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

// allowGroups sets the learned allowances. A group that has only had short waits gets no allowance,
// because the group may be within one run of a batch job whose period only the rules remember.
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
		if s.learnedLastRecord(g) {
			s.set.Allowances[ofOneRecord+g.Name] = Always
		}
	}
}

func applicationKey(name string) string { return "application/" + name }

// allowApplication sets the age up to which an application's transactions are normal. usual and
// timeout are 0 if unknown.
func (s *evaluation) allowApplication(name string, usual, timeout time.Duration) {
	if usual > 0 {
		s.set.Allowances[applicationKey(name)] = cadence.Allowance(usual, timeout)
	}
}

func pendingKey(group string) string { return "pending/" + group }

// allowPending sets the allowance of a group's pending commits from their learned limit. A short
// allowance excuses nothing. It only has to replace a longer value that the rules remember.
func (s *evaluation) allowPending(g *lag.GroupView, limit time.Duration) {
	appliesNow := limit > 0 && len(g.Pending) > 0
	if limit > Brief || appliesNow {
		s.set.Allowances[pendingKey(g.Name)] = limit
	}
}
