package alerting

import (
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// maxOutage is the longest Prometheus outage that the recorded series survive.
const maxOutage = time.Hour

// sharedRecords returns the recording rules that several alerts share.
func sharedRecords(s scope) []Record {
	age := fmt.Sprintf("time() - %s", greatest(byTarget, s.series(lastSweep)))
	running := anyOf(
		s.series("kafka_group_members")+" > 0",
		s.series(topicState, `state="consuming"`),
		s.series(partitionState, `state=~"consuming|caught_up"`),
		fmt.Sprintf("changes(%s[3m]) > 0", s.series(committed)),
		fmt.Sprintf("changes(%s[3m]) > 0", s.series("kafka_group_topic_committed_offsets")))
	return []Record{{
		Name: staleExporter,
		Expr: fmt.Sprintf("%s > %s\nunless\n%s", age, seconds(s.ExporterStale), comment("On a slow cluster the exporter sweeps less often.",
			fmt.Sprintf("%s <= 3 * %s", age, greatest(byTarget, s.series("lso_exporter_sweep_interval_seconds"))))),
	}, {
		Name: groupActive,
		Expr: anyOf("time() + 0 * "+greatest(byGroup, running),
			fmt.Sprintf("%s > time() - %s", s.last(groupActive, maxOutage), seconds(s.GroupSeen))),
	}, {
		Name: commitInterval,
		Expr: anyOf(greatest(byGroup, s.exportedCommitInterval()),
			fmt.Sprintf("%s and %s", s.last(commitInterval, maxOutage), s.series(groupActive))),
	}, {
		Name: usualTransaction,
		Expr: greatest(byPartition+", application", s.series("kafka_partition_usual_transaction_seconds")),
	}, {
		Name: lostEmpty,
		Expr: anyOf(greatest(byGroupPartition, s.series("kafka_group_partition_lost_empty_offsets")),
			fmt.Sprintf("%s == %s", s.last(lostEmpty, maxOutage), greatest(byGroupPartition, s.series(lostOffsets)))),
	}}
}

// exportedCommitInterval selects the commit intervals that exporters know now.
func (s scope) exportedCommitInterval() string {
	return anyOf(s.series("kafka_group_commit_interval_seconds"), s.series("kafka_group_partition_commit_interval_seconds"))
}

// usualTransaction returns the usual transaction duration of each partition, unless
// another application holds it now.
func (s scope) usualTransaction() string {
	usual, holder := s.last(usualTransaction, maxOutage), s.series(timeout)
	return greatest(byPartition, anyOf(
		fmt.Sprintf("%s and on (%s, application) %s", usual, byPartition, holder),
		fmt.Sprintf("%s unless on (%s) %s", usual, byPartition, holder)))
}

// tolerated returns how long a cycle may take, given its usual duration.
func tolerated(usual string) string { return fmt.Sprintf("%v * %s", lag.CadenceTolerance, usual) }

// longestGap returns how long a pending alert may go without data. It is shorter
// than the pending time, so one observation never fires an alert.
func longestGap(pending time.Duration) time.Duration {
	return min(max(pending*3/5, time.Second), 3*time.Minute)
}

// acrossGaps keeps an alert pending while its subject has no data. known selects the
// subjects that have data. The condition is recorded under the given name. Once the
// alert fires, keep_firing_for covers gaps.
func (s scope) acrossGaps(a Alert, record, known string, matchers ...string) Alert {
	record = "lso_exporter:" + record
	a.Records = append(a.Records, Record{Name: record, Expr: a.Expr, Labels: a.Labels})
	a.Expr = anyOf(s.series(record, matchers...), comment("A missed sweep or scrape does not reset the pending alert.",
		fmt.Sprintf("%s\nand on (%[2]s) %s\nunless on (%[2]s) %[4]s", s.last(record, longestGap(a.For), matchers...), a.by(),
			s.series("ALERTS", "alertname="+quote(a.Name), `alertstate="pending"`), block(known))))
	return a
}
