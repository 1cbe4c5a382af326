package alerting

import "fmt"

// maxWaiting limits each list of names on the page of a Kafka fault. The dashboard has all.
const maxWaiting = 5

// maxBrokers limits the list of missing brokers. It is more than a cluster has, because on-call needs all.
const maxBrokers = 1000

// untilFaultPages continues the rule of LSOExporterBlind. Its end would otherwise say that Kafka works
// when only the first broker is back.
const untilFaultPages = `
# A fault that remains has its own page, and this page stays open until that one has been sent.
or 0 * max by($cluster) (ALERTS{alertname="LSOExporterBlind",alertstate="firing"}) and on($cluster) (
  kafka_alert_due_after_seconds{subject="fault"} < +Inf unless on($cluster,id) lso_exporter:firing{} offset 1m
)`

// describeFault adds who waits for Kafka, and the nearest deadline, to an alert on a cluster. Each sidecar
// knows only its own application, so these annotations query all exporters. That is cheap, because a
// cluster has only one such alert.
func (s scope) describeFault(a *Alert) {
	const waiting = "kafka_fault_waiting_info"
	if a.Extra == nil {
		a.Extra = make(map[string]string)
	}
	a.Extra["impact"] = s.names("Waiting groups", waiting, "group", maxWaiting) + s.names("Waiting producers", waiting, "application", maxWaiting)
	a.Extra["deadline"] = "{{range " + s.queryOfCluster("bottomk(1, kafka_fault_deadline_timestamp_seconds{%s})") + "}}" +
		`{{.Value | humanizeTimestamp}}, when a transaction of {{printf "%q" .Labels.application}} times out{{end}}`
}

// names returns the template of a sentence that lists the values of a label. The sentence is empty
// without any.
func (s scope) names(heading, metric, label string, limit int) string {
	all := s.queryOfCluster(fmt.Sprintf(`group by(%[2]s) (%[1]s{%[2]s!="",%%s})`, metric, label))
	return fmt.Sprintf(`{{with %[1]s}}%[2]s:{{range $i, $s := .}}{{if lt $i %[4]d}}{{if $i}},{{end}} {{printf "%%q" $s.Labels.%[3]s}}{{end}}{{end}}`+
		`{{if gt (len .) %[4]d}} and more, {{len .}} in all{{end}}. {{end}}`, all, heading, label, limit)
}

// queryOfCluster returns a template pipeline that runs a query. %s stands for the matcher of the alert's cluster.
func (s scope) queryOfCluster(query string) string {
	return fmt.Sprintf("printf `%s` (or $labels.%s \"\") | query", fmt.Sprintf(query, s.ClusterLabel+"=%q"), s.ClusterLabel)
}
