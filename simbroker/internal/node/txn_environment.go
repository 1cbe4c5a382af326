package node

import (
	"iter"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/fault"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/txn"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// txnEnvironment returns the transaction coordinator's dependencies.
func txnEnvironment(n *Node, brokers *registry, f *fault.Set) txn.Environment {
	return txn.Environment{
		Log:      transactionLog{n},
		Markers:  markerChannel{n, brokers, f},
		IDs:      producerIDs{n},
		Features: features{n},
	}
}

// transactionLog implements txn.Log.
type transactionLog struct{ *Node }

func (b transactionLog) Append(partition int32, records []txn.Record, timeout time.Duration, done func(error)) {
	req := replica.AppendRequest{
		Partition: kafka.TopicPartition{Topic: kafka.TransactionStateTopic, Partition: partition},
		Producer:  kafka.Producer{ID: kafka.NoProducerID, Epoch: kafka.NoProducerEpoch},
		MinISR:    true,
		Timeout:   timeout,
	}
	now := b.Host.Now().UnixMilli()
	for _, r := range records {
		req.Records = append(req.Records, commitlog.Record{TimestampMs: now, Key: r.Key, Value: r.Value})
	}
	if _, err := b.Replicas.Append(req, done); err != nil {
		done(err)
	}
}

func (b transactionLog) Records(partition int32) iter.Seq[txn.Record] {
	return func(yield func(txn.Record) bool) {
		for e := range b.entries(kafka.TopicPartition{Topic: kafka.TransactionStateTopic, Partition: partition}) {
			if !e.Marker && !yield(txn.Record{Key: e.Key, Value: e.Value}) {
				return
			}
		}
	}
}

// producerIDs implements txn.IDs.
type producerIDs struct{ *Node }

func (b producerIDs) Block(done func(kafka.ProducerID, int64, error)) {
	b.agent.AllocateProducerIDs(func(first kafka.ProducerID, count int64) { done(first, count, nil) })
}

// features implements txn.Features.
type features struct{ *Node }

func (b features) TransactionVersion() int16 {
	return b.agent.Image().Features().Levels["transaction.version"]
}
