package generate

import (
	"fmt"
	"slices"
	"strings"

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
var variableLabels = []string{"cluster", "topic", "partition", "group"}

// without returns a pseudo-matcher that makes a query ignore one variable.
func without(label string) string { return "-" + label }

// of selects a metric's series by the dashboard variables that match its labels.
// Matchers are in PromQL, without braces.
func of(name string, matchers ...string) string { return suffixed(name, "", matchers...) }

// ofCluster is like of, but only the cluster variable applies. A page often lacks the label of a topic or
// a group that it affects, and a selection must not hide that page.
func ofCluster(name string, matchers ...string) string {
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

// orNone selects a sparse metric, with 0 for subjects that have only the other metric.
func orNone(by, name, another string) string {
	return maxBy(by, of(name)) + " or 0 * " + maxBy(by, of(another))
}

// number counts the series of a query. It is 0 instead of absent as long as the query
// where has series.
func number(query, where string) string {
	return fmt.Sprintf("count(%s) or 0 * count(%s)", query, where)
}

// numberBy counts the series of a query that have the same labels.
func numberBy(by, query string) string { return fmt.Sprintf("count by (%s) (%s)", by, query) }

// top limits a range query to the n subjects with the highest measure at the end of the
// range, so that a graph shows the same series throughout. Every metric in measure must
// use [atTheEnd].
func top(n int, by, query, measure string) string {
	return fmt.Sprintf("%s\nand on (%s) topk(%d, max by (%s) (%s))", query, by, n, by, measure)
}

// end evaluates a selector at the end of the time range.
const end = " @ end()"

// atTheEnd selects a metric at the end of the time range.
func atTheEnd(name string) string { return of(name) + end }

// blocker returns one series of value 1 per blocked partition, with the given labels of
// info. It prefers a known verdict, because an exporter that has just started may not
// have one yet.
func blocker(labels string) string {
	return fmt.Sprintf("(topk by (%s) (1, max by (%s, %s) (2 * %s or %s)) > bool 0)",
		byPartition, byPartition, labels, of(info, `verdict!="unknown"`), of(info))
}

// ofBlocker adds the blocker's labels to a query with one series per partition.
func ofBlocker(query, labels string) string {
	return fmt.Sprintf("(%s)\n* on (%s) group_left (%s) %s", query, byPartition, labels, blocker(labels))
}

// each is 1 for each series of a query.
func each(query string) string { return "(" + query + " >= bool 0)" }

// rate is the rate of a counter.
func rate(series string) string { return "rate(" + series + "[$__rate_interval])" }

// share returns the fraction of time with the LSO below the HWM. It divides per
// exporter before aggregating, because exporters start at different times. The ratio of
// two rates over few samples can slightly exceed 1.
func share(by, within string) string {
	return "clamp_max(" + maxBy(by, shareOf("["+within+"]")) + ", 1)"
}

// shareOf returns that fraction per exporter, over a range.
func shareOf(within string) string {
	over := func(name string) string { return "rate(" + of(name) + within + ")" }
	return over("kafka_partition_lso_below_hwm_seconds_total") + " / " + over("kafka_partition_observed_seconds_total")
}

// quantile returns a histogram quantile per group of labels. It is absent without
// observations.
func quantile(q string, by, name string) string {
	return fmt.Sprintf("histogram_quantile(%s, sum by (%s, le) (%s)) >= 0", q, by, rate(buckets(name)))
}

// labelValues lists the values of a label, for a variable.
func labelValues(label, selector string) string {
	return "label_values(" + selector + ", " + label + ")"
}

// valuesInEither lists the values that a label has in two metrics during the time range.
// label_values would need a pattern for __name__, which Google's managed Prometheus
// rejects. The step equals Prometheus' lookback, so that no series is skipped.
func valuesInEither(label, first, second string) string {
	now := fmt.Sprintf(`group by (%[1]s) (%[2]s{cluster=~"$cluster"}) or group by (%[1]s) (%[3]s{cluster=~"$cluster"})`, label, named(first), named(second))
	return fmt.Sprintf("query_result(%[1]s or max_over_time((%[1]s)[$__range:5m]))", now)
}

// textsOf converts named strings to strings.
func textsOf[S ~string](words []S) []string {
	texts := make([]string, len(words))
	for i, w := range words {
		texts[i] = string(w)
	}
	return texts
}
