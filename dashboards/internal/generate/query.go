package generate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
)

// The label sets that identify subjects.
const (
	byCluster        = "cluster"
	byTopic          = "cluster, topic"
	byPartition      = "cluster, topic, partition"
	byGroup          = "cluster, group"
	byGroupTopic     = "cluster, group, topic"
	byGroupPartition = "cluster, group, topic, partition"
	byMember         = "cluster, group, topic, client_id, member_host"
	byExporter       = "cluster, instance"
)

// info is the metric with the transaction that holds a partition.
const info = "kafka_partition_blocking_transaction_info"

// stalled is a metric that every partition read by a sweep has.
const stalled = "kafka_partition_lso_stalled_seconds"

// catalogue holds the metric declarations by name.
var catalogue = func() map[string]metrics.Metric {
	all := make(map[string]metrics.Metric)
	for _, m := range metrics.Catalogue() {
		all[m.Name] = m
	}
	return all
}()

// named returns a metric name. It panics if the catalogue lacks it.
func named(name string) string {
	if _, declared := catalogue[name]; !declared {
		panic("generate: no metric is named " + name)
	}
	return name
}

// variableLabels are the labels that have a dashboard variable of the same name.
var variableLabels = []string{"cluster", "topic", "partition", "application", "group"}

// without returns a pseudo-matcher that makes a query ignore one variable.
func without(label string) string { return "-" + label }

// of selects a metric's series by the dashboard variables that match its labels.
// Matchers are in PromQL, without braces.
func of(name string, matchers ...string) string { return suffixed(name, "", matchers...) }

// ofCluster is like of, but only the cluster variable applies. A page often lacks the label of a topic or
// a group that it affects, and a selection must not hide that page.
func ofCluster(name string, matchers ...string) string {
	return ofProducers(name, append(matchers, without("application"))...)
}

// ofProducers is like of, but only the variables cluster and application apply.
func ofProducers(name string, matchers ...string) string {
	return of(name, append(matchers, without("topic"), without("partition"), without("group"))...)
}

// buckets selects the buckets of a histogram.
func buckets(name string, matchers ...string) string {
	if m := catalogue[name]; m.Type != metrics.Histogram {
		panic("generate: no histogram is named " + name)
	}
	return suffixed(name, "_bucket", matchers...)
}

func suffixed(name, suffix string, matchers ...string) string {
	m := catalogue[named(name)]
	var all []string
	for _, label := range variableLabels {
		has := slices.Contains(m.Labels, label) || label == "cluster" && m.Cluster
		if at := slices.Index(matchers, without(label)); at >= 0 {
			matchers = slices.Delete(slices.Clone(matchers), at, at+1)
			has = false
		}
		if has {
			all = append(all, fmt.Sprintf(`%s=~"$%s"`, label, label))
		}
	}
	all = append(all, matchers...)
	if len(all) == 0 {
		return name + suffix
	}
	return name + suffix + "{" + strings.Join(all, ", ") + "}"
}

// maxBy aggregates by maximum, which removes duplicates from several exporters.
func maxBy(by, query string) string { return fmt.Sprintf("max by (%s) (%s)", by, query) }

// firstOf returns, for each subject, the series of the first query that has the subject.
func firstOf(by string, queries ...string) string {
	return "(" + strings.Join(queries, "\nor on ("+by+") ") + ")"
}

// onePer keeps one series of each subject, where exporters disagree on its other labels.
func onePer(by, query string) string { return fmt.Sprintf("topk by (%s) (1, %s)", by, query) }

// among keeps the series of a query whose subject another query has too.
func among(by, query, other string) string {
	return fmt.Sprintf("(%s)\nand on (%s) (%s)", query, by, other)
}

// labelled gives every series of a query a label.
func labelled(query, label, value string) string {
	return fmt.Sprintf(`label_replace(%s, %q, %q, "", "")`, query, label, value)
}

// copyLabel gives every series of a query a label with the value of another.
func copyLabel(query, from, to string) string {
	return fmt.Sprintf(`label_replace(%s, %q, "$1", %q, "(.*)")`, query, to, from)
}

// joinLabels gives every series of a query a label that joins the values of others.
func joinLabels(query, to, separator string, from ...string) string {
	return fmt.Sprintf(`label_join(%s, %q, %q, "%s")`, query, to, separator, strings.Join(from, `", "`))
}

// oneOf matches a label against some words.
func oneOf[S word](label string, words ...S) string {
	return fmt.Sprintf("%s=~%q", label, strings.Join(textsOf(words), "|"))
}

// sumBy adds the series of a query that have the same labels.
func sumBy(by, query string) string { return fmt.Sprintf("sum by (%s) (%s)", by, query) }

// number counts the series of a query. It is 0 instead of absent as long as the query
// where has series.
func number(query, where string) string {
	return fmt.Sprintf("count(%s) or 0 * count(%s)", query, where)
}

// numberBy counts the series of a query that have the same labels.
func numberBy(by, query string) string { return fmt.Sprintf("count by (%s) (%s)", by, query) }

// each is 1 for each series of a query.
func each(query string) string { return "(" + query + " >= bool 0)" }

// quantile returns a quantile of a histogram per group of labels.
func quantile(q string, by, name string) string {
	return quantileOf(q, by, rate(of(name)), rate(buckets(name)))
}

// quantileOf returns a quantile from the rates of a native histogram, or else from those of its classic
// buckets. A Prometheus that stores the first, or converts to it, usually drops the second. The quantile
// is absent without observations.
func quantileOf(q, by, native, classic string) string {
	return fmt.Sprintf("histogram_quantile(%[1]s, %[2]s) >= 0\nor histogram_quantile(%[1]s, %[3]s) >= 0", q, sumBy(by, native), sumBy(by+", le", classic))
}

// labelValues lists the values of a label, for a variable.
func labelValues(label, selector string) string {
	return "label_values(" + selector + ", " + label + ")"
}

// valuesInAny lists the values that a label has in some metrics during the time range.
// label_values would need a pattern for __name__, which Google's managed Prometheus
// rejects. The step equals Prometheus' lookback, so that no series is skipped.
func valuesInAny(label string, names ...string) string {
	return "query_result(" + seenInRange(label, "", names...) + ")"
}

// seenInRange has one series for each such value. matchers is empty, or begins with a comma.
func seenInRange(label, matchers string, names ...string) string {
	var values []string
	for _, name := range names {
		values = append(values, fmt.Sprintf(`group by (%s) (%s{cluster=~"$cluster"%s})`, label, named(name), matchers))
	}
	return fmt.Sprintf("%[1]s or max_over_time((%[1]s)[$__range:5m])", strings.Join(values, " or "))
}

// A word is a label value.
type word interface{ ~string | lag.GroupState }

// textsOf returns the texts of some words.
func textsOf[S word](words []S) []string {
	texts := make([]string, len(words))
	for i, w := range words {
		texts[i] = fmt.Sprint(w)
	}
	return texts
}
