package collector

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker"
	simkafka "github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// testProducer drives a transactional producer with transaction version 1.
type testProducer struct {
	cluster    *cluster
	id         string
	producerID int64
	epoch      int16
}

// stateTopic returns __transaction_state, and creates it if necessary. Each broker leads
// one partition, beginning with broker 2. With three to five brokers, broker 2 coordinates
// the ID x and broker 3 the ID y.
func (c *cluster) stateTopic() *testTopic {
	if c.topics[kafka.TransactionStateTopic] == nil {
		leaders := slices.Concat(c.brokers[1:], c.brokers[:1])
		c.placed(kafka.TransactionStateTopic, slices.Collect(slices.Chunk(leaders, 1))...)
	}
	return c.topics[kafka.TransactionStateTopic]
}

// producer initializes a transactional ID.
func (c *cluster) producer(id string, timeout time.Duration) *testProducer {
	p := &testProducer{cluster: c, id: id}
	req := &kmsg.InitProducerIDRequest{Version: 4, TransactionalID: &id, TransactionTimeoutMillis: int32(timeout.Milliseconds()), ProducerID: -1, ProducerEpoch: -1}
	resp := send(c, p.coordinator(), req, func(r *kmsg.InitProducerIDResponse) int16 { return r.ErrorCode })
	if resp.ProducerID == 0 { // batchOf reserves 0 for plain batches
		p.forget()
		return c.producer(id, timeout)
	}
	p.producerID, p.epoch = resp.ProducerID, resp.ProducerEpoch
	return p
}

// transaction opens a transaction with two records and a one-minute timeout.
func (c *cluster) transaction(id string, topic *testTopic, partition int32) *testProducer {
	return c.producer(id, time.Minute).add(topic, partition).write(topic, partition)
}

// hangingTransaction writes two records after their transaction was aborted.
func (c *cluster) hangingTransaction(id string, topic *testTopic, partition int32) *testProducer {
	return c.producer(id, time.Minute).add(topic, partition).end(kgo.TryAbort).write(topic, partition)
}

func (p *testProducer) coordinator() int32 {
	leaders := p.cluster.stateTopic().leaders
	return leaders[simkafka.PartitionFor(p.id, int32(len(leaders)))]
}

// add adds partitions to the transaction, by default all.
func (p *testProducer) add(topic *testTopic, partitions ...int32) *testProducer {
	req := &kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: p.id, ProducerID: p.producerID, ProducerEpoch: p.epoch}
	req.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic.name, Partitions: topic.orAll(partitions)}}
	send(p.cluster, p.coordinator(), req, func(r *kmsg.AddPartitionsToTxnResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
	return p
}

// write appends the producer's first two records to partitions, by default to all.
func (p *testProducer) write(topic *testTopic, partitions ...int32) *testProducer {
	topic.write(batchOf{last: 1, producer: p.producerID, epoch: p.epoch}, partitions...)
	return p
}

func (p *testProducer) end(commit kgo.TransactionEndTry) *testProducer {
	req := &kmsg.EndTxnRequest{Version: 3, TransactionalID: p.id, ProducerID: p.producerID, ProducerEpoch: p.epoch, Commit: bool(commit)}
	send(p.cluster, p.coordinator(), req, func(r *kmsg.EndTxnResponse) int16 { return r.ErrorCode })
	return p
}

// forget deletes the coordinator's state for the ID.
func (p *testProducer) forget() {
	p.cluster.simulator.Install(simbroker.ForgetTransactionalID{ID: p.id})
}

// failCoordinator makes a broker reject requests to list and describe transactions.
func (c *cluster) failCoordinator(broker simkafka.BrokerID, err simkafka.Error) (remove func()) {
	return c.fail(broker, err, kmsg.ListTransactions, kmsg.DescribeTransactions)
}
