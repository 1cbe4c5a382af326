package diagnose_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// relay writes a record and commits a group's offset in one transaction.
func relay(s *harness.Site, group, from string, offset int64, to string) {
	s.T.Helper()
	id := group + "-0"
	cl := s.Writer(id)
	s.Begin(cl, to, 0, 1)
	producer, epoch, err := cl.ProducerID(s.T.Context())
	if err != nil {
		s.T.Fatal(err)
	}
	resp, err := (&kmsg.TxnOffsetCommitRequest{
		TransactionalID: id, Group: group, ProducerID: producer, ProducerEpoch: epoch, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: from, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset, LeaderEpoch: -1}}}},
	}).RequestWith(s.T.Context(), cl)
	if err != nil || resp.Topics[0].Partitions[0].ErrorCode != 0 {
		s.T.Fatalf("commit for %s: %v, %+v", group, err, resp)
	}
	s.End(cl, kgo.TryCommit)
	time.Sleep(time.Second)
}

// A transaction blocks the first stage of a pipeline. The groups behind it are caught up, but
// starve. A healthy pipeline stores its offsets in the same partition of __consumer_offsets.
func TestDiagnoseFollowsAPipeline(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewUnmonitored(t, map[string]string{"offsets.topic.num.partitions": "1"})
		for _, topic := range []string{"orders", "priced", "invoices", "totals", "clicks", "sessions"} {
			s.Create(topic, harness.Everywhere(1))
		}
		s.Produce("orders", 0, 1)
		s.Commit("pricing", "orders", 0, 0)
		s.Produce("clicks", 0, 1)
		relay(s, "pricing", "orders", 1, "priced")
		relay(s, "invoicing", "priced", 2, "invoices")
		relay(s, "summing", "priced", 2, "totals")
		relay(s, "tracking", "clicks", 1, "sessions")
		for group, topic := range map[string]string{"mailing": "invoices", "reporting": "totals", "analytics": "sessions"} {
			s.Commit(group, topic, 0, 2)
		}
		s.Diagnose("--group=mailing").MustSay(t, 0, `^HEALTHY`)
		s.Begin(s.Writer("import-7"), "orders", 0, 1)
		time.Sleep(2 * time.Minute)
		s.Produce("totals", 0, 1) // by another producer
		s.Commit("reporting", "totals", 0, 3)
		time.Sleep(time.Second)

		starved := `^Group mailing on invoices: its input has stopped, downstream of the blocked group pricing
  Cause: +transaction import-7 \(ongoing\) has blocked orders-0 for 2 m.*
  Path: +orders -> group pricing \(producer \d+\) -> priced -> group invoicing\s+\(producer\s+\d+\)\s+->\s+invoices$`
		s.Diagnose("--group=mailing").MustSay(t, 1, `^HELD BACK: 1 group is downstream of a blocked application$`, starved)
		for _, selection := range [][]string{nil, {"--group=pricing"}, {"--topic=orders"}, {"--transactional-id=import-7"}} {
			d := s.Diagnose(selection...)
			d.MustSay(t, 1, `4 groups are downstream`, starved, `^Group invoicing on priced: its input has stopped`,
				`^Group reporting on totals: a part of its input is held back`, `^  - The output of groups mailing and reporting is not followed`)
			if strings.Contains(d.Stdout, "Group analytics on sessions:") {
				t.Errorf("%v: another pipeline is named:\n%s", selection, d.Stdout)
			}
		}
		s.Diagnose("--group=analytics").MustSay(t, 0, `^HEALTHY`)
	})
}
