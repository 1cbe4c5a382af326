package alerting

import (
	"fmt"
	"time"
)

// Metrics of the exporter.
const (
	// alive is a metric that every exporter has from startup.
	alive            = "lso_exporter_last_sweep_success"
	lastSweep        = "lso_exporter_last_sweep_timestamp_seconds"
	alertsCurrent    = "lso_exporter_alerts_current"
	shardInfo        = "lso_exporter_shard_info"
	clusterInfo      = "lso_exporter_cluster_info"
	partitionsRead   = "lso_exporter_partitions_read"
	selectionEmpty   = "lso_exporter_selection_empty"
	sweepsTotal      = "lso_exporter_sweeps_total"
	processStart     = "process_start_time_seconds"
	hiddenTopic      = "lso_exporter_hidden_topic_info"
	errorsTotal      = "lso_exporter_errors_total"
	reloadSuccessful = "lso_exporter_config_last_reload_successful"
)

// ofProcess selects series without the cluster's label.
var ofProcess scope

// The recorded series about running exporters.
const (
	stale   = "lso_exporter:stale"
	reading = "lso_exporter:reading"
)

const (
	// scrapeGap is how long an alert about an exporter outlasts failed scrapes.
	scrapeGap = 150 * time.Second
	// slowScrape is longer than the longest supported scrape interval.
	slowScrape = 270 * time.Second
)

// recent selects the latest sample of each series. A failed scrape then neither resets nor resolves an
// alert. The range covers that, and the instant selector covers slow scrapes.
func (s scope) recent(metric string, matchers ...string) string {
	return fmt.Sprintf("(%s or %s)", s.series(metric, matchers...), s.last(metric, scrapeGap, matchers...))
}

// latest selects each exporter's latest sample of a metric.
func (s scope) latest(metric string, matchers ...string) string {
	return s.perTarget(s.recent(metric, matchers...))
}

// errors selects the exporters that counted errors in the last five minutes. With slow scrapes, that
// range can have too few samples for an increase.
func (s scope) errors(matcher string) string {
	counted := s.series(errorsTotal, matcher)
	return s.perTarget(fmt.Sprintf("%s > 0\n  or %[2]s > %[2]s offset %s", s.over("increase", errorsTotal, 5*time.Minute, matcher), counted, duration(slowScrape)))
}

// fresh drops the series of stale exporters from a query.
func (s scope) fresh(query string) string { return query + s.on("unless", ofTarget, s.series(stale)) }

// staleMargin is how long an exporter's view may have expired before it is stale, unless alerts.exporter_stale is
// set. A view expires after three sweep intervals. The chart's _rules.tpl repeats this number.
const staleMargin = 2 * time.Minute

// staleRecord measures a sweep's age at its scrape, so that slow scrapes do not add to it. It reads the sweep
// interval from each exporter.
func (s scope) staleRecord() Record {
	least, margin := s.ExporterStale, time.Duration(0)
	if least == 0 {
		least, margin = staleMargin, staleMargin
	}
	sweepAge := s.perTarget(fmt.Sprintf("timestamp(%[1]s) - %[1]s", s.series(lastSweep)))
	return Record{
		Name: stale,
		Expr: comment("The exporters whose last sweep is too old.", sweepAge+" > "+seconds(least)+"\nunless "+sweepAge+
			"\n  <= "+seconds(margin)+" + 3 * "+s.perTarget(s.series("lso_exporter_sweep_interval_seconds"))),
	}
}

func (s scope) readingRecord() Record {
	return Record{
		Name: reading,
		Expr: comment("The exporters whose last sweep read offsets.", s.fresh(s.perTarget(s.series(partitionsRead)+" > 0 or "+s.series(alive)+" > 0"))),
	}
}

// readWithin selects the exporters that have read offsets within a window. A complete sweep of a
// cluster without topics counts too.
func (s scope) readWithin(window time.Duration) string {
	return block(s.over("max_over_time", partitionsRead, window) + " > 0\nor " + s.over("max_over_time", alive, window) + " > 0")
}
