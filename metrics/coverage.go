package metrics

import "github.com/lso-exporter/lso-exporter/lag"

// ofView declares a metric of the view as a whole. Every exporter has it, whatever
// its scope.
func ofView(m Metric, samples func(*lag.View, emit), labels ...string) source {
	s := declare(m, nil, labels, func(o *objects) []labelled[*lag.View] { return o.views }, samples)
	s.everyScope = true
	return s
}

// coverageSources are the metrics that show whether the exporter sees anything.
var coverageSources = []source{
	ofView(Metric{
		Name: "lso_exporter_partitions_read", Type: Gauge, Unit: "partitions",
		Meaning: "Partitions whose last stable offset the last sweep read.",
	}, func(v *lag.View, add emit) { add(float64(v.PartitionsRead())) }),

	ofView(Metric{
		Name: "lso_exporter_cluster_info", Type: Gauge,
		Meaning: "Always 1. The ID of the cluster that the exporter reads. Unlike kafka_cluster_info, every sidecar and shard has it.",
	}, func(v *lag.View, add emit) {
		if c, known := v.Cluster.Get(); known && c.ID != "" {
			add(1, c.ID)
		}
	}, "cluster_id"),

	ofView(Metric{
		Name: "lso_exporter_selection_empty", Type: Gauge,
		Meaning: "Always 1. A section of the configuration (topics, groups or scope) selects nothing.",
		Sparse:  "in that case",
	}, func(v *lag.View, add emit) {
		for _, u := range v.Unmatched {
			add(1, string(u.Selection))
		}
	}, "selection"),

	ofView(Metric{
		Name: "lso_exporter_hidden_topic_info", Type: Gauge,
		Meaning: "Always 1. An ACL hides a topic that this exporter was watching, or the topic was deleted with its ACL. Its alerts stay open.",
		Sparse:  "in that case, for at most a day",
	}, func(v *lag.View, add emit) {
		for _, topic := range v.Hidden {
			add(1, topic)
		}
	}, "topic"),

	ofView(Metric{
		Name: "lso_exporter_scope_partitions", Type: Gauge, Unit: "partitions",
		Meaning: "Partitions that the scope selects, by reason: member (assigned to the pod's own member), group (of a named group without a recognized member), topic (of a named topic) or transactional_id (written by a named ID). A partition counts under the first reason that applies.",
		Sparse:  "with a scope",
	}, func(v *lag.View, add emit) {
		if watches, scoped := v.Scope.Get(); scoped {
			for reason, n := range lag.CountByReason(watches) {
				add(float64(n), string(reason))
			}
		}
	}, "reason"),
}
