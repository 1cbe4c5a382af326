package diagnose

import (
	"cmp"
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// This file condenses a list of alerts for display: alerts into notifications, and those into groups.

// FiringNote says once, for a whole list, that some of the alerts may already be firing. It is empty if none may.
func FiringNote(alerts []Alert) string {
	if !slices.ContainsFunc(alerts, Alert.mayFireUnexpectedly) {
		return ""
	}
	return "An alert that is not due here may already be firing, because Prometheus remembers earlier exporters and recent alerts. If you got a notification, trust it."
}

// mayFireUnexpectedly omits an alert that has ended, because its own text says that it still fires.
func (a Alert) mayFireUnexpectedly() bool {
	return a.MayBeFiring && a.State != string(alert.Ended)
}

// Notification is the first of some alerts that reach on-call together, and the number of the others.
type Notification struct {
	// Alert is the first one, except that MayBeFiring is set if it is for any of them.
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

// owner returns the name of the application, or else of the group or topic, that an alert is about.
func (a Alert) owner() string {
	producer := identity.Of(a.Application, a.TransactionalID)
	if identity.Shared(producer) && a.Group == "" {
		return cmp.Or(a.Topic, producer)
	}
	return cmp.Or(producer, a.Group, a.Topic, a.Name)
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
		i, found := index[n.owner()]
		switch {
		case !found:
			index[n.owner()] = len(groups)
			groups = append(groups, AlertGroup{Notification: n})
		case !groups[i].isRepeatedBy(n):
			groups[i].Related = append(groups[i].Related, n)
		}
	}
	return groups
}

// isRepeatedBy reports whether a postponed alert would read the same as the first. For example, the page
// on unavailable coordinators postpones the one on unavailable partitions, which has the same name.
func (g AlertGroup) isRepeatedBy(other Notification) bool {
	postponed := other.Delay == delay.MoreSpecific.Name
	return postponed && other.Name == g.Name && !g.AddsSubject(other)
}

// AddsSubject reports whether a related alert is about another group or topic than the first, so that
// its name alone would not identify it.
func (g AlertGroup) AddsSubject(related Notification) bool {
	return related.Group != g.Group || related.Topic != g.Topic
}
