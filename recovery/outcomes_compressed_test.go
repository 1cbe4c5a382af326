package recovery_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/internal/recordbatch"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// A running exporter does not decompress such a record, but the commands do.
func TestAnUndeliveredRecordPagesAlthoughItIsTooLargeToDecode(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		exporter := harness.NewSite(t, s.Cluster)
		writer := harness.Connect(t, s.Cluster, kgo.TransactionalID("app"), kgo.TransactionTimeout(15*time.Minute),
			kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.ProducerBatchMaxBytes(2*recordbatch.SmallBuffer))
		time.Sleep(time.Second)
		s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", strings.Repeat("x", recordbatch.SmallBuffer)))
		time.Sleep(time.Minute)
		abortNext(s, writer)
		mustReport(exporter, "Undelivered: Undelivered records of transactional ID app: 1,")
		s.Command(0, "repair --all --execute --backup saved.jsonl --proof "+exporter.URL, "produced again: 1")
		mustReport(exporter)
	})
}

// Its key has a newer value, which the exporter cannot see.
func TestARecordThatIsTooLargeToDecodeIsUncheckedInACompactedTopic(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		s.Configure("orders", "cleanup.policy", "compact")
		exporter := harness.NewSite(t, s.Cluster)
		writer := harness.Connect(t, s.Cluster, kgo.TransactionalID("app"), kgo.TransactionTimeout(15*time.Minute),
			kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.ProducerBatchMaxBytes(2*recordbatch.SmallBuffer))
		time.Sleep(time.Second)
		s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", strings.Repeat("x", recordbatch.SmallBuffer)))
		time.Sleep(time.Minute)
		abortNext(s, writer)
		s.Must(s.Client.ProduceSync(t.Context(), harness.Keyed("a", "newer")).FirstErr())
		time.Sleep(11 * time.Minute)
		mustReport(exporter, "Unchecked: It began at offset 0.")
		s.Command(0, "repair --all --proof "+exporter.URL, nothingToRepair)
	})
}
