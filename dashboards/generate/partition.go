package generate

import (
	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
)

// partitionRow shows one partition: among those selected, the one with the longest
// stall at the end of the time range.
func partitionRow() row {
	const which = " Shows the selected partition with the longest stall." + needsPartitions
	one := func(query string) string { return top(1, byPartition, query, atTheEnd(stalled)) }
	offset := func(name string) string { return one(maxBy(byPartition, of(name))) }

	offsets := lines("Partition offsets", "concepts/offsets-and-lag.md",
		"A flat last stable offset under a rising high watermark is an open transaction. A flat committed offset under a rising last stable offset is a stopped consumer."+which,
		halfWidth, unitExact, // the legend compares offsets that differ in their last digits
		over(offset("kafka_partition_log_end_offset"), "log end {{topic}}-{{partition}} {{cluster}}"),
		over(offset("kafka_partition_high_watermark"), "high watermark {{topic}}-{{partition}} {{cluster}}"),
		over(offset("kafka_partition_last_stable_offset"), "last stable offset {{topic}}-{{partition}} {{cluster}}"),
		over(one(maxBy(byGroupPartition, of("kafka_group_partition_committed_offset"))), "committed by {{group}} {{topic}}-{{partition}} {{cluster}}"),
		over(offset("kafka_partition_log_start_offset"), "log start {{topic}}-{{partition}} {{cluster}}"),
	)
	offsets.FillOpacity(0).LineWidth(2).Legend(beside())
	coloured(offsets, map[string]string{
		"/^log end /": colourLEO, "/^high watermark /": colourHWM, "/^last stable offset /": colourLSO, "/^log start /": quiet,
	})
	offsets.OverrideByRegexp("/^committed by /", []dashboard.DynamicConfigValue{
		{Id: "color", Value: map[string]string{"mode": "shades", "fixedColor": colourRead}},
		{Id: "custom.lineStyle", Value: map[string]any{"fill": "dash", "dash": []int{8, 6}}},
	})
	offsets.OverrideByRegexp("/^log start /", []dashboard.DynamicConfigValue{
		{Id: "custom.hideFrom", Value: map[string]bool{"viz": true, "legend": false, "tooltip": true}},
	})
	return row{title: "Partition history", panels: []cog.Builder[dashboard.Panel]{
		offsets,
		stacked(coloured(graph("Lag by cause", "concepts/offsets-and-lag.md",
			"Distance from the slowest selected group to the log end. Consumer: readable but unread. Isolation: behind open transactions. Replication: not yet on all in-sync replicas."+which,
			halfWidth, unitOffsets,
			over(offset("kafka_group_partition_lso_lag"), "consumer: LSO lag {{topic}}-{{partition}} {{cluster}}"),
			over(offset("kafka_partition_unstable_offsets"), "isolation: unstable {{topic}}-{{partition}} {{cluster}}"),
			over(one("("+orNone(byPartition, "kafka_partition_unreplicated_offsets", "kafka_partition_log_end_offset")+")"), "replication: unreplicated {{topic}}-{{partition}} {{cluster}}"),
		), map[string]string{"/^consumer/": colourRead, "/^isolation/": colourLSO, "/^replication/": colourLEO})).Legend(beside()),
	}}
}
