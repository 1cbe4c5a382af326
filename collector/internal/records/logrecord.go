package records

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A logRecord is a record of __transaction_state, before it is decoded.
type logRecord struct {
	key, value []byte
	appended   time.Time
}

// parseRecord decodes a record. The ID is empty for a record of another type.
func parseRecord(r logRecord) (record lag.TransactionRecord, err error) {
	var key kmsg.TxnMetadataKey
	if key.ReadFrom(r.key) != nil || key.Version != 0 {
		return record, nil
	}
	record = lag.TransactionRecord{ID: key.TransactionalID, Appended: r.appended}
	if r.value == nil {
		return record, nil
	}
	var value kmsg.TxnMetadataValue
	if value.ReadFrom(r.value) != nil || value.Version > 1 { // kmsg accepts future versions
		return record, errors.New("unknown record format")
	}
	record.State, record.Timeout = logStates[value.State], time.Duration(value.TimeoutMillis)*time.Millisecond
	record.Start, record.LastUpdate = kafka.Time(value.StartTimestamp), kafka.Time(value.LastUpdateTimestamp)
	for _, topic := range value.Topics {
		record.Partitions += len(topic.Partitions)
	}
	if record.State == lag.PrepareAbort {
		names := make([]string, len(value.Topics))
		for i, topic := range value.Topics {
			names[i] = topic.Topic
		}
		record.AbortedOn = names
	}
	return record, nil
}

var logStates = map[kmsg.TransactionState]lag.TransactionState{
	kmsg.TransactionStateEmpty: lag.Empty, kmsg.TransactionStateOngoing: lag.Ongoing,
	kmsg.TransactionStatePrepareCommit: lag.PrepareCommit, kmsg.TransactionStatePrepareAbort: lag.PrepareAbort,
	kmsg.TransactionStateCompleteCommit: lag.CompleteCommit, kmsg.TransactionStateCompleteAbort: lag.CompleteAbort,
	kmsg.TransactionStateDead: "Dead", kmsg.TransactionStatePrepareEpochFence: "PrepareEpochFence",
}
