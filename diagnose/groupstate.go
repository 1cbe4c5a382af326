package diagnose

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// GroupState returns the state of a group on a topic, and its description, so that both agree with the
// report. worst is the worst state of the group's partitions. The summary counts a group as stopped
// even if another partition has a worse state, so the description then has both.
func (r *Report) GroupState(group, topic string, worst lag.GroupState, catchingUp bool) (state lag.GroupState, description string) {
	counted := func(f Group) bool {
		return f.HeldBack && f.Kind == KindStopped && f.Group == group && f.Topic == topic
	}
	pages := func(a Alert) bool {
		return a.Due() && a.Name == condition.Stopped.Alert && a.Group == group && a.Topic == topic
	}
	switch {
	case worst == lag.StateStopped && catchingUp && !slices.ContainsFunc(r.Alerts, pages):
		return lag.StateUndetermined, "partly stopped, catching up"
	case worst != lag.StateStopped && slices.ContainsFunc(r.Groups, counted):
		return worst, string(worst) + ", stopped"
	}
	return worst, string(worst)
}
