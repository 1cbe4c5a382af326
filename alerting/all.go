package alerting

import (
	"cmp"

	"github.com/lso-exporter/lso-exporter/config"
)

// All returns the alerts for the given settings. They cover only the named cluster, or all clusters if the
// name is empty. No setting of [config.ExporterOnly] changes a rule.
func All(cluster string, settings config.Alerts) []Group {
	s := scope{cluster: cluster, Alerts: settings}
	s.ClusterLabel = cmp.Or(s.ClusterLabel, config.DefaultClusterLabel)
	groups := []Group{{
		// The records are in this group, so that these pages do not wait for the evaluation of another.
		Name: "pages", Interval: alertInterval, Title: "The most urgent pages",
		Comment: `Reads: the exporters' alerts (kafka_alert_*), their state and health, ALERTS and the history below.
Records: one report of each alert as lso_exporter:alert, and the steps to it. A few series per alert.
Why: several exporters must raise one alert, and a restart must neither resolve nor repeat it.
The most urgent pages are here too, so that they do not wait for another group.`,
		Records: s.alertRecords(), Alerts: append(s.forwarded(isUrgent), s.massStopAlert()),
	}, {
		Name: "other-pages", Interval: alertInterval, Title: "Other pages, and the groups that a transaction blocks",
		Comment: `Reads: lso_exporter:alert, and kafka_alert_* to notice a scrape job that drops alerts.
Records: nothing.
Why: forwards the other pages, and the ticket on a blocked group. Mimir accepts only 20 rules in a group.`,
		Alerts: append(s.forwarded(isOtherPage), s.exporterAlertsDropped()),
	}, {
		Name: "tickets", Interval: alertInterval, Title: "Other tickets",
		Comment: `Reads: lso_exporter:alert. For undelivered records, also its past samples and kafka_alert_settled_info.
Records: nothing.
Why: forwards the warnings, and warns if a page on undelivered records ends without their delivery.`,
		Alerts: append(s.forwarded(isOtherTicket), s.deliveryUnconfirmed()),
	}, {
		Name: "lag", Interval: lagInterval, Title: "Lag tickets",
		Comment: `Reads: lso_exporter:alert.
Records: nothing.
Why: forwards the warnings on lag. They can be thousands, so they are evaluated less often.`,
		Alerts: s.forwarded(isLag),
	}, {
		Name: "exporter", Title: "The exporter itself",
		Comment: `Reads: the exporters' own metrics (lso_exporter_*), their up and process_start_time_seconds, ALERTS,
the history below, and a few kafka_* series that show a fault, a missing ACL or a replaced label.
Records: which exporters are stale, which read Kafka, and which shards are incomplete. A few series per exporter.
Why: an exporter that is down or blind cannot say so itself.`,
		Records: []Record{s.staleRecord(), s.readingRecord()}, Alerts: s.exporterAlerts(),
	}, {
		Name: "history", Interval: historyInterval,
		Comment: `Reads: what the exporters have learned (kafka_alert_*), which groups exist, and which targets were up.
Records: the limits of groups and applications, and the exporters of the last day. A few series for each.
Why: an exporter keeps what it learns only in memory, so Prometheus remembers that for its successor.`,
		Records: s.historyRecords(),
	}}
	for i := range groups {
		g := &groups[i]
		g.Name = "lso-exporter-" + g.Name
		if cluster != "" {
			g.Name += "-" + cluster
		}
		for j := range g.Alerts {
			g.Alerts[j].RunbookURL = settings.Runbooks + g.Alerts[j].Runbook + ".md"
			g.Alerts[j].DashboardURL = s.dashboardURL(&g.Alerts[j])
		}
	}
	return groups
}
