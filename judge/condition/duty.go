package condition

import (
	"time"

	"github.com/lso-exporter/lso-exporter/judge/handover"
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
func waitKey(h *history.Subject) handover.Key {
	if h.GroupView.Members.OrZero() > 0 && h.TopicView.Expectation.Basis != lag.BasisWithoutMembers {
		return handover.WithMembers.Of(h.Group)
	}
	return handover.WithoutMembers.Of(h.Group)
}

// unlearned returns a key for handover.Request.Unlearned. It is empty if this exporter has that limit
// itself, or has watched the group's whole life.
func (s *evaluation) unlearned(g *lag.GroupView, key handover.Key) handover.Key {
	if _, learned := s.set.Handover.Limits[key]; learned || g.Appeared {
		return ""
	}
	return key
}

// dueAfterUsual returns the DueAfter of a group's stop that follows from a usual wait.
func (s *evaluation) dueAfterUsual(g *lag.GroupView, usual time.Duration) time.Duration {
	return cadence.LateAfter(s.policy.StillAfter, usual) - s.policy.StillAfter + s.stoppedAlertsAfter(g)
}
