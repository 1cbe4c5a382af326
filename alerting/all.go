package alerting

import (
	"cmp"
	"slices"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
)

// All returns the alerts for the given thresholds. They cover only the named cluster,
// or all clusters if the name is empty.
func All(cluster string, thresholds config.Alerts) []Group {
	s := scope{cluster: cluster, Alerts: thresholds}
	s.ClusterLabel = cmp.Or(s.ClusterLabel, config.DefaultClusterLabel)
	at := func(levels ...condition.Level) []Alert {
		return s.transactionAlerts(func(k *condition.Kind) bool { return !k.OfTransaction && slices.Contains(levels, k.Level) })
	}
	waits, deadlines := s.groupAlerts()
	groups := slices.Concat([]Group{{
		// The shared records are here, because a deadline page cannot wait for another group.
		Name: "partitions", Title: "Blocking transactions", Records: slices.Concat([]Record{s.staleRecord(), s.namespaceRecord()}, s.blindRecords(), s.transactionRecords()),
		Alerts: s.transactionAlerts(func(k *condition.Kind) bool { return k.OfTransaction }),
	},
		{Name: "applications", Title: "Transactional applications (with the txnlog collector)", Alerts: at(condition.Application)},
		{Name: "coordinators", Title: "Transaction coordinators", Alerts: at(condition.Broker)},
		{
			Name: "groups", Title: "Consumer groups", Interval: intervalFor(s.GroupStopped),
			Records: s.groupRecords(), Alerts: append(waits, at(condition.GroupPartition)...),
		},
		{Name: "deadlines", Title: "Warnings on deadlines and trends of consumer groups", Interval: intervalFor(s.GroupStopped), Alerts: deadlines},
	}, s.lagGroups())
	for _, g := range groups {
		for i := range g.Alerts {
			s.locateSubject(&g.Alerts[i])
			s.holdWhileBlind(&g.Alerts[i])
		}
	}
	groups = append(groups,
		Group{Name: "exporter", Title: "The exporter itself", Alerts: s.exporterAlerts()},
		Group{Name: "history", Interval: historyInterval, Records: slices.Concat(s.historyRecords(), []Record{s.explainedRecord()}, s.transactionHistory())},
	)
	for i := range groups {
		g := &groups[i]
		g.Name = "lso-exporter-" + g.Name
		if cluster != "" {
			g.Name += "-" + cluster
		}
		for j := range g.Alerts {
			g.Alerts[j].RunbookURL = thresholds.Runbooks + g.Alerts[j].Runbook + ".md"
		}
	}
	return groups
}
