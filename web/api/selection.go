package api

import (
	"cmp"
	"slices"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web/incident"
)

// The report has a selection's alerts, conditions and transactions. This file finds its rows in the lists
// that a report lacks, because they include what is healthy or over.

// selected returns the meaning of the selection. Without a view, no topic narrows a group.
func (s Snapshot) selected() diagnose.Selected {
	return s.Selection.In(cmp.Or(s.View, &lag.View{Applications: s.Applications}))
}

// selectedGroups returns whether a group on a topic is selected, or waits for a selected transaction.
func (s Snapshot) selectedGroups() func(group, topic string) bool {
	selected, blocked := s.selected(), make(map[history.Key]bool)
	for _, t := range s.Report.Transactions {
		for _, p := range t.Partitions {
			for _, group := range p.Groups {
				blocked[history.Key{Group: group, Topic: p.Topic}] = true
			}
		}
	}
	return func(group, topic string) bool {
		return selected.HasGroupOn(group, topic) || blocked[history.Key{Group: group, Topic: topic}]
	}
}

// selectedPartitions returns whether a partition is selected by its topic, its reader or its producer.
func (s Snapshot) selectedPartitions(readers map[incident.Partition]reader) func(topic string, p *lag.PartitionView) bool {
	selected := s.selected()
	return func(topic string, p *lag.PartitionView) bool {
		return selected.HasWholeTopic(topic) || readers[incident.Partition{Topic: topic, Partition: p.Number}].named ||
			namesProducer(selected, holderOf(p), p.Application)
	}
}

// selectedIncidents returns whether an incident involves a selected topic, group or producer.
func (s Snapshot) selectedIncidents() func(*incident.Incident) bool {
	selected := s.selected()
	selectsAlert := func(a incident.Alert) bool {
		return selected.HasGroupOn(a.Group, a.Topic) || namesProducer(selected, a.TransactionalID, a.Application)
	}
	selectsStop := func(s incident.Stop) bool {
		return selected.HasGroupOn(s.Group, s.Topic) || selected.HasApplication(s.Application)
	}
	return func(i *incident.Incident) bool {
		onTopic := func(topic string) bool {
			return selected.HasWholeTopic(topic) || slices.ContainsFunc(groupsOf(i), func(group string) bool { return selected.HasGroupOn(group, topic) })
		}
		const noTopic = "" // a Kafka fault can involve groups alone
		return onTopic(noTopic) || slices.ContainsFunc(i.Partitions, func(p incident.Partition) bool { return onTopic(p.Topic) }) ||
			namesProducer(selected, i.TransactionalID, i.Applications()...) || slices.ContainsFunc(i.Alerts, selectsAlert) || slices.ContainsFunc(i.Stops, selectsStop) ||
			slices.ContainsFunc(i.FailedTopics, onTopic) || slices.ContainsFunc(i.FailedIDs, selected.HasID)
	}
}

// namesProducer reports whether the selection names a transaction, which may be empty, or one of some applications.
func namesProducer(s diagnose.Selected, transaction string, applications ...string) bool {
	return s.HasID(transaction) || slices.ContainsFunc(applications, s.HasApplication)
}
