package alertoracle

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// producer is one session of a transactional ID.
type producer struct {
	client
	name string
	as   commitlog.Producing
}

func (c client) initProducer(name string) *producer {
	return c.initProducerFor(name, transactionTimeout)
}

func (c client) initProducerFor(name string, timeout time.Duration) *producer {
	resp := send(c, &kmsg.InitProducerIDRequest{Version: 2, TransactionalID: &name, ProducerID: -1, ProducerEpoch: -1,
		TransactionTimeoutMillis: int32(timeout.Milliseconds())},
		func(r *kmsg.InitProducerIDResponse) int16 { return r.ErrorCode })
	return &producer{c, name, commitlog.Producing{Producer: kafka.Producer{ID: kafka.ProducerID(resp.ProducerID), Epoch: kafka.ProducerEpoch(resp.ProducerEpoch)}, Transactional: true}}
}

func (p *producer) begin(topic string) {
	send(p.client, &kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: p.name, ProducerID: int64(p.as.Producer.ID), ProducerEpoch: int16(p.as.Producer.Epoch),
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{0, 1}}}},
		func(r *kmsg.AddPartitionsToTxnResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
}

// write appends one record to each partition. All partitions have the same offsets.
func (p *producer) write(topic string) (end int64) {
	for n := range int32(partitions) {
		end = p.produce(topic, n, p.as, &p.name)
	}
	p.as.BaseSequence++
	return end
}

func (p *producer) end(commit bool) {
	send(p.client, &kmsg.EndTxnRequest{Version: 3, TransactionalID: p.name, ProducerID: int64(p.as.Producer.ID), ProducerEpoch: int16(p.as.Producer.Epoch), Commit: commit},
		func(r *kmsg.EndTxnResponse) int16 { return r.ErrorCode })
}
