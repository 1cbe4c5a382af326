package recovery_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// These tests cover the requests that write and commit the copies of a restore.

func atProduce(key kmsg.Key) bool { return key == kmsg.Produce }

func TestARestoreFailsIfAWriteIsRefused(t *testing.T) {
	for text, c := range map[string]struct {
		before func(kmsg.Key) bool
		api    kmsg.Key
		err    kafka.Error
	}{
		"the topic rejects a batch as too large":        {atProduce, kmsg.Produce, kafka.ErrMessageTooLarge},
		"the copies may or may not have been committed": {atCommit(), kmsg.EndTxn, kafka.ErrInvalidProducerIDMapping},
	} {
		onOrders(t, func(s *harness.Site) {
			lose(s, harness.Keyed("a", "1"))
			commandWith(s, 1, restoreAll, c.before, func() {
				s.Cluster.Install(simbroker.FailRequests{APIs: []kmsg.Key{c.api}, Err: c.err, Times: 1})
			}, text)
			mustShow(s, "orders", 0)
			s.Command(0, restoreAll)
			mustShow(s, "orders", 0, "1")
		})
	}
}

// The leader applies min.insync.replicas only to a request with acks=all.
func TestNoCopyIsWrittenToTooFewReplicas(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3}, "orders")
		lose(n.Site, harness.Keyed("a", "1"))
		n.Configure("orders", "min.insync.replicas", "2")
		n.Must(n.Cluster.Stop(3))
		n.Command(1, restoreAll, "NOT_ENOUGH_REPLICAS")
	})
}

// The new log has no record at the saved offset, so only the topic ID shows that it is another one.
func TestNoCopyGoesToARecreatedTopicUnasked(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		lose(s, harness.Keyed("a", "1"))
		_, err := s.Admin.DeleteTopics(s.T.Context(), "orders")
		s.Must(err)
		s.Create("orders", harness.Fragile)
		s.CommitAs("other", harness.Keyed("b", "2"))
		time.Sleep(time.Second)
		purge(s)
		s.Command(1, restoreAll+" --include=deleted", "re-created or truncated")
		mustShow(s, "orders", 0)
	})
}

func TestARestoreOfAnEarlyBackupDoesNotSettleTheTransaction(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		writer := s.Writer("app")
		s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"))
		s.Command(0, "repair --all --save --backup saved.jsonl")
		s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("b", "2"))
		abortByHand(s, "orders")
		s.Command(0, restoreAll, "Records restored: 1")
		purge(s)
		s.Command(1, checkHang)
	})
}
