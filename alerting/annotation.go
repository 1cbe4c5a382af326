package alerting

import (
	"fmt"
	"strings"
)

// ofCluster appends the cluster name, if the alert has one.
const ofCluster = "{{ with $labels.cluster }} of cluster {{ . }}{{ end }}"

// unknownValue is the text for a value that a query did not return.
const unknownValue = "unknown"

// notContacted replaces the list of brokers when there were no credentials, and
// therefore no requests.
const notContacted = "none contacted, because no token or password is available"

// escaped prints a template value, quoted if it contains control characters.
func escaped(value string) string {
	return fmt.Sprintf("{{ if match `\\pC` %[1]s }}{{ printf \"%%q\" %[1]s }}{{ else }}{{ %[1]s }}{{ end }}", value)
}

// A templateQuery is a query that Prometheus runs while it expands an annotation. Its
// result does not become a label of the alert.
type templateQuery struct {
	query string // with %q for each of the labels
	about []string
}

// newQuery returns a templateQuery. query must use [same] to match the alert's labels.
func newQuery(query string, about ...string) templateQuery {
	lines := strings.Split(query, "\n")
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	return templateQuery{strings.Join(lines, " "), about}
}

// same returns matchers for the alert's label values. The values are quoted for PromQL,
// so any name is safe.
func same(labels ...string) []string {
	matchers := make([]string, len(labels))
	for i, label := range labels {
		matchers[i] = label + "=%q"
	}
	return matchers
}

// expand returns a template that expands then with the samples, or otherwise if there
// are none.
func (q templateQuery) expand(then, otherwise string) string {
	arguments := ""
	for _, label := range q.about {
		arguments += " $labels." + label
	}
	return fmt.Sprintf("{{ with printf `%s`%s | query }}%s{{ else }}%s{{ end }}", q.query, arguments, then, otherwise)
}

// label returns a template for a label of the first sample.
func (q templateQuery) label(name string) string {
	return q.expand("{{ with (first .).Labels."+name+" }}"+escaped(".")+"{{ else }}"+unknownValue+"{{ end }}", unknownValue)
}

// list returns a template for a label of all samples, sorted.
func (q templateQuery) list(name, otherwise string) string {
	return q.expand("{{ range $i, $sample := sortByLabel `"+name+"` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels."+name+" }}"+escaped(".")+"{{ else }}"+unknownValue+"{{ end }}{{ end }}", otherwise)
}

// info is the metric with the transaction that holds a partition.
const info = "kafka_partition_blocking_transaction_info"

// blockerOfPartition queries the transaction that holds the alert's partition. It
// prefers a known verdict, because an exporter that has just started may not have one
// yet.
func (s scope) blockerOfPartition() templateQuery {
	s.cluster = ""
	const by = "transactional_id, verdict, reason, producer_id, producer_epoch, coordinator"
	about := []string{"cluster", "topic", "partition"}
	matchers := same(about...)
	certain := s.most(by, info, append(matchers, `verdict!="unknown"`)...)
	return newQuery("sort_desc("+certain+" * 2 or "+s.most(by, info, matchers...)+")", append(about, about...)...)
}

// heldBy is a sentence about the transaction that holds the alert's partition.
func (s scope) heldBy() string {
	return s.blockerOfPartition().expand(`{{ with first . }}Transactional ID: `+
		`{{ with .Labels.transactional_id }}`+escaped(".")+`{{ else }}unknown{{ end }}, `+
		`verdict {{ .Labels.verdict }}`+
		`{{ if ne .Labels.reason "none" }}, reason {{ .Labels.reason }}{{ end }}`+
		`{{ with .Labels.producer_id }}, producer ID {{ . }}{{ end }}`+
		`{{ with .Labels.producer_epoch }}, producer epoch {{ . }}{{ end }}`+
		`{{ with .Labels.coordinator }}, coordinator broker {{ . }}{{ end }}.{{ end }}`,
		"The transaction is unknown.")
}

// lastStableOffset is the LSO of the alert's partition.
func (s scope) lastStableOffset() string {
	s.cluster = ""
	about := []string{"cluster", "topic", "partition"}
	return newQuery(s.most("topic", "kafka_partition_last_stable_offset", same(about...)...), about...).
		expand(`{{ first . | value | printf "%.0f" }}`, unknownValue)
}

// deadline is when the transaction on the alert's partition times out.
func (s scope) deadline() string {
	s.cluster = ""
	about := []string{"cluster", "topic", "partition"}
	return newQuery("floor("+s.most("topic", "kafka_partition_blocking_transaction_deadline_timestamp_seconds", same(about...)...)+")", about...).
		expand("{{ first . | value | humanizeTimestamp }}", unknownValue)
}

// blockedGroups are the groups that are blocked on the alert's topic, ten at
// most.
func (s scope) blockedGroups() string {
	s.cluster = ""
	about := []string{"cluster", "topic"}
	matchers := append(same(about...), `state="blocked"`)
	blocked := anyOf(s.most("group", topicState, matchers...), s.most("group", partitionState, matchers...))
	return newQuery("topk(10, "+blocked+")", append(about, about...)...).list("group", "none known")
}

// blockersOfGroup queries at most five transactions that block the alert's group on its
// topic. Without per-partition group series it returns any blockers of the topic.
func (s scope) blockersOfGroup() templateQuery {
	s.cluster = ""
	ofTopic, ofGroup := []string{"cluster", "topic"}, []string{"cluster", "group", "topic"}
	held := s.fresh(info, same(ofTopic...)...)
	blocked := s.series("kafka_group_partition_blocked_seconds", same(ofGroup...)...)
	return newQuery("topk(5, "+greatest("transactional_id, verdict",
		held+"\nand on ("+byPartition+") "+blocked+"\nor\n"+held+"\nunless on (cluster, topic) "+blocked)+")",
		"cluster", "topic", "cluster", "group", "topic", "cluster", "topic", "cluster", "group", "topic")
}

// members is how many members the alert's group has.
func (s scope) members() string {
	s.cluster = ""
	about := []string{"cluster", "group"}
	return newQuery(s.most("group", "kafka_group_members", same(about...)...), about...).expand("{{ first . | value }}", unknownValue)
}

// errors lists the recent error kinds of the alert's exporter.
func (s scope) errors() string {
	s.cluster = ""
	about := []string{"cluster", "job", "instance"}
	return newQuery(fmt.Sprintf("sum by (kind) (increase(%s[10m])) > 0",
		s.series("lso_exporter_errors_total", same(about...)...)), about...).list("kind", "none in the last ten minutes")
}

// authErrors matches TLS and SASL errors in a label.
func authErrors(label string) string { return label + `=~"authentication|tls"` }

// authFailures has one sentence for each kind of TLS or SASL error of the alert's
// exporter.
func (s scope) authFailures() string {
	s.cluster = ""
	about := []string{"cluster", "job", "instance"}
	return newQuery(fmt.Sprintf("sum by (kind) (increase(%s[10m])) > 0",
		s.series("lso_exporter_errors_total", append(same(about...), authErrors("kind"))...)), about...).
		expand("{{ range $i, $sample := sortByLabel `kind` . }}{{ if $i }} {{ end }}"+
			"{{ if eq $sample.Labels.kind `tls` }}TLS fails: a certificate is not trusted, has expired or does not match the host name, or the listener does not use TLS."+
			"{{ else }}SASL authentication fails: the credentials are rejected or unavailable.{{ end }}{{ end }}",
			"SASL authentication or TLS fails.")
}

// authFailedBrokers lists at most ten brokers with TLS or SASL errors.
func (s scope) authFailedBrokers() string {
	s.cluster = ""
	about := []string{"cluster", "job", "instance"}
	return newQuery(fmt.Sprintf("topk(10, sum by (broker) (increase(%s[10m])) > 0)",
		s.series("lso_exporter_requests_total", append(same(about...), authErrors("error"))...)), about...).list("broker", notContacted)
}
