package diagnose

import (
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/lag"
)

func TestOutcomeComesFromEvidenceOnly(t *testing.T) {
	for _, c := range []struct {
		evidence *lag.Evidence
		want     lag.Outcome
		advice   string
	}{
		{nil, lag.OutcomeUnknown, "may have been acknowledged as committed"},
		{&lag.Evidence{Committed: true}, lag.OutcomeCommitted, "Write its COMMIT marker"},
		{&lag.Evidence{Aborted: true}, lag.OutcomeAborted, "Write its ABORT marker"},
		{&lag.Evidence{Aborted: true, Incomplete: true}, lag.OutcomeUnknown, "--commit or --abort"},
		{&lag.Evidence{Committed: true, Aborted: true}, lag.OutcomeUnknown, "have merged"},
	} {
		for _, state := range []lag.TransactionState{lag.CompleteCommit, lag.CompleteAbort, lag.Empty, lag.Ongoing} {
			s := once(func(v *lag.View) { held(v, "orders", 3, blocker(lag.Hanging, state, time.Hour)) })
			s.evidence = c.evidence
			got, text := s.watch().Report().Transactions[0].Outcome, strings.Join(strings.Fields(s.report()), " ")
			if got != c.want || !strings.Contains(text, c.advice) || strings.Contains(text, "kafka-transactions.sh") || strings.Contains(text, "Flink") {
				t.Errorf("%s with %+v: outcome %s, want %s and %q in\n%s", state, c.evidence, got, c.want, c.advice, text)
			}
		}
	}
}

func TestCheckpointWarningPrecedesEveryAbort(t *testing.T) {
	for name, s := range verdicts {
		text := strings.Join(strings.Fields(s.report()), " ")
		for _, advice := range []string{"forceTerminateTransaction", " abort --topic", "aborts the transaction"} {
			if before, _, found := strings.Cut(text, advice); found && !strings.Contains(before, "from its checkpoint before the deadline") {
				t.Errorf("%s: %q has no warning before it", name, advice)
			}
		}
	}
}

// flat returns a scene's report without line breaks.
func (s scene) flat() string { return strings.Join(strings.Fields(s.report()), " ") }

func TestACommitIsNotAdvisedOverAbortedRecords(t *testing.T) {
	s := once(func(v *lag.View) { held(v, "orders", 3, ongoing(time.Second)) })
	s.evidence = &lag.Evidence{Committed: true, Incomplete: true}
	if text := s.flat(); !strings.Contains(text, "Let the transaction commit") || strings.Contains(text, "aborted records") {
		t.Errorf("without aborted records:\n%s", text)
	}
	s.evidence.Aborted = true
	text := s.flat()
	for _, want := range []string{"Outcome: merged", "a commit exposes the aborted records", "run the restore command", "--save --backup"} {
		if !strings.Contains(text, want) || strings.Contains(text, "Let the transaction commit") {
			t.Errorf("want %q and no advice to commit in\n%s", want, text)
		}
	}
}

// The runbooks save the records before any step that aborts them.
func TestEveryAbortFollowsASaveCommand(t *testing.T) {
	checked := 0
	for name, s := range verdicts {
		text := s.flat()
		for _, abort := range []string{"forceTerminateTransaction", " abort --topic", "which aborts the transaction", "aborts the transaction as soon as"} {
			before, _, found := strings.Cut(text, abort)
			if !found {
				continue
			}
			checked++
			if !strings.Contains(before, "--save --backup") {
				t.Errorf("%s: %q has no save command before it", name, abort)
			}
		}
	}
	if checked == 0 {
		t.Error("no report mentions an abort")
	}
}

func TestAnExporterPointsToItsProof(t *testing.T) {
	s := once(func(v *lag.View) { held(v, "orders", 3, blocker(lag.Hanging, lag.CompleteCommit, time.Hour)) })
	s = s.alerting(alert.Options{Connection: []string{"--bootstrap-server=kafka:9092"}, Address: "exporter:10308"})
	if text := s.flat(); !strings.Contains(text, "repair --bootstrap-server=kafka:9092 --transactional-id=billing-7 --range=orders:3:9123 --proof=exporter:10308") {
		t.Error(text)
	}
}

func TestEveryRepairCommandGetsTheReadersProof(t *testing.T) {
	const (
		repair  = "lso-exporter repair --kafka.brokers=kafka-1:9092,kafka-2:9092 "
		saveAll = repair + "--producer-id=4012 --save --backup=open-4012-3-9123.jsonl --proof=localhost:1"
		saveOne = repair + "--topic=orders --partition=3 --producer-id=4012 --save --backup=open-e52ffdee-4012-3-9123.jsonl --proof=localhost:1"
		check   = `test "$(grep -c '"transaction_outcome":"committed"' open-e52ffdee-4012-3-9123.jsonl)" = 0`
		abort   = "kafka-transactions.sh --bootstrap-server kafka-1:9092,kafka-2:9092 abort --topic orders --partition 3 --producer-id 4012 --producer-epoch 3 --coordinator-epoch 5"
	)
	transactionOf := func(s scene) Transaction {
		r := s.watch().Report()
		r.PassToRepair([][2]string{{"--proof", "localhost:1"}})
		return r.Transactions[0]
	}
	if got := transactionOf(once(unknownFor(lag.ReasonAPIMissing))).Commands; len(got) != 1 || got[0] != saveOne+" && "+check+" && "+abort {
		t.Errorf("on Kafka 2.8, got %q", got)
	}
	ownerless := blocker(lag.Ownerless, "", time.Hour)
	ownerless.TransactionalID = ""
	got := transactionOf(once(func(v *lag.View) { held(v, "orders", 3, ownerless) })).Partitions[0].Abort
	if got.SaveCommand != saveAll || got.OlderCommand != abort {
		t.Errorf("for an ownerless transaction, got %+v", got)
	}
}
