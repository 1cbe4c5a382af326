package generate

import (
	"fmt"
	"slices"

	"github.com/grafana/grafana-foundation-sdk/go/timeseries"

	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	blockedSeconds = "kafka_group_partition_blocked_seconds"
	byGroupState   = byGroupTopic + ", state"
)

var (
	// failedStates are the states of groups that make no progress without being blocked.
	failedStates = []lag.GroupState{lag.StateAhead, lag.StateLost, lag.StateStopped}
	// stuckStates are all states without progress. Each has a condition of the same name.
	stuckStates = append(slices.Clone(failedStates), lag.StateBlocked)
)

// timeInState measures the conditions of stuckStates. A condition can exist without its state, as
// during the usual wait for a checkpoint.
func timeInState(read reading) string {
	conditions := read(of(conditionSeconds, oneOf("condition", stuckStates...), without("partition"), without("application")))
	return maxBy(byGroupState, copyLabel(conditions, "condition", "state"))
}

// stuckHistory has a line for each group and topic while it is in one of stuckStates, or pages for one.
func stuckHistory() *timeseries.PanelBuilder {
	duration := func(read reading) string {
		failed := firstOf(byGroupTopic, withState(read, failedStates...), pagedLost(read), pagedStopped(read))
		states := maxBy(byGroupState, failed+" or "+withState(read, lag.StateBlocked))
		// A state without a condition counts as one second: a page without an exporter, or a brief wait
		// at granularity compact.
		return among(byGroupState, timeInState(read), states) + "\nor " + states
	}
	// Pages have their own ranking, because their duration can be unknown or have started again.
	shown := fmt.Sprintf("topk(%[1]d, %[2]s) or topk(%[1]d, %[3]s)", incidentSeries,
		everInApplication(duration(rangePeak)), everInApplication(pagedStates(rangePeak)))
	return incidents("Stopped and blocked groups", "concepts/group-states.md",
		"How long each group has been stopped, blocked, lost or ahead on a topic. The 20 longest of the time range, and up to 20 that paged. A duration can start again with a new exporter. Granularity group shows only pages.",
		over(among(byGroupState, duration(stepPeak), shown), "{{group}} {{state}} on {{topic}} {{cluster}}"))
}

// stuckColumns returns the columns of the table of stuck groups. Some of its rows are
// partitions, and some are topics.
func stuckColumns() []column {
	waits := maxBy(byGroupPartition, of(blockedSeconds))
	// fromStall takes the value and some labels from the stall of each partition, if it is exported.
	fromStall := func(labels, query string) string {
		return firstOf(byGroupPartition, fmt.Sprintf("%s * on (%s) group_left (%s) %s", each(waits), byPartition, labels, query), waits)
	}
	partitions := labelled(fromStall("transactional_id", blocker(present)), "state", lag.StateBlocked.String())

	var states []string
	for _, state := range failedStates {
		states = append(states, withState(present, state))
	}
	states = append(states, pagedLost(present), pagedStopped(present))
	states = append(states, withState(present, lag.StateBlocked)+" unless on ("+byGroupTopic+") "+waits)
	topics := maxBy(byGroupState, firstOf(byGroupTopic, states...))

	stuckFor := fromStall("", stalledFor(present)) + "\nor " + maxBy(byGroupTopic, among(byGroupState, timeInState(present), topics))
	behind := among(byGroupPartition, partitionHWMLag(present), waits) + "\nor " + among(byGroupTopic, groupLag(hwmLag)(present), topics)
	return []column{
		{label: "cluster", title: "cluster", width: 65},
		{label: "group", title: "group", properties: toGroup},
		{label: "topic", title: "topic"},
		{label: "partition", title: "partition", width: 75},
		{value: partitions + "\nor " + topics},
		{label: "state", title: "state", width: 85, properties: inColours(stateColours)},
		{value: stuckFor, title: "stuck for", unit: unitSeconds, width: 90},
		{value: behind, title: "HWM lag", unit: unitExact, width: 85},
		{label: "transactional_id", title: "transactional ID"},
	}
}
