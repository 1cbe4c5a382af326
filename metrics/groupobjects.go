package metrics

import (
	"iter"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// groupObjects are the groups, their topics and their rows that have series. A row is one partition
// of one group.
type groupObjects struct {
	groups  []labelled[*lag.GroupView]
	members []labelled[*memberTotal]

	groupTopicsWithTotals []labelled[*lag.GroupTopicView]
	// topicsWithOnlyAState have no committed offsets, and so no lag.
	topicsWithOnlyAState []labelled[*lag.GroupTopicView]
	// withBacklog are the topics with committed offsets, and those of share groups.
	withBacklog []labelled[groupOnTopic]

	// fullRows have every series. rowsInTrouble are those that the compact profile shows beside a
	// total. No row is in both.
	fullRows, rowsInTrouble []rowRun
	rowsWithState           []rowRun
	// kafkaExporterRows are all rows, if kafka_exporter's metrics are on.
	kafkaExporterRows []rowRun

	pendingCommits []labelled[*lag.PendingCommit]
	shares         []labelled[*lag.ShareView]
}

// A rowRun is some partitions of a group's topic, with the labels of that topic.
type rowRun = labelled[[]lag.GroupPartitionView]

// addGroups lists the groups with their topics and rows.
func (o *objects) addGroups(groups []lag.GroupView, withMembers bool) {
	for i := range groups {
		ascending("groups", groups, i, func(g *lag.GroupView) string { return g.Name })
		o.addGroup(&groups[i])
		if withMembers {
			o.addMembers(&groups[i])
		}
	}
}

func (o *objects) addGroup(g *lag.GroupView) {
	group := o.pair("group", g.Name)
	o.countIfAltered("group", g.Name)
	o.countIfAltered("protocol_type", g.ProtocolType)
	o.groups = append(o.groups, labelled[*lag.GroupView]{g, o.labels(group)})
	for i := range g.Topics {
		ascending("topics of a group", g.Topics, i, func(t *lag.GroupTopicView) string { return t.Topic })
		t := &g.Topics[i]
		l := labelled[*lag.GroupTopicView]{t, o.labels(group, o.topic(t.Topic))}
		o.withBacklog = append(o.withBacklog, labelled[groupOnTopic]{groupOnTopic{g, t}, l.labels})
		if o.rollup.hasGroupTotals(g.Name, t.Topic) {
			o.groupTopicsWithTotals = append(o.groupTopicsWithTotals, l)
		}
		if !o.rollup.replacesGroup(g.Name, t.Topic) {
			o.fullRows = append(o.fullRows, o.rowsOf(l))
		} else if o.groupInTrouble(g, t) {
			o.rowsInTrouble = append(o.rowsInTrouble, o.rowsOf(l))
		}
	}
	for i, p := range g.Pending {
		ascendingPartitions("pending commits", g.Pending, i, func(p *lag.PendingCommit) (string, int32) { return p.Topic, p.Partition })
		if !o.rollup.replacesGroup(g.Name, p.Topic) || o.commitInTrouble(g.Name, p) {
			o.pendingCommits = append(o.pendingCommits, labelled[*lag.PendingCommit]{&g.Pending[i], o.labels(group, o.partition(p.Partition), o.pair("topic", p.Topic))})
		}
	}
	for i, p := range g.Shares {
		ascendingPartitions("share partitions", g.Shares, i, func(p *lag.ShareView) (string, int32) { return p.Topic, p.Partition })
		o.shares = append(o.shares, labelled[*lag.ShareView]{&g.Shares[i], o.labels(group, o.partition(p.Partition), o.pair("topic", p.Topic))})
	}
}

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
