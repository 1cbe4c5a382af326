package alerting

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/config"
)

// Label lists, without the cluster's label.
const (
	ofShard  = "shards, shard"
	ofTarget = "job, instance"
)

// scope builds queries for the clusters and settings of one configuration.
type scope struct {
	cluster string // empty for all
	config.Alerts
}

// by returns a label list that starts with the cluster's label.
func (s scope) by(labels string) string {
	return strings.TrimSuffix(s.ClusterLabel+","+strings.ReplaceAll(labels, " ", ""), ",")
}

// subject returns the cluster's label and further labels, for Alert.Subject.
func (s scope) subject(labels string) []string { return strings.Split(s.by(labels), ",") }

// series selects the series of a metric. Matchers are in PromQL, without braces.
func (s scope) series(metric string, matchers ...string) string {
	if s.cluster != "" {
		matchers = append([]string{s.ClusterLabel + "=" + quote(s.cluster)}, matchers...)
	}
	if len(matchers) == 0 {
		return metric
	}
	return metric + "{" + strings.Join(matchers, ", ") + "}"
}

// over applies a function such as last_over_time to a metric.
func (s scope) over(function, metric string, window time.Duration, matchers ...string) string {
	return fmt.Sprintf("%s(%s[%s])", function, s.series(metric, matchers...), duration(window))
}

// last selects the latest sample of each series within a window.
func (s scope) last(metric string, window time.Duration, matchers ...string) string {
	return s.over("last_over_time", metric, window, matchers...)
}

// maxBy aggregates by maximum. That removes duplicates from several exporters, and any label
// that a ruler adds to recorded series.
func (s scope) maxBy(labels, query string) string {
	return fmt.Sprintf("max by(%s) %s", s.by(labels), block(query))
}

// on starts a line with a set or arithmetic operator that matches on some labels.
func (s scope) on(operator, labels, query string) string {
	return fmt.Sprintf("\n%s on(%s) %s", operator, s.by(labels), query)
}

// block wraps a query in parentheses, on separate lines if it has several.
func block(query string) string {
	if !strings.Contains(query, "\n") {
		return "(" + query + ")"
	}
	return "(\n  " + strings.ReplaceAll(query, "\n", "\n  ") + "\n)"
}

// comment puts a sentence above a query.
func comment(text, query string) string { return "# " + text + "\n" + query }

// shortestWindow holds a sample at the longest usual scrape interval.
const shortestWindow = 65 * time.Second

// quote returns a PromQL string literal, which has Go's syntax.
func quote(text string) string { return strconv.Quote(text) }

// duration formats a PromQL range.
func duration(d time.Duration) string { return model.Duration(d.Round(time.Millisecond)).String() }

// seconds formats a duration as a number of seconds.
func seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', -1, 64) }

// perTarget aggregates by exporter, and keeps the name of its pod.
func (s scope) perTarget(query string) string { return s.maxBy(ofTarget+", pod", query) }

// ofCluster appends the cluster's name to an annotation, if the alert has one.
func (s scope) ofCluster() string {
	return "{{with $labels." + s.ClusterLabel + "}} in {{.}}{{end}}"
}
