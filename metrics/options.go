package metrics

import (
	"cmp"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lso-exporter/lso-exporter/internal/shard"
	"github.com/lso-exporter/lso-exporter/internal/version"
)

// Granularity is the finest level of group series.
type Granularity string

// The granularities.
const (
	PerPartition Granularity = "partition"
	PerTopic     Granularity = "topic"
	PerGroup     Granularity = "group"
	// Compact has totals per topic, and series per partition only where something is wrong.
	Compact Granularity = "compact"
)

// Options configure an Exposition.
type Options struct {
	// Cluster is the value of the label ClusterLabel; empty for no such label. The label's
	// default name is "cluster".
	Cluster, ClusterLabel string
	// Granularity defaults to PerPartition.
	Granularity Granularity
	// SampleLimit is the number of samples above which a scrape omits detail; 0 for no limit.
	// The limits of combined expositions add up.
	SampleLimit int
	// Without names the collectors whose metrics are omitted. A view may still hold their
	// data, because other collectors need it.
	Without []string
	// Scoped omits every series that is not about one partition. Exporters that share a
	// group would otherwise duplicate them. With Compact, a topic that the scope has as a whole gets totals.
	Scoped bool
	// OwnIDs means that the view's transactional IDs belong to the scope, so Scoped keeps
	// their metrics.
	OwnIDs bool
	// Shard omits the topics of other shards and, unless its Index is 0, the brokers.
	Shard shard.Shard
	// KafkaExporter adds metrics with the names and labels of kafka_exporter.
	KafkaExporter bool
	// MemberLag adds the lag of each consumer instance. With Scoped, only the scope's own members count.
	MemberLag bool
	// Build and Fingerprint are shown as metrics.
	Build       version.Build
	Fingerprint string
	// Process gathers the process and Go runtime metrics. It may be nil.
	Process prometheus.Gatherer
	// Now is the clock by which views expire. Default: time.Now.
	Now func() time.Time
}

// shows reports whether a metric has series under these options.
func (o Options) shows(s source) bool {
	switch {
	case slices.Contains(o.Without, s.Collector), s.kafkaExporter && !o.KafkaExporter:
		return false
	case o.Scoped && !o.scopeShows(s):
		return false
	case o.Granularity == Compact:
		return true
	case s.level == compactTotal:
		return false
	case s.level == perTopic:
		return o.Granularity != PerGroup
	case s.level == perPartition:
		return o.Granularity == PerPartition
	}
	return true
}

// scopeShows reports whether a scoped exporter has a metric.
func (o Options) scopeShows(s source) bool {
	switch {
	case s.everyScope, slices.Contains(s.Labels, "partition"):
		return true
	case slices.Contains(s.Labels, "topic"): // the rollup chooses the topics
		return o.Granularity == Compact && !s.kafkaExporter
	}
	return o.OwnIDs && s.Collector == "transactions"
}

// withDefaults fills in the zero fields.
func (o Options) withDefaults() Options {
	if o.Granularity == "" || o.Granularity == Compact && o.OwnIDs { // that scope has no totals
		o.Granularity = PerPartition
	}
	o.ClusterLabel = cmp.Or(o.ClusterLabel, "cluster")
	if o.Now == nil {
		o.Now = time.Now
	}
	return o
}
