package generate

import (
	"fmt"
	"strings"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Exporters differ in the level at which they report a group: sidecars report only
// partitions, and coarse granularities only totals. The queries in this file return
// one series per group and topic from whichever level exists.

const (
	groupInfo      = "kafka_group_info"
	topicState     = "kafka_group_topic_state"
	partitionState = "kafka_group_partition_state"
)

// anyGroup has series whenever groups are monitored.
func anyGroup() string { return of(groupInfo) + " or " + of(partitionState) }

// anyStall has series whenever partitions are monitored, also at granularity compact.
func anyStall() string { return of(stalled) + " or " + of("kafka_topic_max_lso_stalled_seconds") }

// sidecarsOnly restricts a total over partitions to the groups that no exporter
// reports as a whole. Such an exporter omits a total on purpose while a part is unknown.
func sidecarsOnly(query, at string) string {
	return fmt.Sprintf("(%s) unless on (%s) %s", query, byGroup, of(groupInfo)+at)
}

func inStates(states ...lag.GroupState) string {
	return fmt.Sprintf("state=~%q", strings.Join(textsOf(states), "|"))
}

// withState selects the topics and partitions on which a group has one of the states.
func withState(states ...lag.GroupState) string {
	return "(" + of(topicState, inStates(states...)) + " or " + of(partitionState, inStates(states...)) + ")"
}

// groupsIn is withState, per group and topic.
func groupsIn(states ...lag.GroupState) string { return maxBy(byGroupTopic, withState(states...)) }

// statePrecedence is the order in which kafka_group_topic_state picks a partition's state.
var statePrecedence = []lag.GroupState{
	lag.StateAhead, lag.StateLost, lag.StateBlocked, lag.StateStopped, lag.StateUndetermined, lag.StateConsuming, lag.StateCaughtUp, lag.StateInactive,
}

// groupStates returns one state per group and topic.
func groupStates() string {
	var first []string
	for _, state := range statePrecedence {
		first = append(first, of(partitionState, inStates(state)))
	}
	return maxBy(byGroupTopic+", state", of(topicState)+"\nor "+sidecarsOnly(strings.Join(first, "\nor on ("+byGroupTopic+") "), ""))
}

// groupLag returns a lag per group and topic, or per group at granularity "group".
// name is a total's suffix, such as _lso_lag or _max_lso_lag_seconds. at is empty or [end].
func groupLag(name, at string) string {
	aggregate := "sum"
	part, isMax := strings.CutPrefix(name, "_max")
	if isMax {
		aggregate = "max"
	}
	ofTopic := "kafka_group_topic" + name
	return fmt.Sprintf("%s\nor %s unless on (%s) %s\nor %s", maxBy(byGroupTopic, of(ofTopic)+at),
		maxBy(byGroup, of("kafka_group"+name)+at), byGroup, of(ofTopic, without("topic"))+at,
		sidecarsOnly(fmt.Sprintf("%s by (%s) (%s)", aggregate, byGroupTopic, maxBy(byGroupPartition, of("kafka_group_partition"+part)+at)), at))
}

// partitionHWMLag returns the HWM lag per partition. Granularity compact lacks that metric, but
// has both offsets while a transaction blocks the group. at is empty or [end].
func partitionHWMLag(at string) string {
	return fmt.Sprintf("(%s or clamp_min(%s - on (%s) group_right () %s, 0))", maxBy(byGroupPartition, of("kafka_group_partition_hwm_lag")+at),
		maxBy(byPartition, of("kafka_partition_high_watermark")+at), byPartition, maxBy(byGroupPartition, of(committed)+at))
}

// throughput returns the offsets per second of the ten busiest subjects. Offsets are
// gauges: rate would turn an offset reset into a spike.
func throughput(by, total, offset string) string {
	speed := func(window string) string {
		slope := func(name string) string { return "clamp_min(deriv(" + of(name) + window + "), 0)" }
		return fmt.Sprintf("(%s or sum by (%s) (%s))", maxBy(by, slope(total)), by, maxBy(by+", partition", slope(offset)))
	}
	return top(graphSeries, by, speed("[$__rate_interval]"), speed("[5m]"+end))
}
