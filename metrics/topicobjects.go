package metrics

import (
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

func (o *objects) addTopic(t *lag.TopicView) {
	o.note("topic", t.Name)
	if o.rollup.hasTopicTotals(t.Name) {
		o.topics = append(o.topics, labelled[*lag.TopicView]{t, o.labels(o.topic(t.Name))})
	}
	o.partitionCount += len(t.Partitions)
	for i := range t.Partitions {
		ascending("partitions", t.Partitions, i, func(p *lag.PartitionView) int32 { return p.Number })
		p := &t.Partitions[i]
		if o.showsPartition(t.Name, p) {
			o.addPartition(t.Name, p)
		} else if usual, _ := p.UsualTransaction.Get(); usual > condition.Brief && !o.rollup.scoped {
			// A long usual duration explains a held LSO, so the compact profile keeps it. A brief one does not.
			o.cadenced = append(o.cadenced, o.withLabels(t.Name, p))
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
		o.named = append(o.named, l)
	}
	if p.UsualTransaction.IsKnown() {
		o.cadenced = append(o.cadenced, l)
	}
}

func (o *objects) withLabels(topic string, p *lag.PartitionView) labelled[*lag.PartitionView] {
	return labelled[*lag.PartitionView]{p, o.labels(o.partition(p.Number), o.topic(topic))}
}
