package recovery_test

import (
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// abortByHand ends the open transactions of a topic as Kafka's tool does.
func abortByHand(s *harness.Site, topic string) (producer int64) {
	s.T.Helper()
	described, err := s.Admin.DescribeProducers(s.T.Context(), kadm.TopicsSet{topic: nil})
	s.Must(err)
	described.EachProducer(func(p kadm.DescribedProducer) {
		if p.CurrentTxnStartOffset >= 0 {
			m := kadm.TxnMarkers{ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch, CoordinatorEpoch: max(0, p.CoordinatorEpoch)}
			m.Topics.Add(topic, p.Partition)
			_, err := s.Admin.WriteTxnMarkers(s.T.Context(), m)
			s.Must(err)
			producer = p.ProducerID
		}
	})
	return producer
}

// lose commits some records, saves them in saved.jsonl and aborts them by hand.
func lose(s *harness.Site, records ...*kgo.Record) {
	s.T.Helper()
	s.LeaveOpen(s.Writer("app"), kgo.TryCommit, records...)
	s.Command(0, "repair --all --save --backup saved.jsonl")
	abortByHand(s, records[0].Topic)
}

func TestRestoreKeepsEveryField(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", harness.Fragile, harness.Fragile)
		old := time.UnixMilli(time.Now().Add(-30 * 24 * time.Hour).UnixMilli())
		want := []*kgo.Record{
			{Key: []byte{0, 255}, Value: []byte{}, Headers: []kgo.RecordHeader{{Key: "a", Value: []byte("1")}, {Key: "a"}}},
			{Key: []byte{}},
			{Value: []byte(strings.Repeat("v", 700_000))},
		}
		for i, r := range want {
			r.Topic, r.Partition, r.Timestamp = "orders", 1, old.Add(time.Duration(-i)*time.Second)
		}
		lose(s, want...)
		s.Command(0, "restore --backup saved.jsonl", "Records to restore to orders-1: 3", "new offsets", "Retention can delete those records at once", "Dry run")
		mustShow(s, "orders", 1)
		s.Command(0, "restore --backup saved.jsonl --execute", "Records restored: 3")
		got := visible(s, "orders", 1)
		for i, w := range want {
			if len(got) != 3 || !reflect.DeepEqual([]any{got[i].Key, got[i].Value}, []any{w.Key, w.Value}) || len(w.Headers) > 0 && !reflect.DeepEqual(got[i].Headers, w.Headers) || !got[i].Timestamp.Equal(w.Timestamp) {
				t.Fatalf("record %d of %d differs", i, len(got))
			}
		}
		s.Command(1, "restore --backup saved.jsonl --execute", "already visible")
		// The coordinator remembers the restore after retention has deleted its records.
		_, err := s.Admin.DeleteRecords(t.Context(), kadm.Offsets{"orders": {1: {Topic: "orders", Partition: 1, At: -1}}})
		s.Must(err)
		s.Command(1, "restore --backup saved.jsonl --execute", "already been committed")
	})
}

func TestRestoreToACompactedTopic(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newCompacted(t)
		s.Must(s.Client.ProduceSync(t.Context(), harness.Keyed("b", "earlier")).FirstErr())
		lose(s, harness.Keyed("a", "old"), harness.Keyed("b", "first"), harness.Keyed("b", "second"))
		s.Must(s.Client.ProduceSync(t.Context(), harness.Keyed("a", "new")).FirstErr())
		s.Command(0, "restore --backup saved.jsonl --execute", "Records restored: 2", "Skipped 1: the key has a newer value")
		mustShow(s, "orders", 0, "earlier", "new", "first", "second")
		s.Command(0, "restore --backup saved.jsonl --execute --include superseded", "Records restored: 1")
		mustShow(s, "orders", 0, "earlier", "new", "first", "second", "old")
	})
}

// The leader no longer reports the transaction as open, but no consumer has its marker.
func TestRestoreWaitsForAnUnreplicatedMarker(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", []int32{2, 3})
		cl := s.Writer("app")
		s.Begin(cl, "orders", 0, 1)
		s.Command(0, "repair --all --save --backup saved.jsonl")
		defer s.Cluster.Install(simbroker.HoldFetches{Topic: "orders"})()
		time.Sleep(time.Second)
		s.End(cl, kgo.TryCommit)
		time.Sleep(time.Second)
		s.Command(0, "restore --backup saved.jsonl --include unknown", "has not ended", "nothing to restore")
	})
}

func TestRestoreRefusals(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s, other := harness.NewFragile(t, ""), play(t, "commit-then-empty-abort")
		s.Create("orders", harness.Fragile, harness.Fragile)
		lose(s, harness.Record("orders", 0, "a"), harness.Record("orders", 1, "b"))
		content := unchecked(s)
		s.Must(os.WriteFile("cut.jsonl", []byte(strings.Join(strings.SplitAfter(string(content), "\n")[:3], "")), 0o600))
		s.Command(1, "restore --backup cut.jsonl --execute", "incomplete")
		s.Command(2, "restore --backup saved.jsonl --include visible", "must be unknown")
		for _, topic := range []string{"__consumer_offsets", "__transaction_state", "__share_group_state"} {
			s.Command(0, "restore --backup saved.jsonl --source-partition 0 --topic "+topic, "clients cannot write to", "nothing to restore")
		}
		s.Command(2, "restore", "--backup FILE is required")

		s.Must(os.WriteFile("foreign.jsonl", regexp.MustCompile(`"cluster_id":"`).ReplaceAll(content, []byte(`"cluster_id":"x`)), 0o600))
		other.Create("orders", harness.Fragile)
		other.Command(1, "restore --backup foreign.jsonl --execute", "name the destination with --topic")
		other.Command(1, "restore --backup foreign.jsonl --execute --topic orders", "no partition 1")
		other.Command(0, "restore --backup foreign.jsonl --execute --topic orders --source-partition 0", "not in this cluster")
		other.Command(1, "restore --backup foreign.jsonl --execute --topic orders --source-partition 0 --to 9", "already visible")
		mustShow(other, "orders", 0, "a")

		const unknown = "commit-then-empty-abort-t1"
		other.Command(0, "repair --all --abort --producer-stopped --execute --backup unknown.jsonl")
		other.Command(1, "restore --backup unknown.jsonl --execute", "the outcome is unknown")
		other.Command(0, "restore --backup unknown.jsonl --execute --include unknown --from 1", "Records restored: 2")
		mustShow(other, unknown, 0, "record", "record")
	})
}

func TestMergedOffsetsNeedConsent(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", harness.Fragile)
		s.Commit("billing", "orders", 0, 1)
		cl := s.Writer("app")
		for offset, how := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
			id, epoch, err := cl.ProducerID(t.Context())
			s.Must(err)
			sent, err := (&kmsg.TxnOffsetCommitRequest{TransactionalID: "app", ProducerID: id, ProducerEpoch: epoch, Group: "billing", Generation: -1,
				Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "orders", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: int64(41 + offset)}}}},
			}).RequestWith(t.Context(), cl)
			s.Must(err)
			s.Must(kerr.ErrorForCode(sent.Topics[0].Partitions[0].ErrorCode))
			s.LeaveOpen(cl, how, harness.Record("orders", 0, "v"))
		}
		const command = "repair --topic __consumer_offsets --execute --backup saved.jsonl"
		s.Command(1, command, "pass --rewrite")
		s.Command(0, command+" --rewrite", "Wrote the ABORT marker", `Group "billing", topic "orders", partition 0: offset 41 (committed)`)
		s.Command(1, "restore --backup saved.jsonl --execute", "--reset-offsets", "offset 42 (aborted)")
	})
}

// The repair of a committed transaction releases the originals.
func TestRestoreDoesNotDuplicateAHangingCommit(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", harness.Fragile)
		s.Create("copies", harness.Fragile)
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Record("orders", 0, "a"))
		s.Command(0, "repair --all --save --backup open.jsonl")
		s.Command(1, "restore --backup open.jsonl --include open --execute", "would deliver them twice; repair it")
		s.Command(0, "restore --backup open.jsonl --include open --topic copies", "copies-0: 1", "WARNING: The transaction in orders-0 has not ended")
		s.Command(0, repairAll)
		mustShow(s, "orders", 0, "a")
	})
}

func TestRestoreUnderALowMaximumTimeout(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := play(t, "low-maximum-timeout")
		s.Command(0, repairAll, "produced again: 3", "Wrote the ABORT marker")
		mustShow(s, "low-maximum-timeout-t1", 0, "record", "record", "record")
	})
}
