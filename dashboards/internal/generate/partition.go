package generate

import (
	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
)

const (
	blockerAge = "kafka_partition_blocking_transaction_age_seconds"
	unstable   = "kafka_partition_unstable_offsets"
	logEnd     = "kafka_partition_log_end_offset"
)

// unreplicated measures a sparse metric, with 0 for the other partitions.
func unreplicated(read reading) string {
	return maxBy(byPartition, read(of("kafka_partition_unreplicated_offsets"))) + " or 0 * " + maxBy(byPartition, read(of(logEnd)))
}

// A choice picks one of the selected partitions.
type choice struct{ rank, description string }

// longestStall prefers an incident to the ordinary transactions of a slow sink, which can be longer.
func longestStall() choice {
	return choice{
		firstOf("", stalledFor(rangePeak), gauge(byPartition, stalled)(rangePeak)),
		"Shows the selected partition with the longest stall in the time range.",
	}
}

// worstOfGroups picks the partition that best explains the lag of the selected groups. At granularity
// topic, only the stalls tell its partitions apart.
func worstOfGroups() choice {
	blocking := among(byPartition, stalledFor(rangePeak), readersOf(byPartition, blockedSeconds)(rangePeak))
	lagging := firstOf(byTopic, readersOf(byPartition, partitionLSOLag)(rangePeak), gauge(byPartition, stalled)(rangePeak))
	return choice{
		firstOf("", blocking, topicsOfGroups(lagging)),
		"Shows the partition that blocked the selected groups for longest in the time range, or else the one with their highest LSO lag.",
	}
}

// partitionRow shows the history of one partition.
func partitionRow(chosen choice) row {
	which := " " + chosen.description + needsPartitions
	one := func(m measure) string { return top(1, byPartition, m(stepPeak), chosen.rank) }
	offset := func(name string) string { return one(gauge(byPartition, name)) }

	offsets := lines("Partition offsets", "concepts/offsets-and-lag.md",
		"A flat last stable offset under a rising high watermark is an open transaction. A flat committed offset under a rising last stable offset is a stopped consumer."+which,
		halfWidth, unitExact, // the legend compares offsets that differ in their last digits
		over(offset(logEnd), "log end {{topic}}-{{partition}} {{cluster}}"),
		over(offset("kafka_partition_high_watermark"), "high watermark {{topic}}-{{partition}} {{cluster}}"),
		over(offset("kafka_partition_last_stable_offset"), "last stable offset {{topic}}-{{partition}} {{cluster}}"),
		over(one(readersOf(byGroupPartition, committed)), "committed by {{group}} {{topic}}-{{partition}} {{cluster}}"),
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
			"Distance from the slowest selected group to the log end. Consumer: readable but unread. Isolation: behind open transactions. Replication: not yet on all in-sync replicas. Each part shows its own peak, so the sum can exceed the lag."+which,
			halfWidth, unitOffsets,
			over(one(readersOf(byPartition, partitionLSOLag)), "consumer: LSO lag {{topic}}-{{partition}} {{cluster}}"),
			over(offset(unstable), "isolation: unstable {{topic}}-{{partition}} {{cluster}}"),
			over(one(unreplicated), "replication: unreplicated {{topic}}-{{partition}} {{cluster}}"),
		), map[string]string{"/^consumer/": colourRead, "/^isolation/": colourLSO, "/^replication/": colourLEO})).Legend(beside()),
	}}
}
