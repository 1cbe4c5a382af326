package diagnose

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/delay"
)

// FiringNote says once, for a whole list, that some of the alerts may already be firing. It is empty if none may.
func FiringNote(alerts []Alert) string {
	if !slices.ContainsFunc(alerts, func(a Alert) bool { return a.MayBeFiring && a.State != string(alert.Ended) }) {
		return ""
	}
	return "An alert that is not due here may already be firing, because Prometheus remembers earlier exporters and recent alerts. If you got a notification, trust it."
}

// Notification is the first of some alerts that reach on-call together, and the number of the others.
type Notification struct {
	Alert
	More int
}

// Notifications joins the alerts that have one name, state and application or group. It keeps their
// order.
func Notifications(alerts []Alert) (joined []Notification) {
	type cause struct{ name, state, owner string }
	index := make(map[cause]int)
	for _, a := range alerts {
		c := cause{a.Name, a.State, a.owner()}
		if i, found := index[c]; found {
			joined[i].More++
			joined[i].MayBeFiring = joined[i].MayBeFiring || a.MayBeFiring
			continue
		}
		index[c] = len(joined)
		joined = append(joined, Notification{Alert: a})
	}
	return joined
}

// AlertGroup holds the alerts on one application or group, which usually have one cause.
type AlertGroup struct {
	// Notification is the most urgent one.
	Notification
	Related []Notification
}

// GroupAlerts groups a report's alerts for display, and keeps the most urgent first.
func GroupAlerts(alerts []Alert) (groups []AlertGroup) {
	index := make(map[string]int)
	for _, n := range Notifications(alerts) {
		switch i, found := index[n.owner()]; {
		case !found:
			index[n.owner()] = len(groups)
			groups = append(groups, AlertGroup{Notification: n})
		case !groups[i].covers(n):
			groups[i].Related = append(groups[i].Related, n)
		}
	}
	return groups
}

// covers reports whether an alert is postponed, and would read as a repetition of the first. The page on
// unavailable coordinators covers the one on unavailable partitions, which has the same name.
func (g AlertGroup) covers(other Notification) bool {
	return other.Delay == delay.MoreSpecific.Name && other.Name == g.Name && !g.AddsSubject(other)
}

// AddsSubject reports whether a related alert is about another group or topic than the first, so that
// its name alone would not identify it.
func (g AlertGroup) AddsSubject(related Notification) bool {
	return related.Group != g.Group || related.Topic != g.Topic
}
