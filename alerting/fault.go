package alerting

import "fmt"

// maxWaiting limits each list of names on the page of a Kafka fault. The dashboard has all.
const maxWaiting = 5

// describeFault adds who waits for Kafka, and the nearest deadline, to an alert on a cluster. Each sidecar
// knows only its own application, so these annotations query all exporters. That is cheap, because a
// cluster has only one such alert.
func (s scope) describeFault(a *Alert) {
	const waiting = "kafka_fault_waiting_info"
	if a.Extra == nil {
		a.Extra = make(map[string]string)
	}
	a.Extra["impact"] = s.names("Waiting groups", waiting, "group") + s.names("Waiting producers", waiting, "application")
	a.Extra["deadline"] = "{{range " + s.queryOfCluster("bottomk(1, kafka_fault_deadline_timestamp_seconds{%s})") + "}}" +
		`{{.Value | humanizeTimestamp}}, when a transaction of {{printf "%q" .Labels.application}} times out{{end}}`
}

// names returns the template of a sentence that lists the values of a label. The sentence is empty
// without any.
func (s scope) names(heading, metric, label string) string {
	all := s.queryOfCluster(fmt.Sprintf(`group by(%[2]s) (%[1]s{%[2]s!="",%%s})`, metric, label))
	return fmt.Sprintf(`{{with %[1]s}}%[2]s:{{range $i, $s := .}}{{if lt $i %[4]d}}{{if $i}},{{end}} {{printf "%%q" $s.Labels.%[3]s}}{{end}}{{end}}`+
		`{{if gt (len .) %[4]d}} and more, {{len .}} in all{{end}}. {{end}}`, all, heading, label, maxWaiting)
}

// queryOfCluster returns a template pipeline that runs a query. %s stands for the matcher of the alert's cluster.
func (s scope) queryOfCluster(query string) string {
	return fmt.Sprintf("printf `%s` (or $labels.%s \"\") | query", fmt.Sprintf(query, s.ClusterLabel+"=%q"), s.ClusterLabel)
}
