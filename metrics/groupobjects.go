package metrics

import (
	"iter"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

func (o *objects) addGroup(g *lag.GroupView) {
	group := o.pair("group", g.Name)
	o.note("group", g.Name)
	o.note("protocol_type", g.ProtocolType)
	o.groups = append(o.groups, labelled[*lag.GroupView]{g, o.labels(group)})
	for i := range g.Topics {
		ascending("topics of a group", g.Topics, i, func(t *lag.GroupTopicView) string { return t.Topic })
		t := &g.Topics[i]
		l := labelled[*lag.GroupTopicView]{t, o.labels(group, o.topic(t.Topic))}
		o.backlogged = append(o.backlogged, labelled[groupOnTopic]{groupOnTopic{g, t}, l.labels})
		if o.rollup.hasGroupTotals(g.Name, t.Topic) {
			o.groupTopics = append(o.groupTopics, l)
		}
		if !o.rollup.replacesGroup(g.Name, t.Topic) {
			o.fullRows = append(o.fullRows, o.rowsOf(l))
		} else if o.groupInTrouble(g, t) {
			o.troubledRows = append(o.troubledRows, o.rowsOf(l))
		}
	}
	for i, p := range g.Pending {
		ascendingPartitions("pending commits", g.Pending, i, func(p *lag.PendingCommit) (string, int32) { return p.Topic, p.Partition })
		if !o.rollup.replacesGroup(g.Name, p.Topic) || o.commitInTrouble(g.Name, p) {
			o.pending = append(o.pending, labelled[*lag.PendingCommit]{&g.Pending[i], o.labels(group, o.partition(p.Partition), o.pair("topic", p.Topic))})
		}
	}
	for i, p := range g.Shares {
		ascendingPartitions("share partitions", g.Shares, i, func(p *lag.ShareView) (string, int32) { return p.Topic, p.Partition })
		o.shares = append(o.shares, labelled[*lag.ShareView]{&g.Shares[i], o.labels(group, o.partition(p.Partition), o.pair("topic", p.Topic))})
	}
}

// A rowRun is some partitions of a group's topic, with the labels of that topic.
type rowRun = labelled[[]lag.GroupPartitionView]

// rowsOf returns all partitions of a group's topic.
func (o *objects) rowsOf(t labelled[*lag.GroupTopicView]) rowRun {
	rows := t.object.Partitions
	for i := range rows {
		ascending("partitions of a group", rows, i, func(p *lag.GroupPartitionView) int32 { return p.Partition })
		o.partition(rows[i].Partition) // so that concurrent scrapes only read the labels
	}
	return rowRun{rows, t.labels}
}

// partitionsOf yields the partitions of runs. They are the most numerous objects, so they
// share one list of labels, which is valid until the next of them.
func (o *objects) partitionsOf(runs []rowRun) iter.Seq[labelled[*lag.GroupPartitionView]] {
	return func(yield func(labelled[*lag.GroupPartitionView]) bool) {
		var labels []*label
		for _, run := range runs {
			at := slices.IndexFunc(run.labels, func(l *label) bool { return l.name > "partition" }) // "topic" at the latest
			labels = slices.Insert(append(labels[:0], run.labels...), at, nil)
			for i := range run.object {
				p := &run.object[i]
				labels[at] = o.partition(p.Partition)
				if !yield(labelled[*lag.GroupPartitionView]{p, labels}) {
					return
				}
			}
		}
	}
}
