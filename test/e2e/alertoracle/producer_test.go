package alertoracle

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// producer is one session of a transactional ID. A transaction covers partitions 0 and 1 of one topic.
type producer struct {
	*world
	name    string
	as      commitlog.Producing
	output  *topic // of the open transaction; nil between transactions
	written int64  // the offset after the open transaction's last record; 0 for none
}

func (w *world) initProducer(name string) *producer {
	return w.initProducerFor(name, transactionTimeout)
}

func (w *world) initProducerFor(name string, timeout time.Duration) *producer {
	resp := send(w.client, &kmsg.InitProducerIDRequest{Version: 2, TransactionalID: &name, ProducerID: -1, ProducerEpoch: -1,
		TransactionTimeoutMillis: int32(timeout.Milliseconds())},
		func(r *kmsg.InitProducerIDResponse) int16 { return r.ErrorCode })
	session := kafka.Producer{ID: kafka.ProducerID(resp.ProducerID), Epoch: kafka.ProducerEpoch(resp.ProducerEpoch)}
	return &producer{world: w, name: name, as: commitlog.Producing{Producer: session, Transactional: true}}
}

// begin opens a transaction, unless a transaction is open.
func (p *producer) begin(topic string) {
	send(p.client, &kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: p.name, ProducerID: int64(p.as.Producer.ID), ProducerEpoch: int16(p.as.Producer.Epoch),
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{0, 1}}}},
		func(r *kmsg.AddPartitionsToTxnResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
	p.output = p.topics[topic]
}

func (p *producer) inTransaction() bool { return p.output != nil }

// write appends one record to each partition, and returns the offset after that record. All
// partitions have the same offsets.
func (p *producer) write(topic string) (end int64) {
	for n := range partitions {
		p.written = p.writeTo(topic, n)
	}
	p.as.BaseSequence++
	return p.written
}

func (p *producer) writeTo(topic string, partition int) (end int64) {
	record := commitlog.Record{TimestampMs: p.sim.Now().UnixMilli(), Value: []byte("v")}
	return p.produce(topic, partition, p.as, &p.name, []commitlog.Record{record})
}

// end commits or aborts the transaction. Groups then read the committed records, but not the marker.
func (p *producer) end(commit bool) {
	send(p.client, &kmsg.EndTxnRequest{Version: 3, TransactionalID: p.name, ProducerID: int64(p.as.Producer.ID), ProducerEpoch: int16(p.as.Producer.Epoch), Commit: commit},
		func(r *kmsg.EndTxnResponse) int16 { return r.ErrorCode })
	if commit && p.written > 0 {
		for n := range partitions {
			p.output.extend(n, p.written)
		}
	}
	p.output = nil
	p.written = 0
}

// transact commits a transaction with one record for each partition.
func (p *producer) transact(topic string) {
	p.begin(topic)
	p.write(topic)
	p.end(true)
}
