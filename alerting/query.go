package alerting

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
)

// Label lists, without the cluster's label.
const (
	ofGroupTopic = "group, topic"
	ofShard      = "shards, shard"
	ofTarget     = "job, instance"
	// ofSubject covers the subjects of all conditions that a transaction causes.
	ofSubject = "group, topic, partition"
	// ofCondition identifies one occurrence of a condition, whichever exporter reports it.
	ofCondition = "condition, " + ofSubject + ", broker, episode"
)

// scope builds queries for the clusters and thresholds of one configuration.
type scope struct {
	cluster string // empty for all
	config.Alerts
}

// by returns a label list that starts with the cluster's label.
func (s scope) by(labels string) string {
	return strings.TrimSuffix(s.ClusterLabel+","+strings.ReplaceAll(labels, " ", ""), ",")
}

// subject is by for Alert.Subject.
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

// most aggregates by maximum. That removes duplicates from several exporters, and any label
// that a ruler adds to recorded series.
func (s scope) most(labels, query string) string {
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

// longestGap returns how long a pending alert may go without data. It is shorter than the
// pending time, so one observation never fires an alert.
func longestGap(pending time.Duration) time.Duration {
	return min(max(pending*3/5, shortestWindow), 3*time.Minute)
}

// shortestWindow holds a sample at the longest usual scrape interval.
const shortestWindow = 65 * time.Second

// named matches the series of a kind's conditions.
func named(k *condition.Kind) string { return "condition=" + quote(k.Name) }

// quote returns a PromQL string literal, which has Go's syntax.
func quote(text string) string { return strconv.Quote(text) }

// duration formats a PromQL range.
func duration(d time.Duration) string { return model.Duration(d.Round(time.Millisecond)).String() }

// seconds formats a duration as a number of seconds.
func seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', -1, 64) }

// aboutTransactions reports whether transactions.go has the rules of a kind.
func aboutTransactions(k *condition.Kind) bool {
	return k.OfTransaction || k == condition.PendingCommit || k.Level == condition.Application || k.Level == condition.Broker
}

func onTopic(k *condition.Kind) bool {
	return k.Level != condition.Application && k.Level != condition.Broker
}

// kindsOf returns the kinds behind an alert on a partition or a group, which sidecars can raise.
func kindsOf(a *Alert) []*condition.Kind {
	return slices.DeleteFunc(condition.Kinds(), func(k *condition.Kind) bool { return k.Alert != a.Name || !onTopic(k) })
}

// kinds matches the conditions of the kinds that pass a test. operator is =~ or !~.
func kinds(operator string, test func(*condition.Kind) bool) string {
	var names []string
	for _, k := range condition.Kinds() {
		if test(k) {
			names = append(names, k.Name)
		}
	}
	return "condition" + operator + quote(strings.Join(names, "|"))
}

// subjects are the labels of each level, without the cluster's.
var subjects = map[condition.Level]string{
	condition.Partition: "topic, partition", condition.GroupTopic: ofGroupTopic, condition.GroupPartition: ofSubject,
	condition.Application: "application", condition.Broker: "broker",
}
