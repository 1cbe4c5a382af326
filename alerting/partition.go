package alerting

import (
	"fmt"
	"maps"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

const transactionAge = "kafka_partition_blocking_transaction_age_seconds"

// held selects the partitions that a transaction has held for longer than a threshold,
// and for longer than its application usually does. Its values are seconds.
func (s scope) held(longer time.Duration) string {
	const (
		lso = "kafka_partition_last_stable_offset"
		hwm = "kafka_partition_high_watermark"
	)
	stalled := s.most(byPartition, "kafka_partition_lso_stalled_seconds")
	age := s.most(byPartition, transactionAge)
	byProducer := s.most(byPartition, info, `age_source="producer_timestamp"`)
	long := anyOf(
		comment("As observed by the exporter.",
			fmt.Sprintf("%s > %s", stalled, seconds(longer))),
		comment("By the transaction's age. A producer's timestamps may be those of a backfill, so\nthey count only after the stall was observed for a tenth of the threshold.",
			block(fmt.Sprintf("%s > %s\nunless\n%s", age, seconds(longer),
				block(fmt.Sprintf("%s\nunless\n%s > %s", byProducer, stalled, seconds(longer/10)))))),
		comment(fmt.Sprintf("From Prometheus' history: offsets below the high watermark of %s ago are still\nunstable, and the log was not truncated.", duration(longer)),
			fmt.Sprintf("%s + 0 * %s", seconds(longer), block(fmt.Sprintf("%s < %s\nand\n%s >= %s",
				s.most(byPartition, lso), s.before(byPartition, hwm, longer),
				s.most(byPartition, lso), s.before(byPartition, lso, longer))))),
	)
	return fmt.Sprintf("%s\nunless\n%s", block(long), comment("This duration is normal for the application, and its timeout is not near.",
		block(fmt.Sprintf("%s <= %s\nunless\n%s", block(anyOf(age+"\nunless\n"+byProducer, stalled)), tolerated(s.usualTransaction()), s.series(abnormal)))))
}

// abnormal is a recorded series of the partitions whose transaction is in trouble,
// whatever its application's usual duration.
const abnormal = "lso_exporter:transaction_abnormal"

func partitionRecords(s scope) []Record {
	return []Record{{Name: abnormal, Expr: anyOf(s.most(byPartition, info, `verdict=~"hanging|ownerless|overdue"`), block(s.nearTimeout()))}}
}

// shortestTimeout is the shortest transaction timeout that leaves time to react.
const shortestTimeout = 2 * time.Minute

// nearTimeout is lag.PartitionView.NearTimeout with the remembered usual duration.
// Its values are the used share of the timeout.
func (s scope) nearTimeout() string {
	age := s.most(byPartition, transactionAge)
	used := fmt.Sprintf("%s / %s", age, greatest(byPartition, s.series(timeout)+" >= "+seconds(shortestTimeout)))
	return anyOf(
		fmt.Sprintf("%s > %v", used, lag.LastTimeoutShare),
		fmt.Sprintf("%s > %v\nunless\n%s <= %s + %s", used, lag.NearTimeoutShare, age, seconds(lag.NearTimeoutSlack), s.usualTransaction()))
}

// verdict selects the partitions that a transaction with the verdict holds.
func (s scope) verdict(verdict string) string {
	return s.most(byPartition, info, "verdict="+quote(verdict))
}

// lastingVerdict completes an alert on one transaction that keeps a verdict.
func (s scope) lastingVerdict(verdict string, a Alert) Alert {
	a.Subject = subject(byPartition)
	a.Expr = anyOf(s.verdict(verdict)+" * "+greatest(byPartition, s.series("kafka_partition_last_stable_offset")), s.verdict(verdict))
	a = s.acrossGaps(a, "transaction_"+verdict, anyOf(s.series(info, `verdict!="unknown"`), s.series("kafka_partition_lso_stalled_seconds")+" == 0"))
	a.Expr = block(a.Expr) + "\nunless\n" + comment("The value is the last stable offset. If it moved, this is another transaction.",
		fmt.Sprintf("changes(%s[2m]) > 0", s.series(a.Records[0].Name)))
	return a
}

const (
	onPartition = "{{ $labels.topic }}-{{ $labels.partition }}" + ofCluster

	// runDiagnose needs no quoting: topic names have no shell metacharacters.
	runDiagnose = "Run: lso-exporter diagnose --bootstrap-server=HOST:PORT --topic={{ $labels.topic }}"

	restoreFirst = "If the producer is a two-phase sink such as Flink, restore it from its checkpoint before the deadline, when the transaction times out. An abort or a timeout loses its records. "
	keepRecords  = "Do not abort it yet: its records may have been acknowledged as committed. "
)

func partitionAlerts(s scope) []Alert {
	alerts := []Alert{{
		Name: "KafkaLSOStalled", Severity: Critical,
		Expr:        s.held(s.Stalled),
		Summary:     onPartition + ": the last stable offset has been stalled for {{ $value | humanizeDuration }}",
		Description: "An open transaction holds the last stable offset. read_committed consumers and log compaction cannot get past it.",
		NextStep:    restoreFirst + runDiagnose,
		Runbook:     "lso-stalled",
		Meaning:     "The last stable offset stays below the high watermark and does not move. The transaction need not be known.",
		Thresholds:  []Threshold{{"alerts.stalled", duration(s.Stalled)}},
	}, {
		Name: "KafkaTransactionNearTimeout", Severity: Critical,
		Expr:        s.nearTimeout(),
		Summary:     onPartition + ": an open transaction has used {{ $value | humanizePercentage }} of its timeout",
		Description: "The coordinator aborts the transaction at its deadline: " + s.deadline() + ".",
		NextStep:    restoreFirst + runDiagnose,
		Extra:       map[string]string{"deadline": s.deadline()},
		Runbook:     "transaction-near-timeout",
		Meaning: fmt.Sprintf("A transaction has used %v%% of its timeout and is open %s longer than usual, or has used %v%%. Timeouts under %s do not count.",
			100*lag.NearTimeoutShare, duration(lag.NearTimeoutSlack), 100*lag.LastTimeoutShare, duration(shortestTimeout)),
	}, {
		Name: "KafkaTransactionHanging", Severity: Critical,
		Expr:        s.verdict("hanging"),
		Summary:     onPartition + ": a hanging transaction holds the last stable offset",
		Description: "A transaction is open on the partition, but its coordinator no longer tracks it there. It will never time out. The producer's next transaction on this partition would end it with its own outcome.",
		NextStep:    keepRecords + runDiagnose,
		Runbook:     "hanging-transaction",
		Meaning:     "A transaction is open on a partition, but its coordinator no longer tracks it there.",
	}, {
		Name: "KafkaTransactionOwnerless", Severity: Critical,
		Expr:        s.verdict("ownerless"),
		Summary:     onPartition + ": a transaction that no coordinator knows holds the last stable offset",
		Description: "A transaction is open on the partition, but no coordinator knows its producer ID. It will never time out.",
		NextStep:    keepRecords + runDiagnose,
		Runbook:     "ownerless-transaction",
		Meaning:     "A transaction is open on a partition, but no coordinator knows its producer ID.",
	}, s.lastingVerdict("overdue", Alert{
		Name: "KafkaTransactionOverdue", Severity: Critical, For: s.Overdue,
		Summary:     onPartition + ": a transaction past its deadline holds the last stable offset",
		Description: "The transaction has timed out, but its coordinator has not aborted it. Usually the coordinator cannot write to __transaction_state.",
		NextStep:    "A two-phase sink such as Flink loses these records in the abort, which follows as soon as the coordinator recovers. Save them first with lso-exporter inspect --topic {{ $labels.topic }} --partition {{ $labels.partition }} --records, and continue with --from until the listing is complete. Then check the coordinator and the in-sync replicas of __transaction_state.",
		Runbook:     "overdue-transaction",
		Meaning:     "A coordinator has not aborted a transaction that is past its deadline.",
		Thresholds:  []Threshold{{"alerts.overdue", duration(s.Overdue)}},
	}), s.lastingVerdict("completing", Alert{
		Name: "KafkaTransactionCompleting", Severity: Warning, For: s.Completing,
		Summary:     onPartition + ": a transaction marker is delayed",
		Description: "The transaction was committed or aborted, but its marker is not yet written to the partition or not yet replicated.",
		NextStep:    "Compare the partition's in-sync replicas with min.insync.replicas. Look for followers that have stopped fetching.",
		Runbook:     "completing-too-long",
		Meaning:     "The marker of a committed or aborted transaction is not written or not replicated.",
		Thresholds:  []Threshold{{"alerts.completing", duration(s.Completing)}},
	})}
	blocker := s.blockerOfPartition()
	for i := range alerts {
		a := &alerts[i]
		causes := 1 // the alert about the transaction
		if a.Name != "KafkaLSOStalled" {
			causes = 0
		}
		a.Subject, a.KeepFiring = subject(byPartition), s.keepFiring(causes)
		a.Description += " " + s.heldBy()
		extra := map[string]string{
			"transactional_id": blocker.label("transactional_id"),
			"verdict":          blocker.label("verdict"),
			"blocked_groups":   s.blockedGroups(),
			// The value for --start-offset of kafka-transactions.sh abort.
			"last_stable_offset": s.lastStableOffset(),
		}
		maps.Copy(extra, a.Extra)
		a.Extra = extra
	}
	return alerts
}
