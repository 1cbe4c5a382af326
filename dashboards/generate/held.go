package generate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"

	"github.com/lso-exporter/lso-exporter/lag"
)

// verdictColours maps verdicts to colours. Red means that no timeout applies.
var verdictColours = map[string]string{
	string(lag.Hanging): bad, string(lag.Ownerless): bad, string(lag.Overdue): worrying,
	string(lag.Completing): attention, string(lag.OngoingTransaction): neutral, string(lag.Unknown): unknown,
}

// stateColours maps group states to colours.
var stateColours = map[string]string{
	string(lag.StateAhead): bad, string(lag.StateLost): bad, string(lag.StateStopped): bad, string(lag.StateBlocked): worrying,
	string(lag.StateUndetermined): unknown, string(lag.StateInactive): quiet,
	string(lag.StateConsuming): neutral, string(lag.StateCaughtUp): good,
}

// stuckStates are the states of groups that make no progress without being blocked.
var stuckStates = []lag.GroupState{lag.StateStopped, lag.StateLost, lag.StateAhead}

// heldRow shows the due alerts, the blockers and the stuck groups at the end of the time range.
func heldRow() row {
	held := fmt.Sprintf("(%s >= %v or %s and on (%s) %s)", maxBy(byPartition, of(stalled)), heldAfter, maxBy(byPartition, of(stalled)), byPartition, of(info))
	endless := fmt.Sprintf("verdict=~%q", string(lag.Hanging)+"|"+string(lag.Ownerless))
	return row{title: "What needs attention", panels: []cog.Builder[dashboard.Panel]{
		dueAlerts(),
		figure("Stalled partitions", "runbooks/lso-stalled.md",
			fmt.Sprintf("Partitions whose last stable offset has not advanced for %vs, or that have a known blocking transaction.", heldAfter),
			4, unitExact, steps(good, from(1, worrying)), number(held, anyStall())),
		figure("Longest stall", "runbooks/lso-stalled.md",
			fmt.Sprintf("Longest time that a last stable offset has not advanced. Red from the default threshold of KafkaLSOStalled (%v).", defaults.Alerts.Stalled),
			4, unitSeconds, steps(good, from(heldAfter, attention), from(defaults.Alerts.Stalled.Seconds(), bad)),
			"max("+anyStall()+")"),
		figure("Hanging transactions", "runbooks/hanging-transaction.md",
			"Partitions blocked by a hanging or ownerless transaction. These never time out and need a repair.",
			4, unitExact, steps(good, from(1, bad)), number(maxBy(byPartition, of(info, endless)), anyStall())),
		figure("Groups blocked", "runbooks/group-blocked.md",
			"Groups that have read up to an open transaction and wait for it, counted once per topic. Their LSO lag is 0.",
			4, unitExact, steps(good, from(1, worrying)), number(groupsIn(lag.StateBlocked), anyGroup())),
		figure("Groups stopped or lost", "runbooks/group-stopped.md",
			"Groups that do not commit although records are readable, or whose committed offset is out of range, counted once per topic.",
			4, unitExact, steps(good, from(1, bad)),
			number(groupsIn(stuckStates...), anyGroup())),
		figure("Data age", "runbooks/exporter-stale.md",
			"Time since the last sweep, for the cluster with the oldest data. Sidecars count only without a standalone exporter. An exporter drops out after an hour.",
			4, unitSeconds, steps(good, from(60, attention), from(defaults.Alerts.ExporterStale.Seconds(), bad)),
			"max(time() - ("+lastSweep(standalone)+" or "+lastSweep()+"))"),
		columns("Blocking transactions", "concepts/blocking-transactions.md",
			"One row per blocked partition. A red verdict never times out. Click a verdict for its meaning, or a topic for the partition's history.",
			fullWidth, tableHeight, "stalled for", blockerColumns()),
		columns("Stuck groups", "runbooks/group-blocked.md",
			"Blocked groups per partition, with the transaction. Stopped, lost and ahead groups per topic.",
			15, tableHeight, "HWM lag", stuckColumns()),
		timeouts(fullWidth - 15),
		kafkaFault(fullWidth - 15),
		coloured(graph("Stall duration", "runbooks/lso-stalled.md",
			"Time since each stalled last stable offset advanced. Stalls that always end at the same height are transactions that time out.",
			15, unitSeconds,
			over(ofBlocker(held, "transactional_id, verdict")+"\nor\n"+held+"\nunless on ("+byPartition+") "+of(info),
				"{{topic}}-{{partition}} {{transactional_id}} {{verdict}} {{cluster}}")),
			byVerdict()),
	}}
}

// standalone matches the exporters whose job is not named like that of a sidecar.
const standalone = `job!~".+/.+-lso-exporter"`

// lastSweep returns the time of each cluster's latest sweep by some exporters.
func lastSweep(matchers ...string) string {
	return maxBy(byCluster, "last_over_time("+of("lso_exporter_last_sweep_timestamp_seconds", matchers...)+"[1h])")
}

// byVerdict colours each series by the verdict in its name.
func byVerdict() map[string]string {
	colours := make(map[string]string)
	for verdict, colour := range verdictColours {
		colours["/ "+verdict+" /"] = colour
	}
	return colours
}

// blockerColumns returns the columns of the table of blockers.
func blockerColumns() []column {
	const labels = "transactional_id, verdict, reason, producer_id, coordinator"
	heldOnly := func(name string) string { return "\nand on (" + byPartition + ") " + of(name) }
	age := maxBy(byPartition, of("kafka_partition_blocking_transaction_age_seconds")) + heldOnly(info)
	deadline := maxBy(byPartition, of("kafka_partition_blocking_transaction_deadline_timestamp_seconds"))
	return []column{
		{label: "cluster", title: "cluster", width: 80},
		{label: "topic", title: "topic", properties: toPartition},
		{label: "partition", title: "partition", width: 80},
		{value: ofBlocker(each("("+age+")"), labels)},
		{label: "verdict", title: "verdict", width: 110, properties: slices.Concat(
			inColours(verdictColours), leadsTo("Verdicts", docs+"concepts/blocking-transactions.md#verdicts", true))},
		{label: "transactional_id", title: "transactional ID"},
		{value: age, title: "age", unit: unitSeconds, width: 90},
		{value: "1000 * " + deadline + heldOnly(info), title: "deadline", unit: unitFromNow, width: 150},
		{value: maxBy(byPartition, of(stalled)) + heldOnly(info), title: "stalled for", unit: unitSeconds, width: 90},
		{value: maxBy(byPartition, of("kafka_partition_unstable_offsets")) + heldOnly(info), title: "unstable offsets", unit: unitExact, width: 135},
		{value: numberBy(byPartition, maxBy(byGroupPartition, of("kafka_group_partition_blocked_seconds"))) + heldOnly(info), title: "groups", unit: unitExact, width: 75},
		{label: "reason", title: "reason", width: 150, properties: slices.Concat(
			instead(string(lag.ReasonNone), "–"), leadsTo("Reasons", docs+"concepts/blocking-transactions.md#reasons", true))},
		{label: "producer_id", title: "producer", width: 90},
		{label: "coordinator", title: "coordinator", width: 100},
	}
}

// stuckColumns returns the columns of the table of stuck groups.
func stuckColumns() []column {
	const waits = "kafka_group_partition_blocked_seconds"
	blocked := each(maxBy(byGroupPartition, of(waits)))
	held := ofBlocker(blocked, "transactional_id") + "\nor\n" + blocked + "\nunless on (" + byPartition + ") " + of(info)
	others := withState(stuckStates...)
	// Each of these states has a condition of the same name.
	conditions := of(conditionSeconds, fmt.Sprintf("condition=~%q", strings.Join(textsOf(stuckStates), "|")))
	stuckFor := maxBy(byGroupTopic, conditions) + "\nand on (" + byGroupTopic + ") " + others
	return []column{
		{label: "cluster", title: "cluster", width: 65},
		{label: "group", title: "group", properties: toGroup},
		{label: "topic", title: "topic"},
		{label: "partition", title: "partition", width: 75},
		{value: fmt.Sprintf("label_replace(%s, \"state\", %q, \"\", \"\")\nor %s", held, lag.StateBlocked, maxBy(byGroupTopic+", state", others))},
		{label: "state", title: "state", width: 85, properties: inColours(stateColours)},
		{value: maxBy(byGroupPartition, of(waits)) + "\nor " + stuckFor, title: "stuck for", unit: unitSeconds, width: 90},
		{value: partitionHWMLag("") + "\nand on (" + byGroupPartition + ") " + of(waits) +
			"\nor (" + groupLag(hwmLag, "") + ")\nand on (" + byGroupTopic + ") " + others,
			title: "HWM lag", unit: unitExact, width: 85},
		{label: "transactional_id", title: "transactional ID"},
	}
}
