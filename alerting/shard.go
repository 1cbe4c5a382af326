package alerting

import "fmt"

// exporterShardMissing compares the number of shards present with their label "shards".
// If no shard is left, the set was resized or LSOExporterDown fires.
func (s scope) exporterShardMissing() Alert {
	const incomplete = "lso_exporter:shards_incomplete"
	missing := s.series(pastShard) + " unless on(" + s.by(ofShard) + ") " + s.series(shardInfo)
	return Alert{
		Name: "LSOExporterShardMissing", Severity: Critical, Subject: s.subject(ofShard), For: s.ExporterDown,
		Records: []Record{{Name: incomplete, Expr: comment("The sets of shards of which some are not scraped.", s.maxBy("shards", s.series(shardInfo))) +
			fmt.Sprintf("\nunless count_values by(%s) (\"shards\", count by(%s) (%s))", s.by(""), s.by("shards"), s.maxBy(ofShard, s.series(shardInfo)))}},
		// A shard that was not seen within a day has no shard label.
		Expr:        s.maxBy(ofShard, missing+s.on("and", "shards", s.series(incomplete))+"\nor "+s.series(incomplete)+s.on("unless", "shards", "("+missing+")")),
		Summary:     "{{with $labels.shard}}Shard {{.}}{{else}}A shard{{end}}" + s.ofCluster() + " is missing (shard.count is {{$labels.shards}})",
		Description: "Its topics and groups have no metrics and cannot alert. The other shards do not take them over.",
		NextStep:    "Check the shard's pod and its target in Prometheus.",
		Runbook:     "exporter-shard-missing",
		Meaning:     "Prometheus scrapes fewer shards than `shard.count`.",
		Thresholds:  []Threshold{{"alerts.exporter_down", duration(s.ExporterDown)}},
	}
}
