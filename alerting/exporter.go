package alerting

import (
	"fmt"
	"time"
)

// absentFor is how long a vanished cluster or exporter keeps alerting.
const absentFor = 24 * time.Hour

// alive is a metric that every exporter has from startup.
const alive = "lso_exporter_last_sweep_success"

const (
	ofExporter = "{{ $labels.instance }}" + ofCluster
	toCluster  = "{{ with $labels.cluster }}cluster {{ . }}{{ else }}the cluster{{ end }}"
)

// scrapeGap is how long an alert about an exporter outlasts failed scrapes.
const scrapeGap = 150 * time.Second

func exporterAlerts(s scope) []Alert {
	alerts := []Alert{s.exporterDown(), s.exporterTargetDown(), s.exporterBlind(), s.exporterSelectsNothing(), s.exporterShardMissing()}
	for _, a := range []Alert{
		s.exporterStale(), s.exporterIncomplete(), s.exporterAuthenticationFailed(), s.exporterUnauthorized(), s.exporterReloadFailed(),
		s.exporterConfigRejected(),
	} {
		a.Expr = anyOf(a.Expr, comment("A failed scrape neither resets nor resolves the alert.",
			fmt.Sprintf("%s\nand on (job, instance) (up == 0 and max_over_time(up[%s]) == 1)",
				greatest(byTarget, s.series("ALERTS", "alertname="+quote(a.Name))), duration(min(scrapeGap, longestGap(a.For))))))
		alerts = append(alerts, a)
	}
	return alerts
}

func (s scope) exporterDown() Alert {
	gone := fmt.Sprintf("absent(%s)", s.series(alive))
	if s.cluster == "" {
		// The alert for no exporter at all is redundant if recorded series name the
		// clusters.
		gone = fmt.Sprintf("%s\nunless on (%s)\n%s\nor on ()\n%s",
			block(s.seen(byCluster, alive, ">= 0", absentFor)), byCluster, alive, gone)
	}
	return Alert{
		Name: "LSOExporterDown", Severity: Critical, Subject: subject(byCluster),
		Expr: gone, For: s.ExporterDown,
		Summary:     "No exporter monitors " + toCluster,
		Description: "Prometheus cannot scrape any lso-exporter of " + toCluster + ". No other alert can fire for it.",
		NextStep:    "Check the targets in Prometheus, then the exporter's process and log.",
		Runbook:     "exporter-down",
		Meaning:     "No exporter of a cluster can be scraped. Without the `cluster` setting, this covers every cluster seen in the last day.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}

func (s scope) exporterTargetDown() Alert {
	return Alert{
		Name: "LSOExporterTargetDown", Severity: Warning, Subject: subject(byTarget),
		Expr: fmt.Sprintf("%s\nand on (job, instance)\nup == 0", block(s.seen(byTarget, alive, ">= 0", absentFor))),
		For:  s.ExporterDown, KeepFiring: 0,
		Summary:     "Exporter " + ofExporter + " cannot be scraped",
		Description: "Its metrics are missing, unless another exporter provides them.",
		NextStep:    "Check the target's error in Prometheus, then the exporter's process and log.",
		Runbook:     "exporter-down",
		Meaning:     "Prometheus cannot scrape an exporter that it has scraped within a day.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}

func (s scope) exporterStale() Alert {
	return Alert{
		Name: "LSOExporterStale", Severity: Critical, Subject: subject(byTarget), For: time.Minute,
		Expr: anyOf(
			s.series(staleExporter),
			comment("No sweep has ended since the exporter started.",
				fmt.Sprintf("max by (%s) (%s)\nunless on (%s)\n%s", byTarget, s.series(alive), byTarget, s.series(lastSweep)))),
		Summary:     "Exporter " + ofExporter + " has stale data",
		Description: "No sweep has ended in the last " + duration(s.ExporterStale) + ". Other alerts ignore this exporter.",
		NextStep:    "Compare the clocks of Prometheus and the exporter. Then check the exporter's log and CPU usage.",
		Runbook:     "exporter-stale",
		Meaning:     "An exporter's last sweep is older than the threshold and than three of its sweep intervals.",
		Thresholds:  []Threshold{{"alerts.exporter_stale", duration(s.ExporterStale)}},
	}
}

const (
	partitionsRead = "lso_exporter_partitions_read"
	selectionEmpty = "lso_exporter_selection_empty"
)

func (s scope) exporterBlind() Alert {
	latest := func(metric string, matchers ...string) string {
		return greatest(byCluster, s.ofFresh(s.last(metric, scrapeGap, matchers...)))
	}
	return Alert{
		Name: "LSOExporterBlind", Severity: Critical, Subject: subject(byCluster), For: s.ExporterDown,
		Expr: fmt.Sprintf("%s == 0\nand\n%s", latest(partitionsRead),
			comment("A cluster without topics is not an error.", block(anyOf(latest(alive)+" == 0", latest(selectionEmpty))))),
		Summary:     "No exporter reads any offsets of " + toCluster,
		Description: "Alerts about its partitions and groups cannot fire. The brokers are unreachable or reject the exporter, or its filter or scope selects nothing.",
		NextStep:    "Check that the brokers are up. The exporter's log and status page name the cause.",
		Runbook:     "exporter-incomplete",
		Meaning:     "No exporter of a cluster reads the offsets of any partition.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}

func (s scope) exporterSelectsNothing() Alert {
	empty := s.last(selectionEmpty, scrapeGap)
	return Alert{
		Name: "LSOExporterSelectsNothing", Severity: Warning, Subject: subject(bySelection), For: s.ExporterDown,
		Expr: fmt.Sprintf("%s\nunless on (cluster, job)\n%s", greatest(bySelection, empty), comment("One idle sidecar among several is normal.",
			block(fmt.Sprintf("%s > 0 unless on (%s) %s", s.last(partitionsRead, scrapeGap), byTarget, empty)))),
		Summary:     "Job {{ $labels.job }}" + ofCluster + ": the {{ $labels.selection }} settings select nothing",
		Description: "No exporter of this job monitors what it was configured for, so its alerts cannot fire.",
		NextStep:    "Compare the settings with the rejected names in the exporter's log.",
		Runbook:     "exporter-selects-nothing",
		Meaning:     "The topic filter, group filter or scope selects nothing in every exporter of a job.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}

func (s scope) exporterIncomplete() Alert {
	return Alert{
		Name: "LSOExporterIncomplete", Severity: Warning, Subject: subject(byTarget), For: s.ExporterIncomplete,
		Expr:        fmt.Sprintf("max by (%s) (%s) == 0", byTarget, s.series(alive)),
		Summary:     "Exporter " + ofExporter + " has incomplete data",
		Description: "Every sweep has collection errors. The affected partitions and groups cannot alert. Kinds of errors: " + s.errors() + ".",
		NextStep:    "Check the exporter's log for the failing broker, topic or group.",
		Runbook:     "exporter-incomplete",
		Meaning:     "Every sweep of an exporter has collection errors.",
		Thresholds:  []Threshold{{"alerts.exporter_incomplete", duration(s.ExporterIncomplete)}},
	}
}

func (s scope) exporterAuthenticationFailed() Alert {
	return Alert{
		Name: "LSOExporterAuthenticationFailed", Severity: Warning, Subject: subject(byTarget), For: s.ExporterDown,
		// The window keeps errors for five minutes, so a complete sweep resolves the alert
		// early.
		Expr: fmt.Sprintf("max by (%s) (increase(%s[5m])) > 0\nand on (%s)\nmax by (%s) (%s) == 0",
			byTarget, s.series("lso_exporter_errors_total", authErrors("kind")), byTarget, byTarget, s.series(alive)),
		Summary:     "Exporter " + ofExporter + " fails SASL authentication or the TLS handshake",
		Description: s.authFailures() + " Broker IDs: " + s.authFailedBrokers() + ". Their partitions and groups cannot alert.",
		NextStep:    "Find the error in the exporter's log, or run lso-exporter diagnose with its configuration.",
		Runbook:     "exporter-authentication-failed",
		Meaning:     "SASL authentication or the TLS handshake with a broker fails.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}

func (s scope) exporterUnauthorized() Alert {
	return Alert{
		Name: "LSOExporterUnauthorized", Severity: Warning, Subject: subject(byTarget), For: s.ExporterDown,
		Expr: anyOf(
			fmt.Sprintf("max by (%s) (increase(%s[5m])) > 0", byTarget, s.series("lso_exporter_errors_total", `kind="unauthorized"`)),
			comment("The exporter is not authorized to look up a blocking transaction.",
				fmt.Sprintf("max by (%s) (%s)", byTarget, s.series(info, `reason=~"no_read_on_topic|no_describe_on_.*"`)))),
		Summary:     "Exporter " + ofExporter + " is missing a Kafka ACL",
		Description: "Kafka denies requests of the exporter's principal. The affected topics, groups and transactions cannot alert.",
		NextStep:    "Run lso-exporter diagnose with the exporter's configuration. It prints the kafka-acls.sh commands.",
		Runbook:     "exporter-unauthorized",
		Meaning:     "The exporter's principal is missing an ACL.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}

func (s scope) exporterReloadFailed() Alert {
	return Alert{
		Name: "LSOExporterReloadFailed", Severity: Warning, Subject: subject(byTarget), For: s.ExporterReload,
		Expr: comment("The reload metric has no cluster label.",
			fmt.Sprintf("max by (%s) (%s)\nand on (job, instance)\nlso_exporter_config_last_reload_successful == 0", byTarget, s.series(alive))),
		Summary:     "Exporter " + ofExporter + " could not reload its configuration",
		Description: "The new configuration is invalid, and the previous one stays in effect. A restart would probably fail.",
		NextStep:    "Fix the errors in the exporter's log. lso-exporter config check prints them too.",
		Runbook:     "exporter-reload-failed",
		Meaning:     "An exporter rejected a changed configuration and still uses the previous one.",
		Thresholds:  []Threshold{{"alerts.exporter_reload", duration(s.ExporterReload)}},
	}
}

func (s scope) exporterConfigRejected() Alert {
	return Alert{
		Name: "LSOExporterConfigRejected", Severity: Warning, Subject: subject(byTarget), For: s.ExporterDown,
		Expr: comment("Without a configuration, a sidecar belongs to no cluster.",
			fmt.Sprintf("max by (%s) (lso_exporter_config_last_reload_successful) == 0\nunless on (job, instance)\n%s", byTarget, alive)),
		Summary:     "Sidecar " + ofExporter + " has no valid configuration",
		Description: "It keeps running so that its pod stays ready, but it monitors nothing.",
		NextStep:    "Fix the errors in the log of the lso-exporter container.",
		Runbook:     "exporter-reload-failed",
		Meaning:     "A sidecar rejected its configuration at startup and monitors nothing.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}
