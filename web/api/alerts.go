package api

import "github.com/lso-exporter/lso-exporter/diagnose"

var alertOrders = orders[diagnose.Alert]{
	"alert": by(func(a diagnose.Alert) string { return a.Name }),
	"since": by(func(a diagnose.Alert) int64 { return a.Since.UnixNano() }),
}

// FindAlerts returns the alerts that a search matches, most urgent first.
func (s Snapshot) FindAlerts(q Query) (items []diagnose.Alert) {
	for _, a := range s.Alerts {
		if q.finds(a.Name, a.Severity, a.State, a.Team, a.Group, partitionName(a.Topic, a.Partition), a.Application, a.TransactionalID) {
			items = append(items, a)
		}
	}
	return items
}

func (s Snapshot) pageOfAlerts(q Query) (*Page[diagnose.Alert], error) {
	return paged(s.FindAlerts(q), q, alertOrders)
}
