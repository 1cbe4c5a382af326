package command

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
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
		onOrders(t, func(s *site) {
			s.lose(keyed("a", "1"))
			s.commandWith(1, restoreAll, c.before, func() {
				s.cluster.Install(simbroker.FailRequests{APIs: []kmsg.Key{c.api}, Err: c.err, Times: 1})
			}, text)
			s.mustShow("orders", 0)
			s.command(0, restoreAll)
			s.mustShow("orders", 0, "1")
		})
	}
}

// The leader applies min.insync.replicas only to a request with acks=all.
func TestNoCopyIsWrittenToTooFewReplicas(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3}, "orders")
		n.lose(keyed("a", "1"))
		n.configure("orders", "min.insync.replicas", "2")
		n.must(n.cluster.Stop(3))
		n.command(1, restoreAll, "NOT_ENOUGH_REPLICAS")
	})
}

// The new log has no record at the saved offset, so only the topic ID shows that it is another one.
func TestNoCopyGoesToARecreatedTopicUnasked(t *testing.T) {
	onOrders(t, func(s *site) {
		s.lose(keyed("a", "1"))
		_, err := s.admin.DeleteTopics(s.t.Context(), "orders")
		s.must(err)
		s.create("orders", fragile)
		s.commitAs("other", keyed("b", "2"))
		time.Sleep(time.Second)
		s.purge()
		s.command(1, restoreAll+" --include=deleted", "re-created or truncated")
		s.mustShow("orders", 0)
	})
}

func TestARestoreOfAnEarlyBackupDoesNotSettleTheTransaction(t *testing.T) {
	onOrders(t, func(s *site) {
		writer := s.writer("app")
		s.leaveOpen(writer, kgo.TryCommit, keyed("a", "1"))
		s.command(0, "repair --all --save --backup saved.jsonl")
		s.leaveOpen(writer, kgo.TryCommit, keyed("b", "2"))
		s.abortByHand("orders")
		s.command(0, restoreAll, "Records restored: 1")
		s.purge()
		s.command(1, checkHang)
	})
}
