package condition

import (
	"time"

	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/lag"
)

// This file decides which threshold applies to a condition: the setting of its kind, or the page_after of a
// declared application.

// threshold returns the setting of a kind.
func (s *evaluation) threshold(k *Kind) time.Duration { return s.policy.Thresholds[k.Setting] }

// thresholdOf returns the time for which a condition must hold at least.
func (s *evaluation) thresholdOf(c *Condition) delay.Delay {
	setting := s.threshold(c.Kind)
	if own, declared := s.declaredThreshold(c); declared {
		return delay.Delay{Reason: delay.PageAfter, Until: own}
	}
	switch _, lowered := s.policy.Lowered[c.Kind.Setting]; {
	case lowered && c.Kind.Relaxed:
		return delay.Delay{Reason: delay.Lowered, Until: setting}
	case setting != DefaultThresholds[c.Kind.Setting]:
		return delay.Delay{Reason: delay.Configured, Until: setting}
	}
	return delay.Delay{Reason: delay.Threshold, Until: setting}
}

// declaredThreshold returns the page_after that replaces the setting of a condition's kind, if one does.
func (s *evaluation) declaredThreshold(c *Condition) (own time.Duration, declared bool) {
	switch c.Kind.Setting {
	case "alerts.group_stopped":
		own = s.PageAfter(s.ApplicationOfGroup(c.Group))
	case "alerts.stalled":
		own = s.pageAfterOfStall(c.Cause)
	case "alerts.producers_failing":
		if own = s.PageAfter(c.Application); own <= s.threshold(c.Kind) {
			own = 0
		}
	}
	return own, own > 0
}

// pageAfterOfStall returns the page_after that applies to a stall, or 0. Only a transaction that is known to be
// ongoing gets more time, because any other may hang.
func (s *evaluation) pageAfterOfStall(cause Cause) time.Duration {
	own := s.PageAfter(cause.Application)
	if cause.Verdict != lag.OngoingTransaction && own > s.policy.Thresholds["alerts.stalled"] {
		return 0
	}
	return own
}

// stoppedAlertsAfter returns how long a group may be stopped before it pages. The group may be nil.
func (s *evaluation) stoppedAlertsAfter(g *lag.GroupView) time.Duration {
	return s.StoppedAlertsAfter(g, s.policy.StoppedAlertsAfter)
}

// stoppedBeforeLoss is stoppedAlertsAfter for the alerts on a deadline or a loss, which page_after never delays.
func (s *evaluation) stoppedBeforeLoss(g *lag.GroupView) time.Duration {
	return min(s.stoppedAlertsAfter(g), s.policy.StoppedAlertsAfter)
}

// failingAlertsAfter returns how long an application's producers may keep failing. A page_after cannot lower that,
// because a single restart would then page.
func (s *evaluation) failingAlertsAfter(application string) time.Duration {
	return max(s.policy.Thresholds["alerts.producers_failing"], s.PageAfter(application))
}
