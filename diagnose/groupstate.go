package diagnose

import (
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// GroupStates words the states of groups so that they are consistent with a report.
type GroupStates struct {
	// counted has what the report counts as stopped, paging what has a due page for that, and doubted what
	// may be stopped.
	counted, paging, doubted map[groupOn]bool
}

// GroupStates indexes the report's stopped groups, because a search words the state of every group.
func (r *Report) GroupStates() GroupStates {
	s := GroupStates{counted: make(map[groupOn]bool), paging: make(map[groupOn]bool), doubted: make(map[groupOn]bool)}
	for i := range r.Groups {
		switch f := &r.Groups[i]; {
		case f.HeldBack && f.Kind == KindStopped:
			s.counted[groupOn{f.Group, f.Topic}] = true
		case f.Kind == KindUndetermined:
			s.doubted[groupOn{f.Group, f.Topic}] = true
		}
	}
	for i := range r.Alerts {
		if a := &r.Alerts[i]; a.Due() && a.Name == condition.Stopped.Alert {
			s.paging[groupOn{a.Group, a.Topic}] = true
		}
	}
	return s
}

// Of returns a group's state on a topic and a description. worst is the worst state of the group's
// partitions. A partly stopped group that is catching up is undetermined until its page is due, because
// a member may work on one partition at a time. If the report counts the group as stopped but a partition
// has a worse state, the description names both states. relievedBy is the group whose turn it is instead, or "".
func (s GroupStates) Of(group, topic string, worst lag.GroupState, catchingUp bool, relievedBy string) (state lag.GroupState, description string) {
	switch key := (groupOn{group, topic}); {
	case relievedBy != "":
		return lag.StateInactive, string(KindIdle)
	case worst == lag.StateStopped && catchingUp && !s.paging[key]:
		return lag.StateUndetermined, "partly stopped, catching up"
	case worst == lag.StateStopped && s.doubted[key] && !s.counted[key]:
		return lag.StateUndetermined, "may be stopped"
	case worst != lag.StateStopped && s.counted[key]:
		return worst, worst.String() + ", stopped"
	}
	return worst, worst.String()
}
