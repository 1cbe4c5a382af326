package diagnose

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// GroupState returns a group's state on a topic and a description, both consistent with the
// report. worst is the worst state of the group's partitions. A partly stopped group that
// is catching up is undetermined until its page is due, because a member may work on one
// partition at a time. If the report counts the group as stopped but a partition has a
// worse state, the description names both states.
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
		return worst, worst.String() + ", stopped"
	}
	return worst, worst.String()
}
