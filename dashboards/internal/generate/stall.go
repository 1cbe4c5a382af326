package generate

import (
	"fmt"
	"slices"

	"github.com/grafana/grafana-foundation-sdk/go/timeseries"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Matchers for verdicts.
var (
	needsRepair  = oneOf("verdict", lag.Hanging, lag.Ownerless)
	knownVerdict = fmt.Sprintf("verdict!=%q", lag.Unknown)
)

// stalls selects the stalls that an exporter does not find ordinary: only those have an episode.
// Unlike info, they include unidentified transactions. Unlike the metric stalled, their
// duration survives a restart.
func stalls(matchers ...string) string {
	return of(conditionSeconds, append(matchers, `condition=~"stalled|completing"`, `episode!=""`, without("group"), without("application"))...)
}

// stalledFor measures the stall of each stalled partition.
func stalledFor(read reading) string { return maxBy(byPartition, read(stalls())) }

// blocker returns one series of value 1 per stalled partition, with its transactional ID and
// verdict. Exporters can disagree, because one that has just started may have no verdict yet.
func blocker(read reading) string {
	best := firstOf(byPartition, read(stalls(needsRepair)), read(stalls(knownVerdict)), read(stalls()))
	return each(onePer(byPartition, maxBy(byPartition+", transactional_id, verdict", best)))
}

// stallHistory has a line per transaction and topic. With a line per partition, one wide
// transaction would displace all other incidents.
func stallHistory() *timeseries.PanelBuilder {
	const byTransaction = byTopic + ", transactional_id, verdict"
	duration := func(read reading) string {
		return maxBy(byTransaction, firstOf(byPartition+", episode", read(stalls(knownVerdict)), read(stalls())))
	}
	return coloured(incidents("Stall duration", "runbooks/lso-stalled.md",
		"How long each transaction has stalled a topic. Stalls that always end at the same height are transactions that time out. The 20 longest of the time range.",
		over(worst(incidentSeries, byTransaction, duration), "{{transactional_id}} {{verdict}} on {{topic}} {{cluster}}")), byVerdict())
}

// blockerColumns returns the columns of the table of blockers.
func blockerColumns() []column {
	ifStalled := func(query string) string { return among(byPartition, query, stalls()) }
	value := func(name string) string { return ifStalled(maxBy(byPartition, of(name))) }
	rows := firstOf(byPartition, pagedHangs(), blocker(present))
	lookup := among(byPartition+", verdict", of(info), rows)
	return []column{
		{label: "cluster", title: "cluster", width: 80},
		{label: "topic", title: "topic", properties: toPartition},
		{label: "partition", title: "partition", width: 80},
		{value: rows},
		{label: "verdict", title: "verdict", width: 110, properties: slices.Concat(
			inColours(verdictColours), leadsTo("Verdicts", docs+"concepts/blocking-transactions.md#verdicts", true))},
		{label: "transactional_id", title: "transactional ID"},
		{value: value(blockerAge), title: "age", unit: unitSeconds, width: 90},
		{value: "1000 * " + value("kafka_partition_blocking_transaction_deadline_timestamp_seconds"), title: "deadline", unit: unitFromNow, width: 150},
		{value: stalledFor(present), title: "stalled for", unit: unitSeconds, width: 90},
		{value: value(unstable), title: "unstable offsets", unit: unitExact, width: 135},
		{value: ifStalled(numberBy(byPartition, maxBy(byGroupPartition, of(blockedSeconds)))), title: "groups", unit: unitExact, width: 75},
		{value: onePer(byPartition, maxBy(byPartition+", reason, producer_id, coordinator", lookup))},
		{label: "reason", title: "reason", width: 150, properties: slices.Concat(
			instead(string(lag.ReasonNone), "–"), leadsTo("Reasons", docs+"concepts/blocking-transactions.md#reasons", true))},
		{label: "producer_id", title: "producer", width: 90},
		{label: "coordinator", title: "coordinator", width: 100},
	}
}
