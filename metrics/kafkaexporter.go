package metrics

import (
	"iter"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// compatible marks a metric with the name and labels of kafka_exporter
// (github.com/danielqsj/kafka_exporter), so that its dashboards and rules keep working.
// Lags are against the HWM. An unknown value has no sample, where kafka_exporter has
// −1.
func compatible(s source) source {
	s.kafkaExporter = true
	return s
}

// onlyCompatible ends the help text of these metrics.
const onlyCompatible = " Only with compatibility.kafka_exporter."

// asConsumerGroup renames the label group to consumergroup.
func asConsumerGroup[T any](objects []labelled[T]) []labelled[T] {
	renamed := make([]labelled[T], len(objects))
	for i, l := range objects {
		labels := slices.Clone(l.labels)
		for j, pair := range labels {
			if pair.name == "group" {
				labels[j] = newLabel("consumergroup", pair.value)
			}
		}
		sortPairs(labels)
		renamed[i] = labelled[T]{l.object, labels}
	}
	return renamed
}

// lagWithLost returns kafka_exporter's lag: HWM minus committed offset. It includes
// offsets below the log start offset.
func lagWithLost(p *lag.GroupPartitionView) lag.OptionalInt[lag.Count] {
	behind, ok := p.HWMLag.Get()
	lost, known := p.Lost.Get()
	if !ok || !known {
		return lag.OptionalInt[lag.Count]{}
	}
	return lag.KnownInt(behind + lost)
}

// sum adds a value over a topic's partitions. It is unknown if any part is.
func sum[T ~int64](t *lag.GroupTopicView, of func(*lag.GroupPartitionView) lag.OptionalInt[T]) lag.OptionalInt[T] {
	var total T
	for i := range t.Partitions {
		v, ok := of(&t.Partitions[i]).Get()
		if !ok {
			return lag.OptionalInt[T]{}
		}
		total += v
	}
	return lag.KnownInt(total)
}

// oneIf is 1 for true and 0 for false.
func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// kafkaExporterSources are the metrics of kafka_exporter.
var kafkaExporterSources = []source{
	compatible(declare(Metric{
		Name: "kafka_brokers", Type: Gauge, Unit: "brokers",
		Meaning: "Number of live brokers." + onlyCompatible,
	}, nil, nil, func(o *objects) []labelled[*lag.Cluster] { return o.clusters },
		func(c *lag.Cluster, add emit) { add(float64(len(c.Brokers))) })),

	compatible(declare(Metric{
		Name: "kafka_topic_partitions", Type: Gauge, Unit: "partitions",
		Meaning: "Partitions of the topic." + onlyCompatible,
	}, []string{"topic"}, nil, func(o *objects) []labelled[*lag.TopicView] { return o.topicsWithTotals },
		func(t *lag.TopicView, add emit) {
			if !t.Unreadable {
				add(float64(len(t.Partitions)))
			}
		})),

	compatible(ofEveryPartition(Metric{
		Name: "kafka_topic_partition_current_offset", Type: Gauge, Unit: "offsets", Collector: "offsets",
		Meaning: "High watermark of the partition." + onlyCompatible,
	}, func(p *lag.PartitionView, add emit) { known(p.HighWatermark, add) })),

	compatible(ofEveryPartition(Metric{
		Name: "kafka_topic_partition_oldest_offset", Type: Gauge, Unit: "offsets", Collector: "offsets",
		Meaning: "First offset that is still in the log." + onlyCompatible,
	}, func(p *lag.PartitionView, add emit) { known(p.CurrentLogStart(), add) })),

	compatible(ofEveryPartition(Metric{
		Name: "kafka_topic_partition_leader", Type: Gauge, Unit: "broker ID", Collector: "replicas",
		Meaning: "Broker that leads the partition. No sample while it has no leader." + onlyCompatible,
	}, func(p *lag.PartitionView, add emit) {
		if p.Leader != lag.NoBroker {
			add(float64(p.Leader))
		}
	})),

	compatible(ofEveryPartition(Metric{
		Name: "kafka_topic_partition_leader_is_preferred", Type: Gauge, Collector: "replicas",
		Meaning: "1 while the first of the assigned replicas leads the partition, else 0." + onlyCompatible,
	}, func(p *lag.PartitionView, add emit) {
		add(oneIf(p.Leader != lag.NoBroker && p.Leader == p.Preferred))
	})),

	compatible(ofEveryPartition(Metric{
		Name: "kafka_topic_partition_replicas", Type: Gauge, Unit: "replicas", Collector: "replicas",
		Meaning: "Number of assigned replicas." + onlyCompatible,
	}, func(p *lag.PartitionView, add emit) { add(float64(p.Replicas)) })),

	compatible(ofEveryPartition(Metric{
		Name: "kafka_topic_partition_in_sync_replica", Type: Gauge, Unit: "replicas", Collector: "replicas",
		Meaning: "Number of in-sync replicas." + onlyCompatible,
	}, func(p *lag.PartitionView, add emit) { add(float64(p.InSync)) })),

	compatible(ofEveryPartition(Metric{
		Name: "kafka_topic_partition_under_replicated_partition", Type: Gauge, Collector: "replicas",
		Meaning: "1 while fewer replicas are in sync than are assigned, else 0." + onlyCompatible,
	}, func(p *lag.PartitionView, add emit) { add(oneIf(p.InSync < p.Replicas)) })),

	compatible(ofConsumerGroupPartition(Metric{
		Name: "kafka_consumergroup_current_offset", Type: Gauge, Unit: "offsets",
		Meaning: "Offset that the group has committed. Absent without a committed offset." + onlyCompatible,
	}, func(p *lag.GroupPartitionView, add emit) { known(p.Committed, add) })),

	compatible(ofConsumerGroupPartition(Metric{
		Name: "kafka_consumergroup_lag", Type: Gauge, Unit: "offsets",
		Meaning: "High watermark minus committed offset, including offsets deleted before the group read them. Never negative. Absent without a committed offset." + onlyCompatible,
	}, func(p *lag.GroupPartitionView, add emit) { known(lagWithLost(p), add) })),

	compatible(ofConsumerGroupTopic(Metric{
		Name: "kafka_consumergroup_current_offset_sum", Type: Gauge, Unit: "offsets",
		Meaning: "Sum of kafka_consumergroup_current_offset over the topic's partitions with a committed offset. Absent if one is unknown." + onlyCompatible,
	}, func(t *lag.GroupTopicView, add emit) {
		known(sum(t, func(p *lag.GroupPartitionView) lag.OptionalInt[lag.Offset] { return p.Committed }), add)
	})),

	compatible(ofConsumerGroupTopic(Metric{
		Name: "kafka_consumergroup_lag_sum", Type: Gauge, Unit: "offsets",
		Meaning: "Sum of kafka_consumergroup_lag over the topic's partitions with a committed offset. Absent if one is unknown." + onlyCompatible,
	}, func(t *lag.GroupTopicView, add emit) { known(sum(t, lagWithLost), add) })),

	compatible(declare(Metric{
		Name: "kafka_consumergroup_members", Type: Gauge, Unit: "members", Collector: "groups",
		Meaning: "Members of the group." + onlyCompatible,
	}, []string{"consumergroup"}, nil, func(o *objects) []labelled[*lag.GroupView] { return asConsumerGroup(o.groups) },
		func(g *lag.GroupView, add emit) { known(g.Members, add) })),
}

// addKafkaExporterObjects lists all partitions, also in the compact profile. kafka_exporter's dashboards and
// rules sum them, so a subset would give wrong results.
func (o *objects) addKafkaExporterObjects(view *lag.View) {
	if !o.rollup.compact {
		o.kafkaExporterPartitions, o.kafkaExporterRows = o.partitions, o.fullRows
		return
	}
	for _, t := range view.Topics {
		if !o.shard.Owns(t.Name) {
			continue
		}
		for i := range t.Partitions {
			o.kafkaExporterPartitions = append(o.kafkaExporterPartitions, o.withLabels(t.Name, &t.Partitions[i]))
		}
	}
	o.kafkaExporterRows = slices.Clone(o.fullRows)
	for _, t := range o.groupTopicsWithTotals {
		o.kafkaExporterRows = append(o.kafkaExporterRows, o.rowsOf(t))
	}
}

func ofEveryPartition(m Metric, samples func(*lag.PartitionView, emit)) source {
	return declare(m, partitionLabels, nil, func(o *objects) []labelled[*lag.PartitionView] { return o.kafkaExporterPartitions }, samples)
}

func ofConsumerGroupPartition(m Metric, samples func(*lag.GroupPartitionView, emit)) source {
	m.Collector = "groups"
	return atLevel(perPartition, declareSeq(m, []string{"consumergroup", "topic", "partition"}, nil,
		func(o *objects) iter.Seq[labelled[*lag.GroupPartitionView]] {
			return o.partitionsOf(asConsumerGroup(o.kafkaExporterRows))
		}, samples))
}

func ofConsumerGroupTopic(m Metric, samples func(*lag.GroupTopicView, emit)) source {
	m.Collector = "groups"
	return atLevel(perTopic, declare(m, []string{"consumergroup", "topic"}, nil,
		func(o *objects) []labelled[*lag.GroupTopicView] { return asConsumerGroup(o.groupTopicsWithTotals) }, samples))
}
