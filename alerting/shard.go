package alerting

import "fmt"

const (
	shardInfo  = "lso_exporter_shard_info"
	byShard    = "cluster, shards, shard"
	byShardSet = "cluster, shards"
)

// exporterShardMissing compares the number of shards present with their label "shards".
// If no shard is left, the set was resized or LSOExporterDown fires.
func (s scope) exporterShardMissing() Alert {
	present := greatest(byShard, s.series(shardInfo))
	incomplete := block(fmt.Sprintf("%s\nunless\ncount_values by (cluster) (\"shards\", count by (%s) (%s))", greatest(byShardSet, s.series(shardInfo)), byShardSet, present))
	return Alert{
		Name: "LSOExporterShardMissing", Severity: Critical, Subject: subject(byShard), For: s.ExporterDown,
		Expr: fmt.Sprintf("%s\nunless\n%s\nand on (%[3]s)\n%[4]s\nor on (%[3]s)\n%[5]s", block(s.seen(byShard, shardInfo, "> 0", absentFor)), present, byShardSet, incomplete,
			comment("A shard that was not seen within a day has no shard label.", incomplete)),
		Summary:     "{{ with $labels.shard }}Shard {{ . }}{{ else }}A shard{{ end }}" + ofCluster + " is missing (shard.count is {{ $labels.shards }})",
		Description: "Its topics and groups have no metrics and cannot alert. The other shards do not take them over.",
		NextStep:    "Check the shard's pod and its target in Prometheus.",
		Runbook:     "exporter-shard-missing",
		Meaning:     "Prometheus scrapes fewer shards than `shard.count`.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}
