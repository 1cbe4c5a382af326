package command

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
)

// writerOf returns a producer that uses a transaction version.
func (s *site) writerOf(id string, version int) *kgo.Client {
	if version == 2 {
		return s.writer(id)
	}
	return connect(s.t, s.cluster, kgo.TransactionalID(id), kgo.TransactionTimeout(15*time.Minute),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MaxVersions(kversion.V3_5_0()))
}

// compactStateLog leaves each transactional ID its last record.
func (s *site) compactStateLog() {
	s.configure("__transaction_state", "cleanup.policy", "compact")
	s.configure("__transaction_state", "segment.ms", "1000")
	s.configure("__transaction_state", "min.cleanable.dirty.ratio", "0")
	for n := range 3 {
		_, _, err := s.writer(fmt.Sprint("roll-", n)).ProducerID(s.t.Context())
		s.must(err)
		time.Sleep(time.Minute)
	}
}

func outcomeSeries(outcome, reason string) page {
	return page{fmt.Sprintf(`kafka_partition_hanging_transaction_outcome{outcome=%q,partition="0",reason=%q,topic="orders"}`, outcome, reason): 1}
}

// exporterOf starts serve. It stops with the test.
func exporterOf(t *testing.T, cluster *simbroker.Cluster, directory string) *site {
	return newSite(t, cluster, "--transactions.proof-directory="+directory)
}

func TestProofOutlastsCompaction(t *testing.T) {
	for _, version := range matrix.Sample([]int{1, 2}, 2) {
		for outcome, how := range map[string]kgo.TransactionEndTry{"committed": kgo.TryCommit, "aborted": kgo.TryAbort} {
			t.Run(fmt.Sprint("version ", version, ", ", outcome), func(t *testing.T) {
				inDirectory(t, func(t *testing.T) {
					s := newFragile(t, "")
					s.create("orders", fragile)
					s.leaveOpen(s.writerOf("app", version), how, record("orders", 0, "secret"))
					first := exporterOf(t, s.cluster, "proofs")
					first.await(has(outcomeSeries(outcome, "none")))
					first.awaitText("/api/v1/conditions", "Outcome: "+outcome+".")
					first.awaitText("/api/v1/incidents", `"transaction_outcome":"`+outcome)
					first.awaitText("/", "outcome "+outcome)
					kept := first.awaitText("/api/v1/proofs?topic=orders&partition=0", `"proof_version":2`)
					if strings.Contains(kept, "secret") || strings.Contains(kept, "c2VjcmV0") {
						t.Errorf("the proof has the record: %s", kept)
					}

					s.compactStateLog()
					s.command(0, "repair --all", "are compacted")
					s.must(os.WriteFile("cut.json", []byte(kept[:len(kept)/2]), 0o600))
					s.command(0, "repair --all --proof cut.json", "Outcome: unknown", "it is truncated")
					s.must(os.WriteFile("edited.json", []byte(strings.Replace(kept, `"app"`, `"other"`, 1)), 0o600))
					s.command(0, "repair --all --proof edited.json", "Outcome: unknown", "checksum does not match")
					s.command(1, "diagnose --proof proofs", "Outcome: "+outcome, "--proof=proofs")

					second := exporterOf(t, s.cluster, "proofs")
					second.await(has(outcomeSeries(outcome, "none")))
					s.command(0, "repair --all --execute --producer-stopped --backup saved.jsonl --proof "+second.base)
					s.mustShow("orders", 0, map[string][]string{"committed": {"secret"}}[outcome]...)
				})
			})
		}
	}
}

func TestUnwritableDirectoryCostsOnlyTheProof(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", fragile)
		s.leaveOpen(s.writer("app"), kgo.TryCommit, record("orders", 0, "a"))
		s.must(os.WriteFile("file", nil, 0o600))
		e := exporterOf(t, s.cluster, "file/proofs")
		e.await(has(outcomeSeries("committed", "none")))
		time.Sleep(25 * time.Minute)
		if n := e.logged("proof is kept only in memory"); n != 1 {
			t.Errorf("%d warnings, want 1", n)
		}
	})
}

func TestBackupKeepsTheProof(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", fragile)
		s.leaveOpen(s.writer("app"), kgo.TryCommit, record("orders", 0, "a"))
		s.command(0, "repair --all --save --backup saved.jsonl")
		s.compactStateLog()
		s.command(0, "repair --all --execute --backup saved.jsonl", "Kept proof", "Wrote the COMMIT marker")
		s.mustShow("orders", 0, "a")
	})
}

func TestRestoreDecidesFromKeptProof(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", fragile)
		s.leaveOpen(s.writer("app"), kgo.TryCommit, record("orders", 0, "a"))
		s.command(0, "repair --all --save --backup early.jsonl")
		s.compactStateLog()
		s.command(0, "repair --all --abort --execute --backup late.jsonl")
		s.command(1, "restore --backup late.jsonl --execute", "the outcome is unknown")
		s.command(0, "restore --backup late.jsonl --execute --proof early.jsonl", "Records restored: 1")
		s.mustShow("orders", 0, "a")
	})
}

func TestLiveTransactionHidesNoCommittedHang(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", fragile)
		writer := s.writerOf("app", 1)
		s.leaveOpen(writer, kgo.TryCommit, record("orders", 0, "a"))
		s.begin(writer, "orders", 0, 1)
		s.command(1, "diagnose --wait 5s", "was committed", "--include unknown --to 0")
		s.command(0, "repair --all --save --backup saved.jsonl")
		s.end(writer, kgo.TryAbort)
		time.Sleep(time.Second)
		s.command(0, "restore --backup saved.jsonl --execute", "Records restored: 1", "Skipped 1: the transaction was aborted")
		s.mustShow("orders", 0, "a")
	})
}

func TestDataInBetweenChangesNoOutcome(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", []int32{2})
		writer := s.writer("app")
		s.leaveOpen(writer, kgo.TryCommit, record("orders", 0, "a"))
		filler := connect(t, s.cluster, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
		for range 80 {
			s.must(filler.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: make([]byte, 900_000)}).FirstErr())
		}
		s.begin(writer, "orders", 0, 1)
		s.command(1, "diagnose --wait 5s", "was committed")
		s.endOffline(writer, kgo.TryAbort)
		s.command(0, "repair --all", "Outcome: merged")
	})
}
