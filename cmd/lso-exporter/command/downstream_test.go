package command

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// relay writes a record and commits a group's offset in one transaction.
func (s *site) relay(group, from string, offset int64, to string) {
	s.t.Helper()
	id := group + "-0"
	cl := s.writer(id)
	s.begin(cl, to, 0, 1)
	producer, epoch, err := cl.ProducerID(s.t.Context())
	if err != nil {
		s.t.Fatal(err)
	}
	resp, err := (&kmsg.TxnOffsetCommitRequest{
		TransactionalID: id, Group: group, ProducerID: producer, ProducerEpoch: epoch, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: from, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset, LeaderEpoch: -1}}}},
	}).RequestWith(s.t.Context(), cl)
	if err != nil || resp.Topics[0].Partitions[0].ErrorCode != 0 {
		s.t.Fatalf("commit for %s: %v, %+v", group, err, resp)
	}
	s.end(cl, kgo.TryCommit)
	time.Sleep(time.Second)
}

// A transaction blocks the first stage of a pipeline. The groups behind it are caught up, but
// starve. A healthy pipeline stores its offsets in the same partition of __consumer_offsets.
func TestDiagnoseFollowsAPipeline(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newUnmonitored(t, map[string]string{"offsets.topic.num.partitions": "1"})
		for _, topic := range []string{"orders", "priced", "invoices", "totals", "clicks", "sessions"} {
			s.create(topic, everywhere(1))
		}
		s.produce("orders", 0, 1)
		s.commit("pricing", "orders", 0, 0)
		s.produce("clicks", 0, 1)
		s.relay("pricing", "orders", 1, "priced")
		s.relay("invoicing", "priced", 2, "invoices")
		s.relay("summing", "priced", 2, "totals")
		s.relay("tracking", "clicks", 1, "sessions")
		for group, topic := range map[string]string{"mailing": "invoices", "reporting": "totals", "analytics": "sessions"} {
			s.commit(group, topic, 0, 2)
		}
		s.diagnose("--group=mailing").mustSay(t, 0, `^HEALTHY`)
		s.begin(s.writer("import-7"), "orders", 0, 1)
		time.Sleep(2 * time.Minute)
		s.produce("totals", 0, 1) // by another producer
		s.commit("reporting", "totals", 0, 3)
		time.Sleep(time.Second)

		starved := `^Group mailing on invoices: its input has stopped, downstream of the blocked group pricing
  Cause: +transaction import-7 \(ongoing\) has blocked orders-0 for 2 m.*
  Path: +orders -> group pricing \(producer \d+\) -> priced -> group invoicing\s+\(producer\s+\d+\)\s+->\s+invoices$`
		s.diagnose("--group=mailing").mustSay(t, 1, `^HELD BACK: 1 group is downstream of a blocked application$`, starved)
		for _, selection := range [][]string{nil, {"--group=pricing"}, {"--topic=orders"}, {"--transactional-id=import-7"}} {
			d := s.diagnose(selection...)
			d.mustSay(t, 1, `4 groups are downstream`, starved, `^Group invoicing on priced: its input has stopped`,
				`^Group reporting on totals: a part of its input is held back`, `^  - The output of groups mailing and reporting is not followed`)
			if strings.Contains(d.stdout, "Group analytics on sessions:") {
				t.Errorf("%v: another pipeline is named:\n%s", selection, d.stdout)
			}
		}
		s.diagnose("--group=analytics").mustSay(t, 0, `^HEALTHY`)
	})
}
