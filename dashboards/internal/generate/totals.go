package generate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Exporters differ in the level at which they report a group: sidecars report partitions, and coarse
// granularities only totals. A compact sidecar reports totals while it recognizes no member, so
// the level can differ between pods and change over time. The queries in this file return one
// series per group and topic from whichever levels exist.

const (
	compactStall   = "kafka_topic_max_lso_stalled_seconds"
	partitionsRead = "lso_exporter_partitions_read"
	groupInfo      = "kafka_group_info"
	topicState     = "kafka_group_topic_state"
	partitionState = "kafka_group_partition_state"
)

// anyGroup has series whenever groups are monitored.
func anyGroup() string { return of(groupInfo) + " or " + anyState() }

// anyState has series whenever the state of a group is known.
func anyState() string { return of(topicState) + " or " + of(partitionState) }

// anyPartition has series whenever partitions are monitored, also if their own series are omitted.
func anyPartition() string {
	// A sidecar may have only this count. It has no topic, so it matches only All.
	read := of(partitionsRead, `topic=~"$topic"`) + " > 0"
	limited := among(byExporter, of("kafka_topic_high_watermark_offsets")+" or "+read, omits(stalled))
	return of(stalled) + " or " + of(compactStall) + " or " + limited
}

// sidecarsOnly restricts a total over partitions to the groups that no exporter
// reports as a whole. Such an exporter omits a total on purpose while a part is unknown.
func sidecarsOnly(read reading, query string) string {
	return fmt.Sprintf("(%s) unless on (%s) %s", query, byGroup, read(of(groupInfo)))
}

// withState selects the topics and partitions on which a group has one of the states.
func withState(read reading, states ...lag.GroupState) string {
	matcher := oneOf("state", states...)
	return "(" + read(of(topicState, matcher)) + " or " + read(of(partitionState, matcher)) + ")"
}

// groupsIn is withState, per group and topic.
func groupsIn(states ...lag.GroupState) string {
	return maxBy(byGroupTopic, withState(present, states...))
}

// statePrecedence is the order in which kafka_group_topic_state picks a partition's state.
var statePrecedence = []lag.GroupState{
	lag.StateAhead, lag.StateLost, lag.StateBlocked, lag.StateStopped, lag.StateUndetermined, lag.StateConsuming, lag.StateCaughtUp, lag.StateInactive,
}

// groupStates returns one state per group and topic, also if exporters disagree.
func groupStates() string {
	var states []string
	for _, state := range statePrecedence {
		matcher := oneOf("state", state)
		states = append(states, of(topicState, matcher), sidecarsOnly(present, of(partitionState, matcher)))
	}
	return maxBy(byGroupState, firstOf(byGroupTopic, states...))
}

// groupLag measures a lag per group and topic, or per group at granularity "group".
// name is a total's suffix, such as _lso_lag or _max_lso_lag_seconds.
func groupLag(name string) measure {
	total := sumBy
	part, isMax := strings.CutPrefix(name, "_max")
	if isMax {
		total = maxBy
	}
	ofTopic := "kafka_group_topic" + name
	return func(read reading) string {
		// The higher value counts, or a total from a pod's start would hide the peak of the partitions.
		return maxBy(byGroupTopic, fmt.Sprintf("%s\nor %s unless on (%s) %s\nor %s", read(of(ofTopic)),
			maxBy(byGroup, read(of("kafka_group"+name))), byGroup, read(of(ofTopic, without("topic"))),
			sidecarsOnly(read, total(byGroupTopic, maxBy(byGroupPartition, read(of("kafka_group_partition"+part)))))))
	}
}

// partitionHWMLag measures the HWM lag per partition. Granularity compact lacks that metric, but
// has both offsets while a transaction blocks the group.
func partitionHWMLag(read reading) string {
	return fmt.Sprintf("(%s or clamp_min(%s - on (%s) group_right () %s, 0))", maxBy(byGroupPartition, read(of("kafka_group_partition_hwm_lag"))),
		maxBy(byPartition, read(of("kafka_partition_high_watermark"))), byPartition, maxBy(byGroupPartition, read(of(committed))))
}

// throughput returns the offsets per second of the ten busiest subjects. Offsets are
// gauges: rate would turn an offset reset into a spike.
func throughput(by, total, offset string, keep topicFilter) string {
	slope := func(name, window string) string { return "clamp_min(deriv(" + of(name) + window + "), 0)" }
	ofPartitions := func(window string) string { return sumBy(by, maxBy(by+", partition", slope(offset, window))) }
	speed := maxBy(by, slope(total, eachStep)) + " or " + ofPartitions(eachStep)
	// The higher rate ranks, because a sidecar may have had the total only at its start.
	rank := maxBy(by, slope(total, wholeRange)+" or "+ofPartitions(wholeRange))
	return top(graphSeries, by, speed, keep(rank))
}

// A topicFilter restricts a ranking to the selected groups, or to their topics.
type topicFilter func(rank string) string

func allTopics(rank string) string { return rank }

// topicsOfGroups keeps the topics that the selected groups read within the time range. A group is
// inactive on a topic that it has left, so such topics count only if it has no other. A topic has
// no state while a partition is unknown, but may have committed offsets.
func topicsOfGroups(rank string) string {
	activeStates := slices.DeleteFunc(lag.GroupStates(), func(s lag.GroupState) bool { return s == lag.StateInactive })
	inactive := withState(rangePeak, lag.StateInactive)
	active := fmt.Sprintf("(%s or %s @ end() unless on (%s) %s)", withState(rangePeak, activeStates...), of(committed), byGroupTopic, inactive)
	return among(byTopic, rank, everInApplication(firstOf(byGroup, active, inactive)))
}
