package command

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/internal/recordbatch"
)

// A running exporter does not decompress such a record, but the commands do.
func TestAnUndeliveredRecordPagesAlthoughItIsTooLargeToDecode(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		exporter := newSite(t, s.cluster)
		writer := connect(t, s.cluster, kgo.TransactionalID("app"), kgo.TransactionTimeout(15*time.Minute),
			kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.ProducerBatchMaxBytes(2*recordbatch.SmallBuffer))
		time.Sleep(time.Second)
		s.leaveOpen(writer, kgo.TryCommit, keyed("a", strings.Repeat("x", recordbatch.SmallBuffer)))
		time.Sleep(time.Minute)
		s.abortNext(writer)
		exporter.mustReport("Undelivered: Undelivered records of transactional ID app: 1,")
		s.command(0, "repair --all --execute --backup saved.jsonl --proof "+exporter.base, "produced again: 1")
		exporter.mustReport()
	})
}
