package alerting

import (
	"cmp"

	"github.com/lso-exporter/lso-exporter/config"
)

// All returns the alerts for the given thresholds. They cover only the named cluster,
// or all clusters if the name is empty.
func All(cluster string, thresholds config.Alerts) []Group {
	s := scope{cluster: cluster, Alerts: thresholds}
	s.ClusterLabel = cmp.Or(s.ClusterLabel, config.DefaultClusterLabel)
	groups := []Group{{
		// The records are in this group, so that these pages do not wait for the evaluation of another.
		Name: "pages", Interval: s.pageInterval(), Title: "The most urgent pages",
		Records: s.alertRecords(), Alerts: append(s.forwarded(isUrgent), s.massStopAlert()),
	}, {
		Name: "other-pages", Interval: s.pageInterval(), Title: "Other pages, and the groups that a transaction blocks",
		Alerts: append(s.forwarded(isOtherPage), s.exporterAlertsDropped()),
	}, {
		Name: "tickets", Title: "Other tickets", Interval: ticketInterval(s.GroupLagFor),
		Records: s.objectiveRecords(), Alerts: append(s.forwarded(isOtherTicket), s.deliveryUnconfirmed()),
	}, {
		Name: "lag", Title: "Lag tickets", Interval: lagInterval(s.GroupLagFor), Alerts: s.forwarded(isLag),
	}, {
		Name: "exporter", Title: "The exporter itself",
		Records: []Record{s.staleRecord(), s.readingRecord()}, Alerts: s.exporterAlerts(),
	}, {
		Name: "history", Interval: historyInterval, Records: s.historyRecords(),
	}}
	for i := range groups {
		g := &groups[i]
		g.Name = "lso-exporter-" + g.Name
		if cluster != "" {
			g.Name += "-" + cluster
		}
		for j := range g.Alerts {
			g.Alerts[j].RunbookURL = thresholds.Runbooks + g.Alerts[j].Runbook + ".md"
			g.Alerts[j].DashboardURL = s.dashboardURL(&g.Alerts[j])
		}
	}
	return groups
}
