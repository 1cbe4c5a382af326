package records

import (
	"bytes"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Decoding a record of __transaction_state never returns more data than the record contains.
func FuzzTransactionRecord(f *testing.F) {
	key := (&kmsg.TxnMetadataKey{TransactionalID: "billing"}).AppendTo(nil)
	for version := range int16(3) {
		value := kmsg.TxnMetadataValue{Version: version, State: kmsg.TransactionStateOngoing, Topics: []kmsg.TxnMetadataValueTopic{{Topic: "orders", Partitions: []int32{0, 1}}}}
		f.Add(key, value.AppendTo(nil))
	}
	f.Fuzz(func(t *testing.T, key, value []byte) {
		record, _, err := parseRecord(logRecord{key: key, value: value})
		if !bytes.Contains(key, []byte(record.ID)) || 4*record.Partitions > len(value) || err != nil && record.State != "" {
			t.Errorf("%+v, %v", record, err)
		}
	})
}
