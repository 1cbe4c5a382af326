package generate

import (
	"fmt"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"

	"github.com/lso-exporter/lso-exporter/lag"
)

// transactionColours maps transaction states to colours.
var transactionColours = map[string]string{
	string(lag.Empty): quiet, string(lag.Ongoing): neutral,
	string(lag.PrepareCommit): attention, string(lag.PrepareAbort): worrying,
	string(lag.CompleteCommit): good, string(lag.CompleteAbort): "dark-green",
}

// shareBelowHWM returns the fraction of time with the LSO below the HWM, from the counters with a
// prefix. Each exporter counts for as long as it has observed, so one that ran only during an
// incident does not decide. The ratio of two increases over few samples can slightly exceed 1.
func shareBelowHWM(by, prefix string, increase reading) string {
	seconds := func(name string) string { return sumBy(by, increase(of(prefix+name))) }
	return fmt.Sprintf("clamp_max(%s / (%s > 0), 1)", seconds("_lso_below_hwm_seconds_total"), seconds("_observed_seconds_total"))
}

// shareRow shows the fraction of time with the LSO below the HWM.
func shareRow() row {
	const description = "Also high on healthy topics with overlapping transactions. Use it for tuning, not for alerts."
	ofPartitions := func(increase reading) string { return shareBelowHWM(byPartition, "kafka_partition", increase) }
	// Only compact sidecars have totals. With granularity compact, a partition's counters cover only its incidents.
	totals := shareBelowHWM(byTopic, "kafka_topic", rangeIncrease)
	observed := func(prefix string) string { return sumBy(byTopic, rangeIncrease(of(prefix+"_observed_seconds_total"))) }
	// A compact sidecar has the totals of its input only until its member joins.
	brief := observed("kafka_topic") + " < " + observed("kafka_partition")
	ofSidecars := fmt.Sprintf("avg by (%s) (%s)", byTopic, ofPartitions(rangeIncrease))
	ofTopics := firstOf(byTopic, totals+" unless "+brief, ofSidecars)
	return row{title: "Time with LSO below HWM", panels: []cog.Builder[dashboard.Panel]{
		graph("Time with LSO below HWM, by partition", "concepts/offsets-and-lag.md",
			description+" Top 10."+needsPartitions, halfWidth, unitShare,
			over(top(graphSeries, byPartition, ofPartitions(within("increase", "[5m]")), ofPartitions(rangeIncrease)), "{{topic}}-{{partition}} {{cluster}}")).Max(1),
		bars("Time with LSO below HWM, by topic", "concepts/offsets-and-lag.md",
			description+" The mean of a topic's partitions over the time range. Top 10.",
			halfWidth, unitShare, fmt.Sprintf("sort_desc(topk(%d, %s))", graphSeries, ofTopics), "{{topic}} {{cluster}}"),
	}}
}

// transactionRow shows blockers over time, and the causes of delayed markers.
func transactionRow() row {
	const partition = "{{topic}}-{{partition}} {{cluster}}"
	age := blocker(stepPeak) + "\n* on (" + byPartition + ") group_left () " + maxBy(byPartition, stepPeak(of(blockerAge)))
	ids := gauge("cluster, state, application", "kafka_transactional_ids")
	longest := "max(" + stepPeak(of("kafka_transactions_max_completing_seconds")) + ") or 0 * count(" + of("kafka_transactional_ids") + ")"
	return row{title: "Transactions", panels: []cog.Builder[dashboard.Panel]{
		stacked(coloured(counts("Transactional IDs by state", "concepts/transaction-statistics.md",
			"Sampled once a minute, so short transactions appear only by chance."+needsStandalone,
			over(sumBy("state", ids(present)), "{{state}}")), exactly(transactionColours))),
		stacked(counts("Transactional IDs by application", "concepts/transaction-statistics.md",
			"Top 10. Steady growth means that an application uses a new ID for each start or task."+needsStandalone,
			over(top(graphSeries, "application", sumBy("application", ids(present)), sumBy("application", ids(rangePeak))), "{{application}}"))),
		stacked(coloured(counts("Blocked partitions by verdict", "concepts/blocking-transactions.md",
			"The verdict ongoing, and briefly completing, is normal. The others need attention.",
			over(numberBy("verdict", blocker(stepPeak)), "{{verdict}}")), exactly(verdictColours))),
		coloured(graph("Age of blocking transactions", "concepts/blocking-transactions.md",
			"Time since each blocking transaction began.",
			halfWidth, unitSeconds,
			over(age, "{{topic}}-{{partition}} {{transactional_id}} {{verdict}} {{cluster}}")), byVerdict()),
		graph("Unstable offsets", "concepts/offsets-and-lag.md",
			"Offsets between the last stable offset and the high watermark, which read_committed consumers cannot read yet. Top 10."+needsPartitions,
			halfWidth, unitOffsets, over(worst(graphSeries, byPartition, gauge(byPartition, unstable)), partition)),
		counts("Open transactions on blocked partitions", "concepts/offsets-and-lag.md",
			"With more than one, ending the first advances the last stable offset only to the next.",
			over(maxBy(byPartition, stepPeak(of("kafka_partition_open_transactions"))), partition)),
		counts("Hanging transactions by outcome", "concepts/transaction-outcome.md",
			"Partitions that a hanging transaction holds. An abort loses records if the outcome is committed or merged.",
			over(numberBy("outcome", maxBy(byPartition+", outcome", of("kafka_partition_hanging_transaction_outcome"))), "{{outcome}}")).Span(24),
		graph("Time in PrepareCommit or PrepareAbort", "runbooks/coordinator-completing.md",
			"The longest on any coordinator. A transaction can be stuck there without blocking a partition."+needsStandalone,
			8, unitSeconds, over(longest, "the longest of all coordinators")),
		graph("Unreplicated offsets", "runbooks/completing-too-long.md",
			"Offsets between the high watermark and the log end. An unreplicated transaction marker gives the verdict completing. Top 10."+needsPartitions,
			8, unitOffsets, over(worst(graphSeries, byPartition, unreplicated), partition)),
		coloured(counts("Replicas", "runbooks/completing-too-long.md",
			"Under-replicated partitions, leaderless partitions, and offsets that decreased after a truncation or an unclean election."+needsPartitions,
			over(number(maxBy(byPartition, of("kafka_partition_in_sync_replicas"))+" < "+maxBy(byPartition, of("kafka_partition_replicas")), of("kafka_partition_replicas")), "under-replicated"),
			over(number(maxBy(byPartition, of("kafka_partition_replicas"))+" unless on ("+byPartition+") "+of("kafka_partition_leader"), of("kafka_partition_replicas")), "without a leader"),
			overRates("sum("+maxBy(byPartition+", offset", within("increase", eachStep)(of("kafka_partition_offset_regressions_total")))+") or 0 * count("+of("kafka_partition_replicas")+")", "offsets decreased"),
		), map[string]string{"/^under/": worrying, "/^without/": bad, "/^offsets/": unknown}).Span(8),
	}}
}
