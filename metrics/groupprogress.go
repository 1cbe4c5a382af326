package metrics

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// seconds emits a duration that may be unknown.
func seconds(value lag.OptionalInt[time.Duration], add emit) {
	if v, ok := value.Get(); ok {
		add(v.Seconds())
	}
}

// ofShare declares a metric of each partition of a share group.
func ofShare(m Metric, samples func(*lag.ShareView, emit)) source {
	m.Collector = "groups"
	return atLevel(perPartition, declare(m, groupPartitionLabels, nil, func(o *objects) []labelled[*lag.ShareView] { return o.shares }, samples))
}

// ofPending declares a metric of each pending commit of a group.
func ofPending(m Metric, samples func(*lag.PendingCommit, emit)) source {
	m.Collector = "groups"
	return atLevel(perPartition, declare(m, groupPartitionLabels, nil, func(o *objects) []labelled[*lag.PendingCommit] { return o.pendingCommits }, samples))
}

// groupProgressSources are the group metrics other than offset lags.
var groupProgressSources = []source{
	ofGroupTopic(Metric{
		Name: "kafka_group_topic_max_lso_lag_seconds", Type: Gauge, Unit: "seconds, as of the sweep",
		Meaning: "Maximum kafka_group_partition_lso_lag_seconds over the topic's partitions that have readable records or are caught up. Absent if one is unknown or there is none.",
	}, func(t *lag.GroupTopicView, add emit) { seconds(t.LSOLagFor, add) }),

	ofGroupTopic(Metric{
		Name: "kafka_group_topic_max_hwm_lag_seconds", Type: Gauge, Unit: "seconds, as of the sweep",
		Meaning: "Maximum kafka_group_partition_hwm_lag_seconds over the topic's partitions that have readable records or are caught up. Absent if one is unknown or there is none.",
	}, func(t *lag.GroupTopicView, add emit) { seconds(t.HWMLagFor, add) }),

	ofGroup(Metric{
		Name: "kafka_group_max_lso_lag_seconds", Type: Gauge, Unit: "seconds, as of the sweep",
		Meaning: "Maximum kafka_group_partition_lso_lag_seconds over the group's partitions that have readable records or are caught up. Absent if one is unknown or there is none.",
	}, func(g *lag.GroupView, add emit) { seconds(g.LSOLagFor(), add) }),

	ofGroup(Metric{
		Name: "kafka_group_max_hwm_lag_seconds", Type: Gauge, Unit: "seconds, as of the sweep",
		Meaning: "Maximum kafka_group_partition_hwm_lag_seconds over the group's partitions that have readable records or are caught up. Absent if one is unknown or there is none.",
	}, func(g *lag.GroupView, add emit) { seconds(g.HWMLagFor(), add) }),

	ofGroupTopic(Metric{
		Name: "kafka_group_read_uncommitted_evidence", Type: Gauge,
		Meaning: "Always 1. In the last 24 hours the group committed an offset between the last stable offset and the high watermark. It is treated as read_uncommitted on this topic.",
		Sparse:  "in that case",
	}, func(t *lag.GroupTopicView, add emit) {
		if t.ReadUncommitted {
			add(1)
		}
	}),

	ofFullRow(Metric{
		Name: "kafka_group_partition_lso_lag_seconds", Type: Gauge, Unit: "seconds, as of the sweep",
		Meaning: "Age of the oldest unread record below the last stable offset. 0 if the group is caught up, also while it waits for an ordinary transaction. Absent if it is blocked, or if the age cannot be determined precisely enough.",
	}, func(p *lag.GroupPartitionView, add emit) { seconds(p.LSOTimeLag(), add) }),

	ofFullRow(Metric{
		Name: "kafka_group_partition_hwm_lag_seconds", Type: Gauge, Unit: "seconds, as of the sweep",
		Meaning: "Age of the oldest unread record below the high watermark. 0 if the group is at the high watermark. If only a transaction marker is left, it is that marker's age for up to two sweep intervals, and then absent. Also absent if the age cannot be determined precisely enough.",
	}, func(p *lag.GroupPartitionView, add emit) { seconds(p.HWMLagFor, add) }),

	atLevel(perPartition, declareSeq(Metric{
		Name: "kafka_group_partition_readable_lag", Type: Gauge, Unit: "records", Collector: "groups",
		Meaning: "Records that a read_committed consumer can still read: the LSO lag without transaction markers, aborted records and gaps. Counted for groups that do not commit or whose partition is stalled.",
		Sparse:  "if the whole range was fetched; with granularity compact, not for over 100 records while more arrive",
	}, groupPartitionLabels, nil, (*objects).countedRows, func(p *lag.GroupPartitionView, add emit) { known(p.Readable, add) })),

	ofGroupPartition(Metric{
		Name: "kafka_group_partition_blocked_seconds", Type: Gauge, Unit: "seconds, as of the sweep",
		Meaning: "How long this exporter has seen the group blocked by a transaction on this partition.",
		Sparse:  "while the group is blocked, starting at 0",
	}, func(p *lag.GroupPartitionView, add emit) { seconds(p.BlockedFor, add) }),

	ofGroupPartition(Metric{
		Name: "kafka_group_partition_unassigned", Type: Gauge,
		Meaning: "Always 1. The group has members and a committed offset here, but no member is assigned the partition.",
		Sparse:  "in that case",
	}, func(p *lag.GroupPartitionView, add emit) {
		if p.Unassigned {
			add(1)
		}
	}),

	ofPending(Metric{
		Name: "kafka_group_partition_pending_offset_commit_seconds", Type: Gauge, Unit: "seconds, as of the sweep",
		Meaning: "How long this exporter has seen an offset commit in an open transaction. A starting consumer waits for it.",
		Sparse:  "while a commit is pending, starting at 0",
	}, func(p *lag.PendingCommit, add emit) { add(p.For.Seconds()) }),

	ofShare(Metric{
		Name: "kafka_share_group_partition_start_offset", Type: Gauge, Unit: "offsets",
		Meaning: "Share-partition start offset of a share group. All records below it are processed. Absent before the first acknowledgement.",
	}, func(p *lag.ShareView, add emit) { known(p.Start, add) }),

	ofShare(Metric{
		Name: "kafka_share_group_partition_lag", Type: Gauge, Unit: "offsets",
		Meaning: "Lag of a share group as the broker reports it. Acknowledged records above the start offset do not count. Absent before the first acknowledgement.",
	}, func(p *lag.ShareView, add emit) { known(p.Lag, add) }),
}
