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

// parseRecord decodes a record, and the topics of its transaction. The ID is empty for a record of another type.
func parseRecord(r logRecord) (record lag.TransactionRecord, topics []string, err error) {
	var key kmsg.TxnMetadataKey
	if key.ReadFrom(r.key) != nil || key.Version != 0 {
		return record, nil, nil
	}
	record = lag.TransactionRecord{ID: key.TransactionalID, Appended: r.appended}
	if r.value == nil {
		return record, nil, nil
	}
	var value kmsg.TxnMetadataValue
	if value.ReadFrom(r.value) != nil || value.Version > 1 { // kmsg accepts future versions
		return record, nil, errors.New("unknown record format")
	}
	record.State, record.Timeout = logStates[value.State], time.Duration(value.TimeoutMillis)*time.Millisecond
	record.Start, record.LastUpdate = kafka.Time(value.StartTimestamp), kafka.Time(value.LastUpdateTimestamp)
	topics = make([]string, len(value.Topics))
	for i, topic := range value.Topics {
		topics[i] = topic.Topic
		record.Partitions += len(topic.Partitions)
	}
	if record.State == lag.PrepareAbort {
		record.AbortedOn = topics
	}
	return record, topics, nil
}

var logStates = map[kmsg.TransactionState]lag.TransactionState{
	kmsg.TransactionStateEmpty: lag.Empty, kmsg.TransactionStateOngoing: lag.Ongoing,
	kmsg.TransactionStatePrepareCommit: lag.PrepareCommit, kmsg.TransactionStatePrepareAbort: lag.PrepareAbort,
	kmsg.TransactionStateCompleteCommit: lag.CompleteCommit, kmsg.TransactionStateCompleteAbort: lag.CompleteAbort,
	kmsg.TransactionStateDead: "Dead", kmsg.TransactionStatePrepareEpochFence: "PrepareEpochFence",
}
