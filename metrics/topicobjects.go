package metrics

import (
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// topicObjects are the topics and partitions that have series.
type topicObjects struct {
	topicsWithTotals []labelled[*lag.TopicView]
	// partitions have every series. In the compact profile, only those in trouble do.
	partitions []labelled[*lag.PartitionView]
	// withBlocker are those of partitions that a transaction holds.
	withBlocker []labelled[*lag.PartitionView]
	// withNamedBlocker and withUsualDuration each have one series. In the compact profile they can
	// hold partitions that have no other.
	withNamedBlocker  []labelled[*lag.PartitionView]
	withUsualDuration []labelled[*lag.PartitionView]
	// kafkaExporterPartitions are all partitions, if kafka_exporter's metrics are on.
	kafkaExporterPartitions []labelled[*lag.PartitionView]
	// partitionCount includes the partitions that have no series.
	partitionCount int
}

// addTopics lists the topics of this shard, and their partitions.
func (o *objects) addTopics(topics []lag.TopicView) {
	for i := range topics {
		ascending("topics", topics, i, func(t *lag.TopicView) string { return t.Name })
		if o.shard.Owns(topics[i].Name) {
			o.addTopic(&topics[i])
		}
	}
}

func (o *objects) addTopic(t *lag.TopicView) {
	o.countIfAltered("topic", t.Name)
	if o.rollup.hasTopicTotals(t.Name) {
		o.topicsWithTotals = append(o.topicsWithTotals, labelled[*lag.TopicView]{t, o.labels(o.topic(t.Name))})
	}
	o.partitionCount += len(t.Partitions)
	for i := range t.Partitions {
		ascending("partitions", t.Partitions, i, func(p *lag.PartitionView) int32 { return p.Number })
		p := &t.Partitions[i]
		if o.showsPartition(t.Name, p) {
			o.addPartition(t.Name, p)
		} else if usual, _ := p.UsualTransaction.Get(); usual > condition.Brief && !o.rollup.scoped {
			// A long usual duration explains a held LSO, so the compact profile keeps it. A brief one does not.
			o.withUsualDuration = append(o.withUsualDuration, o.withLabels(t.Name, p))
		}
	}
	if o.rollup.wholeTopics[t.Name] {
		o.nameDeniedLookup(t)
	}
}

func (o *objects) addPartition(topic string, p *lag.PartitionView) {
	l := o.withLabels(topic, p)
	o.partitions = append(o.partitions, l)
	if p.Blocker != nil && o.namesBlocker(topic, p) {
		o.withNamedBlocker = append(o.withNamedBlocker, l)
	}
	if p.UsualTransaction.IsKnown() {
		o.withUsualDuration = append(o.withUsualDuration, l)
	}
}

func (o *objects) withLabels(topic string, p *lag.PartitionView) labelled[*lag.PartitionView] {
	return labelled[*lag.PartitionView]{p, o.labels(o.partition(p.Number), o.topic(topic))}
}
