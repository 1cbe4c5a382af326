package generate

import (
	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
)

const (
	lsoLag, hwmLag         = "_lso_lag", "_hwm_lag"
	lsoSeconds, hwmSeconds = "_max_lso_lag_seconds", "_max_hwm_lag_seconds"
	retentionHeadroom      = "kafka_group_topic_retention_headroom_seconds"
	catchUpSeconds         = "kafka_group_topic_catch_up_seconds"
	partitionLSOLag        = "kafka_group_partition_lso_lag"
	committed              = "kafka_group_partition_committed_offset"
)

// groupRow shows the state, lag and throughput of groups per topic. lagWidth is the width of the
// first two graphs.
func groupRow(topics topicFilter, lagWidth uint32) row {
	const legend = "{{group}} on {{topic}} {{cluster}}"
	behind := func(lag string) string { return worstGroups(byGroupTopic, groupLag(lag)) }
	headroom := func(read reading) string {
		return "min by (" + byGroupTopic + ") (" + read(of(retentionHeadroom)) + ")"
	}
	leastHeadroom := top(graphSeries, byGroupTopic, headroom(within("min_over_time", eachStep)), everInApplication("-"+headroom(within("min_over_time", wholeRange))))
	catchUp := gauge(byGroupTopic, catchUpSeconds)
	// A row for each group and topic with a state or a lag.
	rows := groupStates() + "\nor on (" + byGroupTopic + ") (" + groupLag(hwmLag)(present) + ")"
	// Grafana merges results by the labels that all of them have, and takes quadratic time if one is empty.
	// A column that is usually empty therefore always has one cell, which is not shown.
	padded := func(query string) string {
		return query + " or NaN * topk(1, " + maxBy(byGroupTopic, ofApplication(present, of(topicState))) + ")"
	}
	return row{title: "Consumer groups", panels: []cog.Builder[dashboard.Panel]{
		columns("Group state and lag", "concepts/offsets-and-lag.md",
			"LSO lag is readable under read_committed and not yet committed. HWM lag is what other tools call lag. Times are the age of the next unread record. An empty cell is unknown. With sidecars, totals cover the partitions they report, and members is empty.",
			fullWidth, 10, "HWM lag", rowsInApplication([]column{
				{label: "cluster", title: "cluster", width: 100},
				{label: "group", title: "group", properties: toGroup},
				{label: "topic", title: "topic", properties: leadsTo("Select this topic", dashboardURL(UID, "var-topic=${__data.fields.topic:percentencode}"), false)},
				{value: rows},
				{label: "state", title: "state", width: 130, properties: inColours(stateColours)},
				{value: groupLag(lsoLag)(present), title: "LSO lag", unit: unitExact, width: 120},
				{value: groupLag(hwmLag)(present), title: "HWM lag", unit: unitExact, width: 120},
				{value: groupLag(lsoSeconds)(present), title: "LSO lag in time", unit: unitSeconds, width: 140},
				{value: groupLag(hwmSeconds)(present), title: "HWM lag in time", unit: unitSeconds, width: 140},
				{value: padded(headroom(present)), title: "retention left", unit: unitSeconds, width: 120, properties: hideNaN},
				{value: padded(catchUp(present)), title: "catches up in", unit: unitSeconds, width: 120, properties: hideNaN},
				{value: each(maxBy(byGroupTopic, rows)) + "\n* on (" + byGroup + ") group_left () " + maxBy(byGroup, of("kafka_group_members")),
					title: "members", unit: unitExact, width: 90},
			})),
		graph("LSO lag", "runbooks/group-lag.md",
			"Offsets that a read_committed consumer can read but has not committed. High values mean a slow or stopped consumer. Top 10.",
			lagWidth, unitOffsets, over(behind(lsoLag), legend)),
		graph("HWM lag", "runbooks/group-blocked.md",
			"Offsets up to the high watermark. High HWM lag with low LSO lag means that a transaction blocks the group. Top 10.",
			lagWidth, unitOffsets, over(behind(hwmLag), legend)),
		graph("LSO lag in time", "runbooks/group-lag.md",
			"Age of the next unread record below the last stable offset. Top 10.",
			halfWidth, unitSeconds, over(behind(lsoSeconds), legend)),
		graph("HWM lag in time", "runbooks/group-blocked.md",
			"Age of the next unread record below the high watermark. Top 10.",
			halfWidth, unitSeconds, over(behind(hwmSeconds), legend)),
		graph("Retention left", "runbooks/retention-deadline.md",
			"Lower bound of the time until retention.ms deletes a record that the group has not read. Only groups that are behind have one. Lowest 10.",
			halfWidth, unitSeconds, over(leastHeadroom, legend)).
			Legend(below().Calcs([]string{"lastNotNull", "min"}).SortBy("Min").SortDesc(false)),
		graph("Time to catch up", "runbooks/falling-behind.md",
			"Time until the group's slowest partition has caught up, at the current rates. A group that does not catch up has no line. Top 10.",
			halfWidth, unitSeconds, over(worstGroups(byGroupTopic, catchUp), legend)),
		graph("Produce rate", "concepts/offsets-and-lag.md",
			"Growth of the high watermark in offsets per second, including transaction markers and aborted records. Top 10 topics.",
			halfWidth, unitPerSec, overRates(throughput(byTopic, "kafka_topic_high_watermark_offsets", "kafka_partition_high_watermark", topics), "{{topic}} {{cluster}}")),
		graph("Consume rate", "runbooks/group-lag.md",
			"Growth of the committed offsets per second. A group that commits rarely shows bursts. Top 10. Empty at granularity topic or group.",
			halfWidth, unitPerSec, overRates(throughput(byGroupTopic, "kafka_group_topic_committed_offsets", committed, everInApplication), legend)),
	}}
}

// memberGraph shows which consumer instances are behind.
func memberGraph() cog.Builder[dashboard.Panel] {
	const legend = "{{client_id}} at {{member_host}}: {{group}} on {{topic}} {{cluster}}"
	return graph("LSO lag by consumer instance", "guides/queries.md#find-the-instance-that-is-behind",
		"Readable offsets that the members with one client ID and host have not committed. Top 10. Empty unless the setting groups.member_lag is on.",
		fullWidth, unitOffsets, over(worstGroups(byMember, gauge(byMember, "kafka_group_member_lso_lag")), legend))
}

// groupDetailRow shows groups per partition.
func groupDetailRow() row {
	const legend = "{{group}} on {{topic}}-{{partition}} {{cluster}}"
	value := func(name string) string { return maxBy(byGroupPartition, of(name)) }
	commits := func(name string) string {
		return number(ofApplication(present, value(name)), unlessOmitted(ofApplication(present, anyGroup()), omits(name)))
	}
	behind := func(lag measure) string { return worstGroups(byGroupPartition, lag) }
	listed := func(query string) string {
		return top(tableRows, byGroupPartition, query, ofApplication(present, value("kafka_group_partition_hwm_lag")+" or "+value(partitionLSOLag)))
	}
	return row{title: "Partitions of the group", panels: []cog.Builder[dashboard.Panel]{
		columns("Lag by partition", "runbooks/group-lag.md",
			"The 200 partitions with the most HWM lag. Lag on only a few suggests a hot key or one slow consumer. With granularity compact, a partition has no time lag."+needsPartitions,
			fullWidth, 10, "HWM lag", []column{
				{label: "cluster", title: "cluster", width: 100},
				{label: "group", title: "group"},
				{label: "topic", title: "topic"},
				{label: "partition", title: "partition", width: 90, properties: toPartition},
				{value: listed(value(committed)), title: "committed offset", unit: unitExact, width: 150},
				{value: listed(value(partitionLSOLag)), title: "LSO lag", unit: unitExact, width: 120},
				{value: listed(partitionHWMLag(present)), title: "HWM lag", unit: unitExact, width: 120},
				{value: listed(value("kafka_group_partition_lso_lag_seconds")), title: "LSO lag in time", unit: unitSeconds, width: 140},
			}),
		graph("LSO lag by partition", "runbooks/group-lag.md", "Readable offsets that the group has not committed. Top 10."+needsPartitions,
			halfWidth, unitOffsets, over(behind(gauge(byGroupPartition, partitionLSOLag)), legend)),
		graph("HWM lag by partition", "runbooks/group-blocked.md", "Offsets from the committed offset to the high watermark. Top 10."+needsPartitions,
			halfWidth, unitOffsets, over(behind(partitionHWMLag), legend)),
		stacked(coloured(counts("Groups by state", "concepts/offsets-and-lag.md",
			"Each group counts once per topic. The states caught_up and consuming are healthy.",
			over(numberBy("state", ofApplication(present, groupStates())), "{{state}}")),
			exactly(stateColours))),
		coloured(counts("Lost, ahead and pending commits", "runbooks/commits-lost.md",
			"Partitions whose committed offset is below the log start offset, above the high watermark, or in an open transaction. Briefly pending commits are normal.",
			over(commits("kafka_group_partition_lost_offsets"), "lost: below the log start"),
			over(commits("kafka_group_partition_ahead_offsets"), "ahead of the high watermark"),
			over(commits("kafka_group_partition_pending_offset_commit_seconds"), "pending in a transaction")),
			map[string]string{"/^lost/": bad, "/^ahead/": worrying, "/^pending/": neutral}),
	}}
}

// exactly turns series names into patterns that match only those names.
func exactly(colours map[string]string) map[string]string {
	whole := make(map[string]string)
	for name, colour := range colours {
		whole["/^"+name+"$/"] = colour
	}
	return whole
}
