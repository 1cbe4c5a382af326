package node

import (
	"iter"

	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// entries iterates over the local log of an internal partition.
func (n *Node) entries(tp kafka.TopicPartition) iter.Seq[group.Entry] {
	return func(yield func(group.Entry) bool) {
		log := n.Replicas.Log(tp)
		if log == nil {
			return
		}
		for batch := range log.Batches(log.LogStartOffset()) {
			if !yieldBatch(batch, yield) {
				return
			}
		}
	}
}

func yieldBatch(batch commitlog.Batch, yield func(group.Entry) bool) bool {
	e := group.Entry{Producer: kafka.Producer{ID: kafka.NoProducerID, Epoch: kafka.NoProducerEpoch}}
	if batch.Attributes.IsTransactional() {
		e.Producer = batch.Producer
	}
	if m, ok := batch.Marker(); ok {
		e.Offset, e.Marker, e.Commit = batch.BaseOffset, true, m.Commit
		return yield(e)
	}
	records, err := batch.Records()
	if err != nil {
		return true // skip an unreadable batch, as Kafka does
	}
	for _, r := range records {
		e.Offset, e.Record = r.Offset, group.Record{Key: r.Key, Value: r.Value}
		if !yield(e) {
			return false
		}
	}
	return true
}
