package metrics

import (
	"iter"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// groupStateSources are the metrics of the group classifier. Where a sidecar has no
// series about a whole group or topic, it has per-partition forms of them.
var groupStateSources = []source{
	atLevel(perTopic, declare(Metric{
		Name: "kafka_group_topic_state", Type: Gauge, Collector: "groups",
		Meaning: "Always 1. State of the group on the topic: the first of its partitions' states in the order ahead, lost, blocked, stopped, undetermined, consuming, caught_up, inactive. No sample while a partition is unknown and no other shows a problem.",
	}, groupTopicLabels, []string{"state"},
		func(o *objects) []labelled[*lag.GroupTopicView] {
			return slices.Concat(o.groupTopicsWithTotals, o.topicsWithOnlyAState)
		},
		func(t *lag.GroupTopicView, add emit) {
			if t.State != lag.StateUnknown {
				add(1, t.State.String())
			}
		})),

	atLevel(perPartition, declareSeq(Metric{
		Name: "kafka_group_partition_state", Type: Gauge, Collector: "groups",
		Meaning: "Always 1. State of the group on the partition, with the values of kafka_group_topic_state.",
		Sparse:  "for the state stopped, for an inactive backlog on a blocked topic, or in a sidecar that has no total for the topic",
	}, groupPartitionLabels, []string{"state"},
		func(o *objects) iter.Seq[labelled[*lag.GroupPartitionView]] { return o.partitionsOf(o.rowsWithState) },
		func(p *lag.GroupPartitionView, add emit) { add(1, p.State.String()) })),

	ofGroup(Metric{
		Name: "kafka_group_commit_interval_seconds", Type: Gauge, Unit: "seconds",
		Meaning: "Usual wait of a record for the group's commit, on its slowest topic: learned, or declared. A learned value is not below the sweep interval.",
		Sparse:  "once a whole commit cycle was observed, or if it is configured",
	}, func(g *lag.GroupView, add emit) { seconds(g.CommitInterval, add) }),

	ofGroupPartition(Metric{
		Name: "kafka_group_partition_lost_empty_offsets", Type: Gauge, Unit: "offsets",
		Meaning: "The value of kafka_group_partition_lost_offsets, if the exporter saw that these offsets held only transaction markers and aborted records, or if a group with which this group takes turns has read them.",
		Sparse:  "in that case",
	}, func(p *lag.GroupPartitionView, add emit) {
		if p.LostNoRecords {
			nonZero(p.Lost, add)
		}
	}),
}

// atLevel sets the granularity that a source needs.
func atLevel(l level, s source) source {
	s.level = l
	return s
}

// addGroupStates lists the objects of groupStateSources.
func (o *objects) addGroupStates() {
	for _, group := range o.groups {
		g := group.object
		for i := range g.Topics {
			o.addPartitionStates(g, &g.Topics[i], g.Topics[i].Partitions)
			o.addPartitionStates(g, &g.Topics[i], g.Topics[i].Uncommitted)
		}
		for i := range g.ShareTopics {
			t := &g.ShareTopics[i]
			labels := o.labels(o.pair("group", g.Name), o.topic(t.Topic))
			o.withBacklog = append(o.withBacklog, labelled[groupOnTopic]{groupOnTopic{g, t}, labels})
			o.addTopicState(g, t)
			o.addPartitionStates(g, t, t.Partitions)
		}
		for i := range g.UncommittedTopics {
			t := &g.UncommittedTopics[i]
			o.addTopicState(g, t)
			o.addPartitionStates(g, t, t.Uncommitted)
		}
	}
}

func (o *objects) addTopicState(g *lag.GroupView, t *lag.GroupTopicView) {
	if o.rollup.hasGroupTotals(g.Name, t.Topic) {
		o.topicsWithOnlyAState = append(o.topicsWithOnlyAState, labelled[*lag.GroupTopicView]{t, o.labels(o.pair("group", g.Name), o.topic(t.Topic))})
	}
}

func (o *objects) addPartitionStates(g *lag.GroupView, t *lag.GroupTopicView, rows []lag.GroupPartitionView) {
	if o.rollup.replacesGroup(g.Name, t.Topic) && mayAwaitCheckpoint(g, t) {
		return
	}
	hasTotal := o.rollup.hasGroupTotals(g.Name, t.Topic)
	if hasTotal && (t.State == lag.StateConsuming || t.State == lag.StateCaughtUp) {
		return // no partition has a worse state
	}
	var group, topic *label
	end := -1 // of the last run
	for i := range rows {
		row := &rows[i]
		hidden := row.State == lag.StateInactive && row.HasUnread && t.State == lag.StateBlocked
		if row.State == lag.StateUnknown || hasTotal && !hidden && row.State != lag.StateStopped {
			continue
		}
		if group == nil {
			group, topic = o.pair("group", g.Name), o.topic(t.Topic)
		}
		if i != end {
			o.rowsWithState = append(o.rowsWithState, rowRun{rows[i:i], o.labels(group, topic)})
		}
		run := &o.rowsWithState[len(o.rowsWithState)-1]
		run.object, end = run.object[:len(run.object)+1], i+1
		o.partition(row.Partition) // so that concurrent scrapes only read the labels
	}
}
