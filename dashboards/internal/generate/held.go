package generate

import (
	"fmt"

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
	lag.StateAhead.String(): bad, lag.StateLost.String(): bad, lag.StateStopped.String(): bad, lag.StateBlocked.String(): worrying,
	lag.StateUndetermined.String(): unknown, lag.StateInactive.String(): quiet,
	lag.StateConsuming.String(): neutral, lag.StateCaughtUp.String(): good,
}

// heldRow shows what is wrong at the end of the time range, and the incidents within the range.
// Each tile counts what one of the tables lists.
//
// The tiles lack the memory of the rules. They can count a group that does not page: one within a pause that only
// an earlier exporter has learned, or one whose deleted offsets were only transaction markers.
func heldRow() row {
	const (
		tileWidth = fullWidth / 6
		wideTable = 15
	)
	countGroups := func(query string) string {
		return number(ofApplication(present, query), ofApplication(present, statesKnown()))
	}
	return row{title: "What needs attention", panels: []cog.Builder[dashboard.Panel]{
		figure("Stalled partitions", "runbooks/lso-stalled.md",
			"Partitions that a transaction holds for longer than is usual for its application. Blocking transactions lists them.",
			tileWidth, unitExact, steps(good, from(1, worrying)), number(firstOf(byPartition, stalledFor(present), pagedHangs()), stallsKnown())),
		figure("Longest stall", "runbooks/lso-stalled.md",
			fmt.Sprintf("The longest stall among the stalled partitions. Red from the default threshold of KafkaLSOStalled (%v).", defaults.Alerts.Stalled),
			tileWidth, unitSeconds, steps(good, from(1, attention), from(defaults.Alerts.Stalled.Seconds(), bad)),
			"max("+stalls()+") or 0 * count("+stallsKnown()+")"),
		figure("Hanging transactions", "runbooks/hanging-transaction.md",
			"Partitions blocked by a hanging or ownerless transaction, or whose page on one still fires. These never time out and need a repair.",
			tileWidth, unitExact, steps(good, from(1, bad)), number(maxBy(byPartition, stalls(needsRepair)+" or "+pagedHangs()), stallsKnown())),
		figure("Groups blocked", "runbooks/group-blocked.md",
			"Groups that have read up to an open transaction and wait for it, counted once per topic. Stuck groups lists them.",
			tileWidth, unitExact, steps(good, from(1, worrying)), countGroups(groupsIn(lag.StateBlocked))),
		figure("Groups stopped or lost", "runbooks/group-stopped.md",
			"Groups that do not commit although records are readable, or whose committed offset is out of range, counted once per topic. A group also counts while its page fires. Stuck groups lists them.",
			tileWidth, unitExact, steps(good, from(1, bad)), countGroups(groupsIn(failedStates...)+" or "+maxBy(byGroupTopic, pagedStates(present)))),
		exporterProblemsTile(tileWidth),
		numbered{stallHistory(), 13},
		numbered{stuckHistory(), 100},
		numbered{dueAlerts(), 2},
		columns("Blocking transactions", "concepts/blocking-transactions.md",
			"One row per stalled partition. A red verdict never times out. Click a verdict for its meaning, or a topic for the partition's history.",
			fullWidth, tableHeight, "stalled for", blockerColumns()),
		columns("Stuck groups", "runbooks/group-blocked.md",
			"Blocked groups per partition, with the transaction, or per topic if the exporter reports no partition. Stopped, lost and ahead groups per topic.",
			wideTable, tableHeight, "HWM lag", rowsInApplication(stuckColumns())),
		timeouts(fullWidth - wideTable),
		numbered{exporterProblemsTable(wideTable), 101},
		kafkaFault(fullWidth - wideTable),
	}}
}

// byVerdict colours each series by the verdict in its name.
func byVerdict() map[string]string {
	colours := make(map[string]string)
	for verdict, colour := range verdictColours {
		colours["/ "+verdict+" /"] = colour
	}
	return colours
}
