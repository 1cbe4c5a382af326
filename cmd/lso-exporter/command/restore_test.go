package command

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
)

// abortByHand ends the open transactions of a topic as Kafka's tool does.
func (s *site) abortByHand(topic string) (producer int64) {
	s.t.Helper()
	described, err := s.admin.DescribeProducers(s.t.Context(), kadm.TopicsSet{topic: nil})
	s.must(err)
	described.EachProducer(func(p kadm.DescribedProducer) {
		if p.CurrentTxnStartOffset >= 0 {
			m := kadm.TxnMarkers{ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch, CoordinatorEpoch: max(0, p.CoordinatorEpoch)}
			m.Topics.Add(topic, p.Partition)
			_, err := s.admin.WriteTxnMarkers(s.t.Context(), m)
			s.must(err)
			producer = p.ProducerID
		}
	})
	return producer
}

// lose commits some records, saves them in saved.jsonl and aborts them by hand.
func (s *site) lose(records ...*kgo.Record) {
	s.t.Helper()
	s.leaveOpen(s.writer("app"), kgo.TryCommit, records...)
	s.command(0, "repair --all --save --backup saved.jsonl")
	s.abortByHand(records[0].Topic)
}

func (s *site) configure(topic, name, value string) {
	_, err := s.admin.AlterTopicConfigs(s.t.Context(), []kadm.AlterConfig{{Name: name, Value: &value}}, topic)
	s.must(err)
	time.Sleep(time.Second)
}

func TestRestoreKeepsEveryField(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", fragile, fragile)
		old := time.UnixMilli(time.Now().Add(-30 * 24 * time.Hour).UnixMilli())
		want := []*kgo.Record{
			{Key: []byte{0, 255}, Value: []byte{}, Headers: []kgo.RecordHeader{{Key: "a", Value: []byte("1")}, {Key: "a"}}},
			{Key: []byte{}},
			{Value: []byte(strings.Repeat("v", 700_000))},
		}
		for i, r := range want {
			r.Topic, r.Partition, r.Timestamp = "orders", 1, old.Add(time.Duration(-i)*time.Second)
		}
		s.lose(want...)
		s.command(0, "restore --backup saved.jsonl", "Records to restore to orders-1: 3", "new offsets", "Retention can delete those records at once", "Dry run")
		s.mustShow("orders", 1)
		s.command(0, "restore --backup saved.jsonl --execute", "Records restored: 3")
		got := s.visible("orders", 1)
		for i, w := range want {
			if len(got) != 3 || !reflect.DeepEqual([]any{got[i].Key, got[i].Value}, []any{w.Key, w.Value}) || len(w.Headers) > 0 && !reflect.DeepEqual(got[i].Headers, w.Headers) || !got[i].Timestamp.Equal(w.Timestamp) {
				t.Fatalf("record %d of %d differs", i, len(got))
			}
		}
		s.command(1, "restore --backup saved.jsonl --execute", "already visible")
		// The coordinator remembers the restore after retention has deleted its records.
		_, err := s.admin.DeleteRecords(t.Context(), kadm.Offsets{"orders": {1: {Topic: "orders", Partition: 1, At: -1}}})
		s.must(err)
		s.command(1, "restore --backup saved.jsonl --execute", "already been committed")
	})
}

func TestRestoreToACompactedTopic(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newCompacted(t)
		s.must(s.client.ProduceSync(t.Context(), keyed("b", "earlier")).FirstErr())
		s.lose(keyed("a", "old"), keyed("b", "first"), keyed("b", "second"))
		s.must(s.client.ProduceSync(t.Context(), keyed("a", "new")).FirstErr())
		s.command(0, "restore --backup saved.jsonl --execute", "Records restored: 2", "Skipped 1: the key has a newer value")
		s.mustShow("orders", 0, "earlier", "new", "first", "second")
		s.command(0, "restore --backup saved.jsonl --execute --include superseded", "Records restored: 1")
		s.mustShow("orders", 0, "earlier", "new", "first", "second", "old")
	})
}

// The leader no longer reports the transaction as open, but no consumer has its marker.
func TestRestoreWaitsForAnUnreplicatedMarker(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", []int32{2, 3})
		cl := s.writer("app")
		s.begin(cl, "orders", 0, 1)
		s.command(0, "repair --all --save --backup saved.jsonl")
		defer s.cluster.Install(simbroker.HoldFetches{Topic: "orders"})()
		time.Sleep(time.Second)
		s.end(cl, kgo.TryCommit)
		time.Sleep(time.Second)
		s.command(0, "restore --backup saved.jsonl --include unknown", "has not ended", "nothing to restore")
	})
}

func TestRestoreRefusals(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s, other := newFragile(t, ""), play(t, "commit-then-empty-abort")
		s.create("orders", fragile, fragile)
		s.lose(record("orders", 0, "a"), record("orders", 1, "b"))
		content := s.unchecked()
		s.must(os.WriteFile("cut.jsonl", []byte(strings.Join(strings.SplitAfter(string(content), "\n")[:3], "")), 0o600))
		s.command(1, "restore --backup cut.jsonl --execute", "incomplete")
		s.command(2, "restore --backup saved.jsonl --include visible", "must be unknown")
		for _, topic := range []string{"__consumer_offsets", "__transaction_state", "__share_group_state"} {
			s.command(0, "restore --backup saved.jsonl --source-partition 0 --topic "+topic, "clients cannot write to", "nothing to restore")
		}
		s.command(2, "restore", "--backup FILE is required")

		s.must(os.WriteFile("foreign.jsonl", regexp.MustCompile(`"cluster_id":"`).ReplaceAll(content, []byte(`"cluster_id":"x`)), 0o600))
		other.create("orders", fragile)
		other.command(1, "restore --backup foreign.jsonl --execute", "name the destination with --topic")
		other.command(1, "restore --backup foreign.jsonl --execute --topic orders", "no partition 1")
		other.command(0, "restore --backup foreign.jsonl --execute --topic orders --source-partition 0", "not in this cluster")
		other.command(1, "restore --backup foreign.jsonl --execute --topic orders --source-partition 0 --to 9", "already visible")
		other.mustShow("orders", 0, "a")

		const unknown = "commit-then-empty-abort-t1"
		other.command(0, "repair --all --abort --producer-stopped --execute --backup unknown.jsonl")
		other.command(1, "restore --backup unknown.jsonl --execute", "the outcome is unknown")
		other.command(0, "restore --backup unknown.jsonl --execute --include unknown --from 1", "Records restored: 2")
		other.mustShow(unknown, 0, "record", "record")
	})
}

func TestMergedOffsetsNeedConsent(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", fragile)
		s.commit("billing", "orders", 0, 1)
		cl := s.writer("app")
		for offset, how := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
			id, epoch, err := cl.ProducerID(t.Context())
			s.must(err)
			sent, err := (&kmsg.TxnOffsetCommitRequest{TransactionalID: "app", ProducerID: id, ProducerEpoch: epoch, Group: "billing", Generation: -1,
				Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "orders", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: int64(41 + offset)}}}},
			}).RequestWith(t.Context(), cl)
			s.must(err)
			s.must(kerr.ErrorForCode(sent.Topics[0].Partitions[0].ErrorCode))
			s.leaveOpen(cl, how, record("orders", 0, "v"))
		}
		const command = "repair --topic __consumer_offsets --execute --backup saved.jsonl"
		s.command(1, command, "pass --rewrite")
		s.command(0, command+" --rewrite", "Wrote the ABORT marker", `Group "billing", topic "orders", partition 0: offset 41 (committed)`)
		s.command(1, "restore --backup saved.jsonl --execute", "--reset-offsets", "offset 42 (aborted)")
	})
}

// The repair of a committed transaction releases the originals.
func TestRestoreDoesNotDuplicateAHangingCommit(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", fragile)
		s.create("copies", fragile)
		s.leaveOpen(s.writer("app"), kgo.TryCommit, record("orders", 0, "a"))
		s.command(0, "repair --all --save --backup open.jsonl")
		s.command(1, "restore --backup open.jsonl --include open --execute", "would deliver them twice; repair it")
		s.command(0, "restore --backup open.jsonl --include open --topic copies", "copies-0: 1", "WARNING: The transaction in orders-0 has not ended")
		s.command(0, repairAll)
		s.mustShow("orders", 0, "a")
	})
}

func TestRestoreUnderALowMaximumTimeout(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := play(t, "low-maximum-timeout")
		s.command(0, repairAll, "produced again: 3", "Wrote the ABORT marker")
		s.mustShow("low-maximum-timeout-t1", 0, "record", "record", "record")
	})
}
