package api

import (
	"fmt"
	"math"
	"slices"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web/incident"
)

// Transaction is a transaction of the report.
type Transaction struct {
	// Name is the transactional ID, or else "producer N" or "unknown".
	Name   string   `json:"name"`
	Topics []string `json:"topics"`
	Groups []string `json:"blocked_groups"`
	// RetentionHeadroom is the least headroom of the blocked groups.
	RetentionHeadroom *float64 `json:"retention_headroom_seconds,omitempty"`
	diagnose.Transaction
}

func transactionName(id string, producer *lag.ProducerID) string {
	switch {
	case id != "":
		return id
	case producer != nil:
		return fmt.Sprint("producer ", *producer)
	}
	return "unknown"
}

// Transactions lists the transactions that hold partitions for longer than normal.
func (s Snapshot) Transactions(q Query) (*Page[Transaction], error) {
	var items []Transaction
	forecasts := s.forecasts()
	for _, reported := range s.Report.Transactions {
		t := Transaction{Name: transactionName(reported.TransactionalID, reported.ProducerID), Groups: []string{}, Transaction: reported}
		names := []string{t.Name, t.Application, string(t.Verdict)}
		for _, p := range t.Partitions {
			names = append(names, partitionName(p.Topic, &p.Partition))
			t.Topics, t.Groups = append(t.Topics, p.Topic), append(t.Groups, p.Groups...)
		}
		t.RetentionHeadroom = headroom(forecasts, t.Partitions)
		slices.Sort(t.Groups)
		t.Topics, t.Groups = slices.Compact(t.Topics), slices.Compact(t.Groups)
		if q.finds(names...) || q.finds(t.Groups...) {
			items = append(items, t)
		}
	}
	return paged(items, q, orders[Transaction]{
		"name":           by(func(t Transaction) string { return t.Name }),
		"verdict":        by(func(t Transaction) lag.Verdict { return t.Verdict }),
		"age_seconds":    by(func(t Transaction) float64 { return t.AgeSeconds }),
		"partitions":     by(func(t Transaction) int { return len(t.Partitions) }),
		"blocked_groups": by(func(t Transaction) int { return len(t.Groups) }),
		"deadline": by(func(t Transaction) int64 {
			if t.Deadline == nil {
				return math.MaxInt64
			}
			return t.Deadline.UnixMilli()
		}),
	})
}

// Incidents lists the history. It needs no view.
func (s Snapshot) Incidents(q Query) (*Page[incident.Incident], error) {
	var items []incident.Incident
	selected := s.selectedIncidents()
	for _, i := range s.History {
		if selected(&i) && q.findsIncident(&i) {
			items = append(items, i)
		}
	}
	page, err := paged(items, q, orders[incident.Incident]{
		"start":            by(func(i incident.Incident) int64 { return i.Start.UnixMilli() }),
		"transactional_id": by(func(i incident.Incident) string { return i.TransactionalID }),
	})
	if err == nil {
		page.Dropped = s.DroppedIncidents
	}
	return page, err
}

func (q Query) findsIncident(i *incident.Incident) bool {
	findsPartition := func(p incident.Partition) bool { return q.finds(partitionName(p.Topic, &p.Partition)) }
	findsAlert := func(a incident.Alert) bool {
		return q.finds(a.Name, a.Severity, a.Team, a.Group, partitionName(a.Topic, a.Partition), a.Application, a.TransactionalID)
	}
	findsStop := func(s incident.Stop) bool { return q.finds(s.Group, s.Topic, s.Application, lag.StateStopped.String()) }
	return q.finds(i.TransactionalID, string(i.Verdict)) || q.finds(groupsOf(i)...) || q.finds(i.FailedIDs...) || q.finds(i.FailedTopics...) ||
		slices.ContainsFunc(i.Partitions, findsPartition) || slices.ContainsFunc(i.Alerts, findsAlert) || slices.ContainsFunc(i.Stops, findsStop)
}

// groupsOf returns the groups that an incident involves, apart from those of its alerts.
func groupsOf(i *incident.Incident) []string {
	switch {
	case i.Removed != nil:
		return []string{i.Removed.Group}
	case len(i.Skipped) > 0:
		return []string{i.Skipped[0].Group}
	}
	return i.Groups
}
