package metrics

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// ofTopicTotal declares a total over a topic's partitions. It has no sample if one
// partition is unknown.
func ofTopicTotal(name, unit, meaning string, fold func(total float64, p *lag.PartitionView) float64) source {
	m := Metric{Name: name, Type: Gauge, Unit: unit, Meaning: meaning, Collector: "offsets"}
	return declare(m, []string{"topic"}, nil, func(o *objects) []labelled[*lag.TopicView] { return o.topicsWithTotals },
		func(t *lag.TopicView, add emit) {
			total := 0.0
			for i := range t.Partitions {
				if !t.Partitions[i].LastStable.IsKnown() {
					return
				}
				total = fold(total, &t.Partitions[i])
			}
			if !t.Unreadable {
				add(total)
			}
		})
}

// ofTopicTime declares a counter of seconds over a topic's partitions. It has a sample while any
// partition is known.
func ofTopicTime(name, meaning string, total func(*lag.TopicView) float64) source {
	m := Metric{Name: name, Type: Counter, Unit: "seconds", Meaning: meaning, Collector: "offsets"}
	return declare(m, []string{"topic"}, nil, func(o *objects) []labelled[*lag.TopicView] { return o.topicsWithTotals },
		func(t *lag.TopicView, add emit) {
			if slices.ContainsFunc(t.Partitions, func(p lag.PartitionView) bool { return p.LastStable.IsKnown() }) {
				add(total(t))
			}
		})
}

// onlyCompact limits a metric to the compact profile.
func onlyCompact(s source) source {
	s.Sparse = "with granularity compact"
	return atLevel(compactTotal, s)
}

// compactSources are the totals that replace the series of healthy partitions. The sums of offsets and
// times exist without the compact profile too, so that one query gives a rate at either granularity.
var compactSources = []source{
	ofTopicTotal("kafka_topic_high_watermark_offsets", "offsets", "Sum of the high watermarks of the topic's partitions. Its rate is the produce rate.",
		func(total float64, p *lag.PartitionView) float64 {
			hwm, _ := p.HighWatermark.Get()
			return total + float64(hwm)
		}),
	onlyCompact(ofTopicTotal("kafka_topic_unstable_offsets", "offsets", "Sum of kafka_partition_unstable_offsets over the topic's partitions.",
		func(total float64, p *lag.PartitionView) float64 {
			unstable, _ := p.Unstable().Get()
			return total + float64(unstable)
		})),
	onlyCompact(ofTopicTotal("kafka_topic_max_lso_stalled_seconds", "seconds", "Maximum of kafka_partition_lso_stalled_seconds over the topic's partitions.",
		func(longest float64, p *lag.PartitionView) float64 { return max(longest, p.StalledFor.Seconds()) })),
	ofTopicTime("kafka_topic_lso_below_hwm_seconds_total",
		"Sum of kafka_partition_lso_below_hwm_seconds_total over the topic's partitions. Divide its rate by that of kafka_topic_observed_seconds_total for their mean share of time.",
		func(t *lag.TopicView) float64 { return t.BelowSeconds }),
	ofTopicTime("kafka_topic_observed_seconds_total",
		"Sum of kafka_partition_observed_seconds_total over the topic's partitions. It does not fall when a partition cannot be read.",
		func(t *lag.TopicView) float64 { return t.ObservedSeconds }),
	ofGroupTopic(Metric{
		Name: "kafka_group_topic_committed_offsets", Type: Gauge, Unit: "offsets",
		Meaning: "Sum of the group's committed offsets on the topic. Its rate is the consume rate.",
	}, func(t *lag.GroupTopicView, add emit) {
		known(sum(t, func(p *lag.GroupPartitionView) lag.OptionalInt[lag.Offset] { return p.Committed }), add)
	}),
}

// detailedRows yields the partitions of groups whose offsets are shown.
func (o *objects) detailedRows() iter.Seq[labelled[*lag.GroupPartitionView]] {
	if len(o.rowsInTrouble) == 0 { // the default granularity has too many rows to copy for each metric
		return o.partitionsOf(o.fullRows)
	}
	return o.partitionsOf(slices.Concat(o.fullRows, o.rowsInTrouble))
}

// countedRows yields the partitions whose readable lag is shown. The compact profile omits a
// count that lasts for one sweep, because Prometheus keeps its series in memory for hours.
func (o *objects) countedRows() iter.Seq[labelled[*lag.GroupPartitionView]] {
	return func(yield func(labelled[*lag.GroupPartitionView]) bool) {
		for p := range o.partitionsOf(o.fullRows) {
			if !yield(p) {
				return
			}
		}
		for p := range o.partitionsOf(o.rowsInTrouble) {
			if !p.object.ReadableExpires && !yield(p) {
				return
			}
		}
	}
}

// inTrouble reports whether a subject has a condition of some kinds that needs attention.
func (o *objects) inTrouble(subject condition.Subject, kinds ...*condition.Kind) bool {
	return slices.ContainsFunc(kinds, func(k *condition.Kind) bool {
		c := o.Conditions.Find(k, subject)
		return c != nil && c.Concern == condition.Trouble
	})
}

// transactionInTrouble reports whether a partition's transaction needs attention. The other
// kinds of a partition come with one of these two.
//
// A transaction that takes longer than usual is in trouble after 90 seconds. That becomes 5 minutes
// if its application is not known yet, or has had equally long ones.
func (o *objects) transactionInTrouble(topic string, p *lag.PartitionView) bool {
	return (p.StalledFor > 0 || p.Blocker != nil) && o.inTrouble(condition.OfPartition(topic, p.Number), condition.Stalled, condition.Completing)
}

// replicasInTrouble reports whether a partition lacks replicas or has lost offsets. A sidecar ignores
// a missing follower, or every restart of a broker would add its partitions to every pod.
func (o *objects) replicasInTrouble(p *lag.PartitionView) bool {
	underReplicated := p.InSync < p.Replicas && !o.rollup.scoped
	return p.Leader == lag.NoBroker || underReplicated || p.Regressions != lag.Regressions{}
}

// showsPartition reports whether a partition has series of its own.
func (o *objects) showsPartition(topic string, p *lag.PartitionView) bool {
	return !o.rollup.replacesPartition(topic, p.Number) || o.transactionInTrouble(topic, p) || o.replicasInTrouble(p)
}

// commitInTrouble reports whether the compact profile shows a pending offset commit.
func (o *objects) commitInTrouble(group string, p lag.PendingCommit) bool {
	subject := condition.OfPartition(p.Topic, p.Partition)
	subject.Group = group
	return o.inTrouble(subject, condition.PendingCommit)
}

// limitCompact bounds the detail of the compact profile. Partitions without a leader and the
// longest stalls come first. A group's topic is shown with all its partitions or none.
func (o *objects) limitCompact() {
	urgency := func(l labelled[*lag.PartitionView]) time.Duration {
		if l.object.Leader == lag.NoBroker {
			return math.MaxInt64
		}
		return l.object.OpenFor() / time.Minute // the same for the partitions of one transaction
	}
	o.countCut("kafka_partition_leader", len(o.partitions)-maxCompactPartitions)
	o.partitions = keepFirst(o.partitions, maxCompactPartitions, func(a, b labelled[*lag.PartitionView]) int { return cmp.Compare(urgency(b), urgency(a)) })

	o.rowsInTrouble = o.limitRows("kafka_group_partition_lso_lag", o.rowsInTrouble)
	o.rowsWithState = o.limitRows("kafka_group_partition_state", o.rowsWithState)
	o.countCut("kafka_group_partition_pending_offset_commit_seconds", len(o.pendingCommits)-maxCompactRows)
	o.pendingCommits = keepFirst(o.pendingCommits, maxCompactRows, func(a, b labelled[*lag.PendingCommit]) int { return cmp.Compare(b.object.For, a.object.For) })
}

// limitRows keeps the first runs that fit, and counts the others for a metric.
func (o *objects) limitRows(metric string, runs []rowRun) []rowRun {
	left := maxCompactRows
	return slices.DeleteFunc(runs, func(run rowRun) bool {
		if len(run.object) > left {
			o.countCut(metric, len(run.object))
			return true
		}
		left -= len(run.object)
		return false
	})
}

// earliestStopPage is the wait from which a stopped group can page with default settings.
const earliestStopPage = 6 * time.Minute

// mayAwaitCheckpoint reports whether a stopped group may be a job such as Flink's, whose checkpoint
// interval is not known yet. All such jobs look stopped after a start of the exporter.
func mayAwaitCheckpoint(g *lag.GroupView, t *lag.GroupTopicView) bool {
	return g.Empty() && g.ProtocolType == "" && t.Expectation.Provisional &&
		!slices.ContainsFunc(t.Partitions, func(p lag.GroupPartitionView) bool { return p.WaitingFor >= earliestStopPage })
}

// groupInTrouble reports whether the compact profile shows a group's partitions of a
// topic. It shows all or none, so that sums are right. It also shows them if they tell why a lag
// is harmless.
func (o *objects) groupInTrouble(g *lag.GroupView, t *lag.GroupTopicView) bool {
	switch t.State {
	case lag.StateAhead, lag.StateLost:
		return true
	case lag.StateStopped:
		if !mayAwaitCheckpoint(g, t) {
			return true
		}
	case lag.StateBlocked:
		stopped := slices.ContainsFunc(t.Partitions, func(p lag.GroupPartitionView) bool { return p.State == lag.StateStopped })
		if stopped && !mayAwaitCheckpoint(g, t) || o.inTrouble(condition.Subject{Group: g.Name, Topic: t.Topic}, condition.Blocked) {
			return true
		}
	case lag.StateInactive:
		if behind, _ := t.LSOLag.Get(); behind > 0 && !slices.ContainsFunc(t.Partitions, func(p lag.GroupPartitionView) bool { return p.HasUnread }) {
			return true
		}
	}
	return slices.ContainsFunc(t.Partitions, func(p lag.GroupPartitionView) bool { return p.Unassigned || p.LostNoRecords })
}
