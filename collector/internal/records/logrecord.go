package records

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/internal/txnlog"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A logRecord is a record of __transaction_state, before it is decoded.
type logRecord struct {
	key, value []byte
	appended   time.Time
}

// parseRecord decodes a record, and the topics of its transaction. The ID is empty for a record of another type.
func parseRecord(r logRecord) (record lag.TransactionRecord, topics []string, err error) {
	var value txnlog.Record
	err = value.Decode(r.key, r.value)
	record = lag.TransactionRecord{ID: value.TransactionalID, Appended: r.appended}
	if !value.HasState {
		return record, nil, err
	}
	record.State, record.Timeout = logStates[value.State], time.Duration(value.TimeoutMillis)*time.Millisecond
	record.Start, record.LastUpdate = kafka.Time(value.StartTimestamp), kafka.Time(value.LastUpdateTimestamp)
	topics = make([]string, len(value.Topics))
	for i, topic := range value.Topics {
		topics[i] = topic.Topic
		record.Partitions += len(topic.Partitions)
		if record.State.Preparing() {
			record.Outputs = lag.AppendOutputs(record.Outputs, topic.Topic, topic.Partitions)
		}
	}
	if record.State == lag.PrepareAbort {
		record.AbortedOn = topics
	}
	record.CommitsOffsets = record.State == lag.PrepareCommit && slices.Contains(topics, kafka.ConsumerOffsetsTopic)
	return record, topics, nil
}

var logStates = map[kmsg.TransactionState]lag.TransactionState{
	kmsg.TransactionStateEmpty: lag.Empty, kmsg.TransactionStateOngoing: lag.Ongoing,
	kmsg.TransactionStatePrepareCommit: lag.PrepareCommit, kmsg.TransactionStatePrepareAbort: lag.PrepareAbort,
	kmsg.TransactionStateCompleteCommit: lag.CompleteCommit, kmsg.TransactionStateCompleteAbort: lag.CompleteAbort,
	kmsg.TransactionStateDead: "Dead", kmsg.TransactionStatePrepareEpochFence: "PrepareEpochFence",
}
