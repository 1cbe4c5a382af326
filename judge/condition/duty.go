package condition

import (
	"time"

	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// longestPause is when a daily job is late, with some jitter of its scheduler.
const longestPause = 38 * time.Hour

// Dormant reports whether a group has no members and this process has no evidence that it
// should run. The rules may know better, because Prometheus has a longer memory.
func Dormant(g *lag.GroupView) bool { return g.Empty() && !g.Duty.Awaited() }

// retired reports whether a group is known to have ended on purpose.
func retired(g *lag.GroupView) bool { return g.Duty == lag.DutyNone || g.Duty == lag.DutyReplaced }

// shouldRun reports whether there is enough evidence to page for a group's stop.
func shouldRun(g *lag.GroupView) bool { return !g.Empty() || g.Duty >= lag.DutyTrying }

// dormantNotLapsed is Dormant without the services and jobs that have stayed away for Policy.GroupSeen.
// Those were known to be needed, so they still page for lost records.
func dormantNotLapsed(g *lag.GroupView) bool { return Dormant(g) && g.Duty != lag.DutyLapsed }

// mayHaveEnded reports whether a group has stopped committing, and nothing shows that the group should
// go on. Its lag then begins no alert.
func mayHaveEnded(g *lag.GroupView) bool {
	return !shouldRun(g) && !g.Running && g.Duty != lag.DutyLapsed
}

// needNotRead reports whether nothing shows that a group should go on reading a topic. The loss of its
// records is then at most a ticket.
func needNotRead(h *history.Subject) bool {
	switch g := h.GroupView; {
	case h.TopicView.Left:
		return true
	case shouldRun(g), g.Duty == lag.DutyLapsed:
		return false
	default:
		return !g.Running || h.TopicView.Attendance == lag.Unattended
	}
}

// seenWorking reports whether this exporter has seen a group work on a topic, other than as a brief test.
func seenWorking(h *history.Subject) bool {
	switch g, worked := h.GroupView, h.TopicView.WorkedFor; {
	case g.Ephemeral:
		return false
	case worked >= cadence.SteadyRun, g.Duty == lag.DutyLikely && !h.TopicView.Left:
		return true
	case worked == 0:
		return false
	default:
		return !g.Appeared || shouldRun(g) // only a new group that has left can be a test
	}
}

// mayBeExpected reports whether an earlier exporter can still await a group that this exporter does
// not know.
func (s *evaluation) mayBeExpected(h *history.Subject) bool {
	return h.GroupView.Duty == lag.DutyUnknown && UnreadOf(h.TopicView, h.TopicView.Partitions).Age.OrZero() <= s.policy.GroupSeen+longestPause
}

// waitKey returns the key of the limit for a group's wait, in its present state.
func waitKey(h *history.Subject) string {
	if h.GroupView.Members.OrZero() > 0 && h.TopicView.Expectation.Basis != lag.BasisWithoutMembers {
		return withMembers + h.Group
	}
	return withoutMembers + h.Group
}

// unlearned returns a key for Condition.Unlearned. It is empty if this exporter has that limit
// itself, or has watched the group's whole life.
func (s *evaluation) unlearned(g *lag.GroupView, key string) string {
	if _, learned := s.set.Limits[key]; learned || g.Appeared {
		return ""
	}
	return key
}

// limitGroups sets the limits of the groups that this exporter knows. The rules pass them to the next exporter.
//
// The value Always has two meanings. Under withMembers and withoutMembers, it withdraws the remembered
// limit, so the next exporter decides by itself. Under any other prefix, it keeps the next exporter from
// raising that alert until it has learned the group.
func (s *evaluation) limitGroups() {
	for i := range s.Groups {
		g := &s.Groups[i]
		limit := func(prefix string, dueAfter time.Duration) {
			s.set.Limits[prefix+g.Name] = Limit{DueAfter: dueAfter, Group: g.Name, Declared: g.Rhythm.Declared, Mature: s.mature(g)}
		}
		known := g.Familiarity != lag.Learning
		expected := g.Duty == lag.DutyExpected && known
		usesMembership := g.ProtocolType != "" // otherwise the group only commits
		switch {
		case s.learnedLastRecord(g):
			limit(withMembers, Always)
			limit(ofOneRecord, Always)
		case known && usesMembership && !retired(g):
			limit(withMembers, s.stopDueAfter(g, g.Rhythm.WithMembers))
		}
		switch {
		case expected:
			limit(withoutMembers, s.stopDueAfter(g, g.Rhythm.WithoutMembers))
			limit(ticketLimitPrefix, ticketLimit(s.stopDueAfter(g, g.Rhythm.WithoutMembers)))
		case g.Duty == lag.DutyReplaced:
			limit(withoutMembers, Always)
			limit(ofLoss, Always)
			limit(ticketLimitPrefix, s.ticketDueAfter(g))
		case g.Duty == lag.DutyLapsed:
			limit(withoutMembers, Always)
			limit(ticketLimitPrefix, Always)
		case (g.Duty == lag.DutyLikely || g.Duty == lag.DutyUnproven) && g.Appeared:
			// The next exporter cannot tell that the group is new, and would wait longer for its ticket.
			limit(ticketLimitPrefix, s.ticketDueAfter(g))
		case g.Duty == lag.DutyNone && g.Appeared && !g.Ephemeral:
			limit(ticketLimitPrefix, Always) // its ticket has ended, and the next exporter must not repeat it
		}
		if lossPages := expected || g.Duty == lag.DutyLapsed; lossPages && g.Empty() {
			limit(ofLoss, s.policy.Thresholds["alerts.commits"])
		}
	}
}

// ticketDueAfter returns the DueAfter of the ticket on a group without members.
func (s *evaluation) ticketDueAfter(g *lag.GroupView) time.Duration {
	return max(s.stopDueAfter(g, lag.KnownInt(usualPause(g))), cadence.DoubtFactor*s.policy.StoppedAlertsAfter-s.policy.StillAfter)
}

// usualPause returns a group's longest usual wait in its present state.
func usualPause(g *lag.GroupView) (longest time.Duration) {
	for t := range g.AllTopics {
		longest = max(longest, t.Expectation.Usual)
	}
	return longest
}

// stopDueAfter returns the DueAfter of a known group's stop, for one of its usual waits.
func (s *evaluation) stopDueAfter(g *lag.GroupView, usual lag.OptionalInt[time.Duration]) time.Duration {
	if g.Rhythm.Declared {
		usual = g.CommitInterval
	}
	return s.dueAfterUsual(usual.OrZero())
}

// dueAfterUsual returns the DueAfter of a stop that follows from a usual wait.
func (s *evaluation) dueAfterUsual(usual time.Duration) time.Duration {
	return cadence.LateAfter(s.policy.StillAfter, usual) - s.policy.StillAfter + s.policy.StoppedAlertsAfter
}
