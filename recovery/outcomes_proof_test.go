package recovery_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// writerOf returns a producer that uses a transaction version.
func writerOf(s *harness.Site, id string, version int) *kgo.Client {
	if version == 2 {
		return s.Writer(id)
	}
	return harness.Connect(s.T, s.Cluster, kgo.TransactionalID(id), kgo.TransactionTimeout(15*time.Minute),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MaxVersions(kversion.V3_5_0()))
}

// compactStateLog leaves each transactional ID its last record.
func compactStateLog(s *harness.Site) {
	s.Configure("__transaction_state", "cleanup.policy", "compact")
	s.Configure("__transaction_state", "segment.ms", "1000")
	s.Configure("__transaction_state", "min.cleanable.dirty.ratio", "0")
	for n := range 3 {
		_, _, err := s.Writer(fmt.Sprint("roll-", n)).ProducerID(s.T.Context())
		s.Must(err)
		time.Sleep(time.Minute)
	}
}

func outcomeSeries(outcome, reason string) harness.Samples {
	return harness.Samples{fmt.Sprintf(`kafka_partition_hanging_transaction_outcome{outcome=%q,partition="0",reason=%q,topic="orders"}`, outcome, reason): 1}
}

// exporterOf starts serve. It stops with the test.
func exporterOf(t *testing.T, cluster *simbroker.Cluster, directory string) *harness.Site {
	return harness.NewSite(t, cluster, "--transactions.proof-directory="+directory)
}

func TestProofOutlastsCompaction(t *testing.T) {
	for _, version := range matrix.Sample([]int{1, 2}, 2) {
		for outcome, how := range map[string]kgo.TransactionEndTry{"committed": kgo.TryCommit, "aborted": kgo.TryAbort} {
			t.Run(fmt.Sprint("version ", version, ", ", outcome), func(t *testing.T) {
				harness.InDirectory(t, func(t *testing.T) {
					s := harness.NewFragile(t, "")
					s.Create("orders", harness.Fragile)
					s.LeaveOpen(writerOf(s, "app", version), how, harness.Record("orders", 0, "secret"))
					first := exporterOf(t, s.Cluster, "proofs")
					first.Await(harness.Has(outcomeSeries(outcome, "none")))
					first.AwaitText("/api/v1/conditions", "Outcome: "+outcome+".")
					first.AwaitText("/api/v1/incidents", `"transaction_outcome":"`+outcome)
					first.AwaitText("/", "outcome "+outcome)
					kept := first.AwaitText("/api/v1/proofs?topic=orders&partition=0", `"proof_version":2`)
					if strings.Contains(kept, "secret") || strings.Contains(kept, "c2VjcmV0") {
						t.Errorf("the proof has the record: %s", kept)
					}

					compactStateLog(s)
					s.Command(0, "repair --all", "are compacted")
					s.Must(os.WriteFile("cut.json", []byte(kept[:len(kept)/2]), 0o600))
					s.Command(0, "repair --all --proof cut.json", "Outcome: unknown", "it is truncated")
					s.Must(os.WriteFile("edited.json", []byte(strings.Replace(kept, `"app"`, `"other"`, 1)), 0o600))
					s.Command(0, "repair --all --proof edited.json", "Outcome: unknown", "checksum does not match")
					s.Command(1, "diagnose --proof proofs", "Outcome: "+outcome, "--proof=proofs")

					second := exporterOf(t, s.Cluster, "proofs")
					second.Await(harness.Has(outcomeSeries(outcome, "none")))
					s.Command(0, "repair --all --execute --producer-stopped --backup saved.jsonl --proof "+second.URL)
					mustShow(s, "orders", 0, map[string][]string{"committed": {"secret"}}[outcome]...)
				})
			})
		}
	}
}

func TestUnwritableDirectoryCostsOnlyTheProof(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", harness.Fragile)
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Record("orders", 0, "a"))
		s.Must(os.WriteFile("file", nil, 0o600))
		e := exporterOf(t, s.Cluster, "file/proofs")
		e.Await(harness.Has(outcomeSeries("committed", "none")))
		time.Sleep(25 * time.Minute)
		if n := e.Logged("proof is kept only in memory"); n != 1 {
			t.Errorf("%d warnings, want 1", n)
		}
	})
}

func TestBackupKeepsTheProof(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", harness.Fragile)
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Record("orders", 0, "a"))
		s.Command(0, "repair --all --save --backup saved.jsonl")
		compactStateLog(s)
		s.Command(0, "repair --all --execute --backup saved.jsonl", "Kept proof", "Wrote the COMMIT marker")
		mustShow(s, "orders", 0, "a")
	})
}

func TestRestoreDecidesFromKeptProof(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", harness.Fragile)
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Record("orders", 0, "a"))
		s.Command(0, "repair --all --save --backup early.jsonl")
		compactStateLog(s)
		s.Command(0, "repair --all --abort --execute --backup late.jsonl")
		s.Command(1, "restore --backup late.jsonl --execute", "the outcome is unknown")
		s.Command(0, "restore --backup late.jsonl --execute --proof early.jsonl", "Records restored: 1")
		mustShow(s, "orders", 0, "a")
	})
}

func TestLiveTransactionHidesNoCommittedHang(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", harness.Fragile)
		writer := writerOf(s, "app", 1)
		s.LeaveOpen(writer, kgo.TryCommit, harness.Record("orders", 0, "a"))
		s.Begin(writer, "orders", 0, 1)
		s.Command(1, "diagnose --wait 5s", "was committed", "--include unknown --to 0")
		s.Command(0, "repair --all --save --backup saved.jsonl")
		s.End(writer, kgo.TryAbort)
		time.Sleep(time.Second)
		s.Command(0, "restore --backup saved.jsonl --execute", "Records restored: 1", "Skipped 1: the transaction was aborted")
		mustShow(s, "orders", 0, "a")
	})
}

func TestDataInBetweenChangesNoOutcome(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", []int32{2})
		writer := s.Writer("app")
		s.LeaveOpen(writer, kgo.TryCommit, harness.Record("orders", 0, "a"))
		filler := harness.Connect(t, s.Cluster, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
		for range 80 {
			s.Must(filler.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: make([]byte, 900_000)}).FirstErr())
		}
		s.Begin(writer, "orders", 0, 1)
		s.Command(1, "diagnose --wait 5s", "was committed")
		s.EndOffline(writer, kgo.TryAbort)
		s.Command(0, "repair --all", "Outcome: merged")
	})
}
