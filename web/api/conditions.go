package api

import "github.com/lso-exporter/lso-exporter/diagnose"

var conditionOrders = orders[diagnose.Condition]{
	"condition": by(func(c diagnose.Condition) string { return c.Condition }),
	"seconds":   by(func(c diagnose.Condition) float64 { return c.Seconds }),
}

// Conditions lists everything that is wrong.
func (s Snapshot) Conditions(q Query) (*Page[diagnose.Condition], error) {
	var items []diagnose.Condition
	for _, c := range s.Report.Conditions {
		if q.finds(c.Condition, c.Alert, c.Group, partitionName(c.Topic, c.Partition), c.Application) {
			items = append(items, c)
		}
	}
	return paged(items, q, conditionOrders)
}
