package alerting

import (
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/lag"
)

// absentAfter is how long rules may exist without any exporter. It leaves time to install one.
const absentAfter = time.Hour

func (s scope) exporterAlerts() []Alert {
	alerts := []Alert{
		s.exporterDown(), s.exporterAbsent(), s.exporterTargetDown(), s.exporterBlind(), s.exporterTargetBlind(),
		s.exporterSelectsNothing(), s.exporterShardMissing(), s.exporterClusterConflict(),
		s.exporterStale(), s.exporterRestarting(), s.exporterIncomplete(), s.exporterAuthenticationFailed(), s.exporterUnauthorized(),
		s.exporterReloadFailed(), s.exporterConfigRejected(), s.exporterOutdated(),
	}
	for i := range alerts {
		s.locateExporter(&alerts[i])
	}
	return alerts
}

func (s scope) ofExporter() string { return "{{$labels.instance}}" + s.ofCluster() }

func (s scope) toCluster() string {
	return "{{with $labels." + s.ClusterLabel + "}}cluster {{.}}{{else}}the cluster{{end}}"
}

// unknownTargets selects the targets of exporters that have not responded within a day. Nothing
// says which cluster they are for.
func unknownTargets(selected string) string {
	return selected + " unless on(job,instance,pod) " + pastTarget
}

func (s scope) exporterDown() Alert {
	// A sidecar ends with its pod. It is missed only while its workload has a pod.
	expected := s.series(pastTarget, "job!~"+sidecarJob) + "\nor " + s.series(pastTarget) + " and on(job) up"
	return Alert{
		Name: "LSOExporterDown", Severity: Critical, Subject: s.subject(""), For: s.ExporterDown,
		Expr: s.maxBy("", expected) + s.on("unless", "", s.series(alive)) +
			fmt.Sprintf("\nor on() absent(%s) and on() (%s)", s.series(alive), unknownTargets("up{"+ownJobs+"} == 0")),
		Summary:     "No exporter monitors " + s.toCluster(),
		Description: "None can be scraped, so no other alert can fire for it.",
		NextStep:    "Check the target's error in Prometheus, then the exporter's process and log.",
		Runbook:     "exporter-down",
		Meaning:     "No exporter of a cluster can be scraped. If the target of a standalone exporter is removed, the alert lasts for a day.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}

// exporterAbsent covers what has no target and may be intended, so it does not page.
func (s scope) exporterAbsent() Alert {
	none := fmt.Sprintf("absent(%s) unless on() (%s)", s.series(pastTarget), unknownTargets("up{"+ownJobs+"} == 0"))
	standalone := s.series(pastTarget, "job!~"+sidecarJob)
	removed := s.maxBy("", standalone) + s.on("and", "", s.series(alive, sidecarJobs)) +
		s.on("unless", "", block(standalone+" and on(job,instance) up"))
	return Alert{
		Name: "LSOExporterAbsent", Severity: Warning, Subject: s.subject(""), For: absentAfter,
		Expr:        none + "\n" + comment("Sidecars do not replace a standalone exporter.", "or 0 * "+removed),
		Summary:     "Prometheus has found no {{if not $value}}standalone {{end}}exporter of " + s.toCluster(),
		Description: "{{if $value}}The rules are loaded, but no other alert can fire.{{else}}One ran within a day. Now only what sidecars watch can alert.{{end}}",
		NextStep:    "Install an exporter, or check the scrape configuration.",
		Runbook:     "exporter-down",
		Meaning:     "For " + duration(absentAfter) + ": no exporter was scraped within a day, or a standalone one was and only sidecars remain.",
	}
}

// failing continues a query of targets by keeping those without a success in alerts.exporter_down.
// It takes the place of "for", which would start again with each new pod of a failing job.
// present selects a series of every target, and recent those of the jobs that may count as a whole.
func (s scope) failing(alert, present, recent string, succeeded func(window time.Duration) string) string {
	window := max(s.ExporterDown, shortestWindow)
	job := fmt.Sprintf("last_over_time(%s[%s] offset %[2]s) unless on(job) %s", recent, duration(window), succeeded(2*window))
	due := fmt.Sprintf("%s offset %s\nor %s and on(job) %s\nor ALERTS{alertname=%q}", present, duration(window), recent, block(job), alert)
	return "\nunless on(job,instance) " + succeeded(window) + "\n" +
		comment("It is old enough, its whole job has been failing, or its alert already fires.", "and on(job,instance) "+block(due))
}

func (s scope) exporterTargetDown() Alert {
	const name = "LSOExporterTargetDown"
	// Another program on the exporter's port can respond too.
	own := "up{" + ownJobs + "}"
	silent := fmt.Sprintf("%s unless on(job,instance) (%s or %s)", own, alive, reloadSuccessful)
	responded := func(window time.Duration) string {
		return block(ofProcess.last(alive, window) + "\nor " + ofProcess.last(reloadSuccessful, window))
	}
	targets := s.perTarget(s.series(pastTarget)+" and on(job,instance,pod) (up == 0 or "+silent+")") +
		"\nor max by(job,instance,pod) (" + unknownTargets(silent) + ")"
	return Alert{
		Name: name, Severity: Warning, Subject: s.subject(ofTarget),
		Expr:        block(targets) + s.failing(name, "up", own, responded),
		Summary:     "Exporter " + s.ofExporter() + " cannot be scraped",
		Description: "Its metrics are missing, unless another exporter has them.",
		NextStep:    "Check the target's error in Prometheus, then network policies and the exporter's log.",
		Runbook:     "exporter-down",
		Meaning:     "Prometheus cannot scrape an exporter that it has scraped within a day, or whose job's name ends in `lso-exporter`.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}

func (s scope) exporterTargetBlind() Alert {
	const name = "LSOExporterTargetBlind"
	// blindAfter keeps this alert from firing while all exporters lose or regain the brokers.
	const blindAfter = 90 * time.Second
	others := s.maxBy("", s.series(reading)) + s.on("and", "", s.series(reading)+" offset "+duration(blindAfter))
	return Alert{
		Name: name, Severity: Warning, Subject: s.subject(ofTarget),
		Expr: s.fresh(s.latest(partitionsRead)+" == 0 and on(job,instance) up") + s.failing(name, s.series(alive), s.series(alive), s.readWithin) +
			"\n" + comment("Otherwise LSOExporterBlind fires.", "and on("+s.by("")+") "+block(others)),
		Summary:     "Exporter " + s.ofExporter() + " reads no offsets",
		Description: "It cannot reach the brokers, although other exporters do. What only it watches cannot alert.",
		NextStep:    "Check network policies and its credentials. Its log names the cause.",
		Runbook:     "exporter-incomplete",
		Meaning:     "The sweeps of one exporter fail and read no partition, while others read the cluster.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}

// exporterClusterConflict checks the labels on which all deduplication depends.
func (s scope) exporterClusterConflict() Alert {
	pairs := func(selected string) string { return s.maxBy("cluster_id", selected) }
	label := "$labels." + s.ClusterLabel
	ifReplaced := func(text, otherwise string) string {
		return "{{with $labels." + replacedLabel + "}}" + text + "{{else}}" + otherwise + "{{end}}"
	}
	return Alert{
		Name: "LSOExporterClusterConflict", Severity: Warning, Subject: s.subject("cluster_id"), Routing: []string{replacedLabel}, For: s.ExporterDown,
		Expr: fmt.Sprintf("count by(cluster_id) (%s) > 1 and on(cluster_id) %s\nor count by(%s) (%s) > 1",
			pairs(clusterInfo), s.series(clusterInfo), s.by(""), pairs(s.series(clusterInfo))) +
			"\n" + comment("Without honor_labels, a target label replaces the exporter's label of the same name.", "or "+s.replacedLabels()),
		Summary: ifReplaced("A target label replaces the exporter's label {{.}}"+s.ofCluster()+": set honor_labels",
			"{{with $labels.cluster_id}}The Kafka cluster {{.}} has several names"+
				"{{else}}Several Kafka clusters have {{with "+label+"}}the name {{.}}{{else}}no name{{end}}{{end}}"),
		Description: ifReplaced("The rules need this label, so alerts can be lost.",
			"{{if $labels.cluster_id}}Each of its incidents alerts once per name.{{else}}Their topics and groups are confused, and one's alert can hide another's.{{end}}"),
		NextStep: ifReplaced("Set honor_labels: true in the scrape job, or remove that target label. Until then, read the alerts on the exporter's status page.",
			"Query "+clusterInfo+". Give all exporters of one Kafka cluster the same cluster setting, and no other exporter."),
		Runbook:    "exporter-cluster-conflict",
		Meaning:    "Exporters of one Kafka cluster differ in `cluster`, or exporters of different ones do not. It also fires if a target label replaces a label that the rules need.",
		Thresholds: []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}

func (s scope) exporterStale() Alert {
	return Alert{
		Name: "LSOExporterStale", Severity: Critical, Subject: s.subject(ofTarget), For: time.Minute,
		Expr: s.perTarget(s.series(stale)) + "\n" + "or " + s.perTarget(s.series(alive)) + // no sweep has ended since it started
			s.on("unless", ofTarget, s.series(lastSweep)),
		KeepFiring:  min(s.KeepFiring/5, time.Minute), // outlasts a failed scrape
		Summary:     "Exporter " + s.ofExporter() + " has stale data",
		Description: "No sweep has ended for too long, so it finds no new problem.",
		NextStep:    "Compare the clocks of Prometheus and the exporter. Then check its log and CPU usage.",
		Runbook:     "exporter-stale",
		Meaning:     "An exporter's last sweep is older than the threshold and than three of its sweep intervals. `0s` means those intervals plus " + duration(staleMargin) + ".",
		Thresholds:  []Threshold{{"alerts.exporter_stale", duration(s.ExporterStale)}},
	}
}

// rejections selects the exporters of a cluster that a broker has lately rejected.
const rejections = `increase(` + errorsTotal + `{kind=~"authentication|tls",%s}[5m]) > 0`

func (s scope) exporterBlind() Alert {
	latest := func(metric string) string {
		return s.maxBy("", s.fresh(s.recent(metric)))
	}
	a := Alert{
		Name: "LSOExporterBlind", Severity: Critical, Subject: s.subject(""), For: s.ExporterDown,
		Expr: latest(partitionsRead) + " == 0\n" + comment("A cluster without topics is not an error.",
			fmt.Sprintf("and (%s == 0\n  or %s)", s.maxBy("", s.recent(alive)), s.maxBy("", s.recent(selectionEmpty)))) +
			"\n" + comment("Partitions without a leader have their own page.", "unless "+s.maxBy("", s.series("kafka_fault_partitions"))) +
			"\n" + s.expand(untilFaultPages),
		Summary: "No exporter reads any offsets of " + s.toCluster() + ": " +
			"{{if " + s.queryOfCluster(rejections) + "}}authentication or the TLS handshake fails{{else}}Kafka may be down{{end}}",
		Description: "The brokers may be unreachable, they may reject the exporter's authentication, or its filter or scope may select nothing.",
		NextStep:    "Run lso-exporter diagnose with the exporter's configuration, which names the cause. If the brokers are down, restore them first.",
		Runbook:     "exporter-incomplete",
		Meaning:     "No exporter of a cluster reads the offsets of any partition.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
	s.describeFault(&a)
	a.Extra["detail"] = s.names("No response from the brokers", "kafka_fault_missing_broker_info", "broker", maxBrokers)
	return a
}

func (s scope) exporterSelectsNothing() Alert {
	empty := s.recent(selectionEmpty)
	return Alert{
		Name: "LSOExporterSelectsNothing", Severity: Warning, Subject: s.subject("job, selection"), For: s.ExporterDown,
		Expr: s.maxBy("job, selection", empty) + "\n# One idle sidecar among several is normal." +
			s.on("unless", "job", block(s.series(partitionsRead)+" > 0"+s.on("unless", ofTarget, s.series(selectionEmpty)))),
		Summary:     "Job {{$labels.job}}" + s.ofCluster() + ": the {{$labels.selection}} settings select nothing",
		Description: "The job monitors nothing, so its alerts cannot fire.",
		NextStep:    "Compare the settings with the rejected names in the exporter's log.",
		Runbook:     "exporter-selects-nothing",
		Meaning:     "The topic filter, group filter or scope selects nothing in every exporter of a job.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}

func (s scope) exporterIncomplete() Alert {
	incomplete := s.latest(alive) + " == 0"
	// The window holds two samples even with slow scrapes.
	failures := s.over("increase", "lso_exporter_requests_total", 10*time.Minute, `error!~"none|api_missing"`, `broker!="seed"`)
	worst := fmt.Sprintf("topk by(%s) %s", s.by(ofTarget), block("1, sum by("+s.by(ofTarget+", broker")+") (\n  "+failures+") > 0"))
	return Alert{
		Name: "LSOExporterIncomplete", Severity: Warning, Subject: s.subject(ofTarget), For: s.ExporterIncomplete,
		Expr: block(incomplete) + "\n" + comment("The broker with the most failed requests.", "* on("+s.by(ofTarget)+") group_left(broker) "+worst) +
			s.on("or", ofTarget, incomplete),
		Labels:      map[string]string{"broker": ""}, // another broker is no new alert
		Summary:     "Exporter " + s.ofExporter() + " has incomplete data{{with $labels.broker}}: requests to broker {{.}} are too slow or fail{{end}}",
		Description: "The affected partitions and groups cannot alert.",
		NextStep:    "Find the error in the exporter's log. " + errorsTotal + " counts them by kind.",
		Runbook:     "exporter-incomplete",
		Meaning:     "Every sweep of an exporter has collection errors.",
		Thresholds:  []Threshold{{"alerts.exporter_incomplete", duration(s.ExporterIncomplete)}},
	}
}

func (s scope) exporterAuthenticationFailed() Alert {
	return Alert{
		Name: "LSOExporterAuthenticationFailed", Severity: Warning, Subject: s.subject(ofTarget), For: s.ExporterDown,
		// The window keeps errors for five minutes, so a complete sweep resolves the alert
		// early.
		Expr:        s.errors(`kind=~"authentication|tls"`) + "\nand " + s.latest(alive) + " == 0",
		Summary:     "Exporter " + s.ofExporter() + " fails SASL authentication or the TLS handshake",
		Description: "A certificate or the credentials are rejected or unavailable.",
		NextStep:    "Find the error in the exporter's log.",
		Runbook:     "exporter-authentication-failed",
		Meaning:     "SASL authentication or the TLS handshake with a broker fails.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}

func (s scope) exporterUnauthorized() Alert {
	unidentified := s.latest("kafka_partition_blocking_transaction_info", `reason=~"no_read_on_topic|no_describe_on_.*"`)
	return Alert{
		Name: "LSOExporterUnauthorized", Severity: Warning, Subject: s.subject(ofTarget), For: s.ExporterDown,
		Expr: s.maxBy(ofTarget+", pod, topic", s.series(hiddenTopic)) +
			s.on("or", ofTarget, s.errors(`kind="unauthorized"`)) + s.on("or", ofTarget, unidentified),
		Labels:  map[string]string{"topic": ""}, // another topic is no new alert
		Summary: "Exporter " + s.ofExporter() + " is missing a Kafka ACL{{with $labels.topic}}: topic {{.}} is hidden from it{{end}}",
		Description: "Some incidents may page later, or not at all. Alerts that do not need this ACL still work. " +
			"If an ACL hides topics that the exporter was watching, their alerts stay open. " + lag.HiddenLasts + ".",
		NextStep:   "Run lso-exporter diagnose with the exporter's configuration, which names the ACL. With --setup, it says which pages are lost.",
		Runbook:    "exporter-unauthorized",
		Meaning:    "The exporter's principal is missing an ACL, or an ACL hides a topic that the exporter was watching.",
		Thresholds: []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}

func (s scope) exporterReloadFailed() Alert {
	return Alert{
		Name: "LSOExporterReloadFailed", Severity: Warning, Subject: s.subject(ofTarget), For: s.ExporterReload,
		// The reload metric has no cluster label.
		Expr:        s.latest(alive) + "\nand on(job,instance) " + ofProcess.recent(reloadSuccessful) + " == 0",
		Summary:     "Exporter " + s.ofExporter() + " could not reload its configuration",
		Description: "The previous one stays in effect. A restart would probably fail.",
		NextStep:    "Fix the errors in the exporter's log.",
		Runbook:     "exporter-reload-failed",
		Meaning:     "An exporter rejected a changed configuration and still uses the previous one.",
		Thresholds:  []Threshold{{"alerts.exporter_reload", duration(s.ExporterReload)}},
	}
}

func (s scope) exporterConfigRejected() Alert {
	return Alert{
		Name: "LSOExporterConfigRejected", Severity: Warning, Subject: s.subject(ofTarget), For: s.ExporterDown,
		// Without a configuration, a sidecar belongs to no cluster.
		Expr:        s.perTarget(ofProcess.recent(reloadSuccessful)) + " == 0\nunless on(job,instance) " + ofProcess.recent(alive),
		Summary:     "Sidecar " + s.ofExporter() + " has no valid configuration",
		Description: "It keeps its pod ready, but monitors nothing.",
		NextStep:    "Fix the errors in the exporter's log.",
		Runbook:     "exporter-reload-failed",
		Meaning:     "A sidecar rejected its configuration at startup and monitors nothing.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}

func (s scope) exporterOutdated() Alert {
	return Alert{
		Name: "LSOExporterOutdated", Severity: Warning, Subject: s.subject(ofTarget), For: s.ExporterDown,
		Expr:        s.latest(alive) + "\nunless " + s.latest(alertsCurrent),
		Summary:     "Exporter " + s.ofExporter() + " is too old for these rules",
		Description: "It exports no alerts, so its partitions and groups cannot alert.",
		NextStep:    "Upgrade it, or load the rules that its own version prints. If it is current, make the scrape job keep " + alertsCurrent + ".",
		Runbook:     "exporter-outdated",
		Meaning:     "An exporter lacks the metrics that the rules read.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}

// exporterAlertsDropped looks for two losses. A scrape job that renames or drops the alerts does so to the
// canary too, which shows before an incident. A limit on labels drops only the series with a text, so only an
// incident shows that.
func (s scope) exporterAlertsDropped() Alert {
	const partialWrites = 2 * time.Minute // remote write can deliver the series of one scrape apart
	// The match omits the job, because one complete scrape of an exporter is enough.
	withoutCanary := s.series(alertsCurrent) + " == 1" + s.on("unless", "instance", s.series("kafka_alert_seconds", "id="+quote(alert.CanaryID)))
	withoutText := s.expand(`kafka_alert_due_after_seconds{} unless on($cluster,id) kafka_alert_seconds{}`)
	return Alert{
		Name: "LSOExporterAlertsDropped", Severity: Critical, Subject: s.subject(""), For: partialWrites, KeepFiring: s.KeepFiring,
		Expr:        fmt.Sprintf("count by(%s) %s", s.by(""), block(withoutCanary+"\nor "+withoutText)),
		Summary:     "Alerts on " + s.toCluster() + " are dropped before they reach the rules",
		Description: "Incidents can go without a notification. Relabeling renames or drops kafka_alert_seconds, or a limit on labels discards it.",
		NextStep:    "Read the alerts on the exporter's status page, and handle those first. Then make the scrape job keep kafka_alert_seconds unchanged, or raise the label limit.",
		Runbook:     "exporter-alerts-dropped",
		Meaning:     "For " + duration(partialWrites) + ", a series of `kafka_alert_seconds` has not arrived: that of an alert, or the one that a working exporter always has.",
	}
}
