package alert

import (
	"time"
)

// MayBeFiring reports whether Prometheus can be firing an alert that this exporter does not find due.
// The rules continue what an earlier exporter saw, and apply the limits that it had learned. They also
// keep an alert firing for a while after it was due, which a new occurrence can fall into.
func (a *Alert) MayBeFiring() bool {
	if a.State == Due {
		return false
	}
	if !a.lastDue.IsZero() {
		return true // the rules may still keep it firing
	}
	leftToRules := a.Handover.Unlearned != "" && a.State == Undecided
	takesThreshold := a.Handover.AsksForLimit() || leftToRules
	remembered := !a.Witnessed() || takesThreshold
	return remembered && a.Forwarded()
}

// noteLastDue sets lastDue in the decided alerts of a view.
func (t *Tracker) noteLastDue(alerts []Alert, now time.Time) {
	for i := range alerts {
		a := &alerts[i]
		switch before := t.previous[a.Key]; {
		case a.State == Due:
			a.lastDue = now
		case before != nil && now.Sub(before.lastDue) <= t.options.KeepFiring+resolving:
			a.lastDue = before.lastDue
		}
	}
}
