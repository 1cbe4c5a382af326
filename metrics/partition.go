package metrics

import (
	"github.com/lso-exporter/lso-exporter/lag"
)

var partitionLabels = []string{"topic", "partition"}

// ofPartition declares a metric of each partition.
func ofPartition(m Metric, samples func(*lag.PartitionView, emit), extra ...string) source {
	return declare(m, partitionLabels, extra, func(o *objects) []labelled[*lag.PartitionView] { return o.partitions }, samples)
}

// known emits a value that may be unknown.
func known[T lag.Int](value lag.OptionalInt[T], add emit) {
	if v, ok := value.Get(); ok {
		add(float64(v))
	}
}

// nonZero emits an amount that may be unknown, unless it is zero.
func nonZero[T ~int64](value lag.OptionalInt[T], add emit) {
	if v, ok := value.Get(); ok && v != 0 {
		add(float64(v))
	}
}

// partitionSources are the metrics of partitions.
var partitionSources = []source{
	ofPartition(Metric{
		Name: "kafka_partition_log_start_offset", Type: Gauge, Unit: "offsets", Collector: "offsets",
		Meaning: "First offset that is still in the log.",
	}, func(p *lag.PartitionView, add emit) { known(p.CurrentLogStart(), add) }),

	ofPartition(Metric{
		Name: "kafka_partition_last_stable_offset", Type: Gauge, Unit: "offsets", Collector: "offsets",
		Meaning: "Last stable offset (LSO): read_committed consumers can read below it.",
	}, func(p *lag.PartitionView, add emit) { known(p.LastStable, add) }),

	ofPartition(Metric{
		Name: "kafka_partition_high_watermark", Type: Gauge, Unit: "offsets", Collector: "offsets",
		Meaning: "High watermark (HWM): read_uncommitted consumers can read below it.",
	}, func(p *lag.PartitionView, add emit) { known(p.HighWatermark, add) }),

	ofPartition(Metric{
		Name: "kafka_partition_log_end_offset", Type: Gauge, Unit: "offsets", Collector: "offsets",
		Meaning: "Log end offset (LEO): the leader's log ends here, replicated or not.",
	}, func(p *lag.PartitionView, add emit) { known(p.LogEnd, add) }),

	ofPartition(Metric{
		Name: "kafka_partition_unstable_offsets", Type: Gauge, Unit: "offsets", Collector: "offsets",
		Meaning: "High watermark minus last stable offset: written and replicated, unreadable under read_committed until a transaction ends.",
	}, func(p *lag.PartitionView, add emit) { known(p.Unstable(), add) }),

	ofPartition(Metric{
		Name: "kafka_partition_unreplicated_offsets", Type: Gauge, Unit: "offsets", Collector: "offsets",
		Meaning: "Log end offset minus high watermark: written, not yet replicated.",
		Sparse:  "while it is not zero",
	}, func(p *lag.PartitionView, add emit) { nonZero(p.Unreplicated(), add) }),

	ofPartition(Metric{
		Name: "kafka_partition_lso_below_hwm_seconds_total", Type: Counter, Unit: "seconds", Collector: "offsets",
		Meaning: "Total time with the last stable offset below the high watermark. It also grows on healthy transactional topics. Divide its rate by that of kafka_partition_observed_seconds_total for the share of time.",
	}, func(p *lag.PartitionView, add emit) {
		if p.LastStable.IsKnown() {
			add(p.BelowFor.Seconds())
		}
	}),

	ofPartition(Metric{
		Name: "kafka_partition_observed_seconds_total", Type: Counter, Unit: "seconds", Collector: "offsets",
		Meaning: "Total time for which the partition was observed.",
	}, func(p *lag.PartitionView, add emit) {
		if p.LastStable.IsKnown() {
			add(p.ObservedFor.Seconds())
		}
	}),

	ofPartition(Metric{
		Name: "kafka_partition_lso_stalled_seconds", Type: Gauge, Unit: "seconds, as of the sweep", Collector: "offsets",
		Meaning: "How long the last stable offset has been unchanged and below the high watermark, as observed by this exporter. 0 if it is not stalled.",
	}, func(p *lag.PartitionView, add emit) {
		if p.LastStable.IsKnown() {
			add(p.StalledFor.Seconds())
		}
	}),

	ofPartition(Metric{
		Name: "kafka_partition_offset_regressions_total", Type: Counter, Unit: "regressions", Collector: "offsets",
		Meaning: "Total times that an offset decreased, through truncation, an unclean leader election or data loss. Re-creating the topic does not count.",
		Sparse:  "once it is not zero",
	}, func(p *lag.PartitionView, add emit) {
		r := p.Regressions
		for _, each := range []struct {
			offset string
			count  uint64
		}{
			{"log_start_offset", r.LogStart},
			{"last_stable_offset", r.LastStable},
			{"high_watermark", r.HighWatermark},
			{"log_end_offset", r.LogEnd},
		} {
			if each.count > 0 {
				add(float64(each.count), each.offset)
			}
		}
	}, "offset"),

	ofPartition(Metric{
		Name: "kafka_partition_leader", Type: Gauge, Unit: "broker ID", Collector: "replicas",
		Meaning: "Broker that leads the partition. No sample while it has no leader.",
	}, func(p *lag.PartitionView, add emit) {
		if p.Leader != lag.NoBroker {
			add(float64(p.Leader))
		}
	}),

	ofPartition(Metric{
		Name: "kafka_partition_replicas", Type: Gauge, Unit: "replicas", Collector: "replicas",
		Meaning: "Number of assigned replicas.",
	}, func(p *lag.PartitionView, add emit) { add(float64(p.Replicas)) }),

	ofPartition(Metric{
		Name: "kafka_partition_in_sync_replicas", Type: Gauge, Unit: "replicas", Collector: "replicas",
		Meaning: "Number of in-sync replicas.",
	}, func(p *lag.PartitionView, add emit) { add(float64(p.InSync)) }),
}
