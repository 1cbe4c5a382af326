package metrics

import (
	"iter"
	"strconv"

	"github.com/lso-exporter/lso-exporter/lag"
)

var (
	groupLabels          = []string{"group"}
	groupTopicLabels     = []string{"group", "topic"}
	groupPartitionLabels = []string{"group", "topic", "partition"}
)

// ofGroup declares a metric of each group.
func ofGroup(m Metric, samples func(*lag.GroupView, emit), extra ...string) source {
	m.Collector = "groups"
	return declare(m, groupLabels, extra, func(o *objects) []labelled[*lag.GroupView] { return o.groups }, samples)
}

// ofGroupTopic declares a metric of each group and topic.
func ofGroupTopic(m Metric, samples func(*lag.GroupTopicView, emit), extra ...string) source {
	m.Collector = "groups"
	return atLevel(perTopic, declare(m, groupTopicLabels, extra, func(o *objects) []labelled[*lag.GroupTopicView] { return o.groupTopicsWithTotals }, samples))
}

// ofGroupPartition declares a metric of each group and partition.
func ofGroupPartition(m Metric, samples func(*lag.GroupPartitionView, emit)) source {
	m.Collector = "groups"
	return atLevel(perPartition, declareSeq(m, groupPartitionLabels, nil, (*objects).detailedRows, samples))
}

// ofFullRow is ofGroupPartition for a metric that the compact profile has only as a total, even in trouble.
func ofFullRow(m Metric, samples func(*lag.GroupPartitionView, emit)) source {
	m.Collector = "groups"
	return atLevel(perPartition, declareSeq(m, groupPartitionLabels, nil,
		func(o *objects) iter.Seq[labelled[*lag.GroupPartitionView]] { return o.partitionsOf(o.fullRows) }, samples))
}

// groupSources are the metrics of consumer groups.
var groupSources = []source{
	ofGroupPartition(Metric{
		Name: "kafka_group_partition_committed_offset", Type: Gauge, Unit: "offsets",
		Meaning: "Offset that the group has committed: the next one it will read after a restart.",
	}, func(p *lag.GroupPartitionView, add emit) { known(p.Committed, add) }),

	ofFullRow(Metric{
		Name: "kafka_group_partition_hwm_lag", Type: Gauge, Unit: "offsets",
		Meaning: "High watermark minus the group's position: the lag of a read_uncommitted consumer. Absent without a committed offset.",
	}, func(p *lag.GroupPartitionView, add emit) { known(p.HWMLag, add) }),

	ofGroupPartition(Metric{
		Name: "kafka_group_partition_lso_lag", Type: Gauge, Unit: "offsets",
		Meaning: "Last stable offset minus the group's position: the lag of a read_committed consumer. Absent without a committed offset.",
	}, func(p *lag.GroupPartitionView, add emit) { known(p.LSOLag, add) }),

	ofGroupPartition(Metric{
		Name: "kafka_group_partition_lost_offsets", Type: Gauge, Unit: "offsets",
		Meaning: "Log start offset minus committed offset: removed from the log before the group read it. Never part of a lag.",
		Sparse:  "while it is not zero",
	}, func(p *lag.GroupPartitionView, add emit) { nonZero(p.Lost, add) }),

	ofGroupPartition(Metric{
		Name: "kafka_group_partition_ahead_offsets", Type: Gauge, Unit: "offsets",
		Meaning: "Committed offset minus high watermark, once two sweeps have seen it. Causes are an offset reset, mirrored offsets, an unclean leader election or a re-created topic.",
		Sparse:  "while it is not zero",
	}, func(p *lag.GroupPartitionView, add emit) { nonZero(p.Ahead, add) }),

	ofGroupTopic(Metric{
		Name: "kafka_group_topic_hwm_lag", Type: Gauge, Unit: "offsets",
		Meaning: "Offsets between the group's position and the high watermark, summed over the topic's partitions: the lag of a read_uncommitted consumer, which most other tools report. It includes offsets behind an open transaction. Absent if a partition could not be read.",
	}, func(t *lag.GroupTopicView, add emit) { known(t.HWMLag, add) }),

	ofGroupTopic(Metric{
		Name: "kafka_group_topic_lso_lag", Type: Gauge, Unit: "offsets",
		Meaning: "Offsets between the group's position and the last stable offset, summed over the topic's partitions: what a read_committed consumer could read now. It excludes offsets behind an open transaction, so it is 0 for a group that only waits. Absent if a partition could not be read.",
	}, func(t *lag.GroupTopicView, add emit) { known(t.LSOLag, add) }),

	ofGroup(Metric{
		Name: "kafka_group_hwm_lag", Type: Gauge, Unit: "offsets",
		Meaning: "Sum of kafka_group_topic_hwm_lag over the group's topics. Absent if one is unknown or there is none.",
	}, func(g *lag.GroupView, add emit) { known(g.HWMLag(), add) }),

	ofGroup(Metric{
		Name: "kafka_group_lso_lag", Type: Gauge, Unit: "offsets",
		Meaning: "Sum of kafka_group_topic_lso_lag over the group's topics. Absent if one is unknown or there is none.",
	}, func(g *lag.GroupView, add emit) { known(g.LSOLag(), add) }),

	ofGroup(Metric{
		Name: "kafka_group_info", Type: Gauge,
		Meaning: "Always 1. The group's type (classic, consumer, share or streams), protocol type and coordinator. Unknown values are empty.",
	}, func(g *lag.GroupView, add emit) {
		coordinator := ""
		if g.Coordinator != lag.NoBroker {
			coordinator = strconv.Itoa(int(g.Coordinator))
		}
		add(1, string(g.Type), g.ProtocolType, coordinator)
	}, "type", "protocol_type", "coordinator"),

	ofGroup(Metric{
		Name: "kafka_group_state", Type: Gauge,
		Meaning: "Always 1. The group's state as its coordinator reports it, such as Empty or Stable.",
	}, func(g *lag.GroupView, add emit) {
		if g.State != "" {
			add(1, g.State)
		}
	}, "state"),

	ofGroup(Metric{
		Name: "kafka_group_members", Type: Gauge, Unit: "members",
		Meaning: "Members of the group. A group that only commits has 0.",
	}, func(g *lag.GroupView, add emit) { known(g.Members, add) }),

	ofGroup(Metric{
		Name: "kafka_group_uncommitted_partitions", Type: Gauge, Unit: "partitions",
		Meaning: "Partitions without a committed offset, in the topics that the group is assigned or has offsets on. They have no lag.",
	}, func(g *lag.GroupView, add emit) { known(g.Uncommitted, add) }),

	ofGroup(Metric{
		Name: "kafka_group_orphan_commits", Type: Gauge, Unit: "commits",
		Meaning: "Committed offsets for partitions that do not exist.",
	}, func(g *lag.GroupView, add emit) { known(g.Orphans, add) }),
}
