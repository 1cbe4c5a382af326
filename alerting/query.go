package alerting

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/config"
)

// The label sets that identify alert subjects.
const (
	byPartition      = "cluster, topic, partition"
	byGroup          = "cluster, group"
	byGroupTopic     = "cluster, group, topic"
	byGroupPartition = "cluster, group, topic, partition"
	byApplication    = "cluster, application"
	bySelection      = "cluster, job, selection"
	byBroker         = "cluster, broker"
	byTarget         = "cluster, job, instance"
	byCluster        = "cluster"
)

// subject splits a PromQL label list for Alert.Subject.
func subject(by string) []string { return strings.Split(by, ", ") }

// scope builds queries for the clusters and thresholds of one configuration.
type scope struct {
	cluster string // empty for all
	config.Alerts
}

// keepFiring returns an alert's keep_firing_for. It is a tenth shorter for each alert
// in the chain that can inhibit it (docs/alertmanager.yml). Related conditions do not
// resolve at the same instant, and an alert that outlasted its cause would notify on
// its own.
func (s scope) keepFiring(causes int) time.Duration {
	return s.KeepFiring * time.Duration(10-causes) / 10
}

// series selects the series of a metric. Matchers are in PromQL, without braces.
func (s scope) series(metric string, matchers ...string) string {
	if s.cluster != "" {
		matchers = append([]string{"cluster=" + quote(s.cluster)}, matchers...)
	}
	if len(matchers) == 0 {
		return metric
	}
	return metric + "{" + strings.Join(matchers, ", ") + "}"
}

// ofFresh drops the series of stale exporters from a query.
func (s scope) ofFresh(query string) string {
	return fmt.Sprintf("%s\nunless on (%s) %s", query, byTarget, s.series(staleExporter))
}

// fresh selects the series of a metric, except those of stale exporters.
func (s scope) fresh(metric string, matchers ...string) string {
	return s.ofFresh(s.series(metric, matchers...))
}

// last selects the latest sample of each series within a window.
func (s scope) last(metric string, window time.Duration, matchers ...string) string {
	return fmt.Sprintf("last_over_time(%s[%s])", s.series(metric, matchers...), duration(window))
}

// greatest aggregates by maximum, which removes duplicates from several exporters.
func greatest(by, query string) string { return fmt.Sprintf("max by (%s) %s", by, block(query)) }

// most is greatest of the fresh series of a metric.
func (s scope) most(by, metric string, matchers ...string) string {
	return greatest(by, s.fresh(metric, matchers...))
}

// before selects a metric's value some time ago. It looks back five more minutes to
// bridge missed scrapes.
func (s scope) before(by, metric string, ago time.Duration) string {
	return fmt.Sprintf("max by (%s) (last_over_time(%s[5m] offset %s))", by, s.series(metric), duration(ago))
}

// seen selects the subjects whose metric passed a test such as "> 0" within a window,
// even if their exporter is gone. It samples the window in steps, and its last
// hundredth in full.
func (s scope) seen(by, metric, test string, within time.Duration) string {
	return anyOf(
		fmt.Sprintf("max_over_time((max by (%s) (%s))[%s:%s]) %s", by, s.series(metric), duration(within), duration(within/144), test),
		fmt.Sprintf("max by (%s) (max_over_time(%s[%s])) %s", by, s.series(metric), duration(within/96), test),
	)
}

// block wraps a query in parentheses, on separate lines if it has several.
func block(query string) string {
	if !strings.Contains(query, "\n") && !strings.HasPrefix(query, "#") {
		return "(" + query + ")"
	}
	return "(\n" + indented(query) + "\n)"
}

// anyOf joins queries with "or". For equal labels, the first query wins.
func anyOf(queries ...string) string { return strings.Join(queries, "\nor\n") }

func indented(text string) string { return "  " + strings.ReplaceAll(text, "\n", "\n  ") }

// comment puts sentences above a query.
func comment(text, query string) string {
	return "# " + strings.ReplaceAll(text, "\n", "\n# ") + "\n" + query
}

// quote returns a PromQL string literal, which has Go's syntax.
func quote(text string) string { return strconv.Quote(text) }

// duration formats a PromQL range.
func duration(d time.Duration) string { return model.Duration(d.Round(time.Millisecond)).String() }

// seconds formats a duration as a number of seconds.
func seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', -1, 64) }
