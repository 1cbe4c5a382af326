// Package rawclient builds a producer's requests one at a time. Unlike a client library, it lets a
// test choose the timing and order of requests, and works on the simulated clock. The test sends
// each request over its own transport.
package rawclient

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// produceTimeout is long enough for a real broker on a busy machine.
const produceTimeout = time.Minute

// The request versions select the transaction protocol (KIP-890).
const (
	produceOfProtocol1, produceOfProtocol2 = 11, 12
	endTxnOfProtocol1, endTxnOfProtocol2   = 4, 5
)

// A Producer is the state of a transactional producer. Pass each response to Apply.
type Producer struct {
	TransactionalID string
	// Protocol2 selects transaction protocol 2: Produce adds its partitions, and EndTxn raises the epoch.
	Protocol2 bool

	// ID and Epoch are assigned by the coordinator.
	ID    int64
	Epoch int16

	sequences      map[topicPartition]int32
	unacknowledged int32 // records per partition in the last Produce request
}

type topicPartition struct {
	topic     string
	partition int32
}

// Init returns the request that starts a session, and aborts the transaction of the previous one.
func (p *Producer) Init(timeout time.Duration) *kmsg.InitProducerIDRequest {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.Version = 4
	req.TransactionalID = new(p.TransactionalID)
	req.TransactionTimeoutMillis = int32(timeout.Milliseconds())
	return req
}

// AddPartitions returns the request that precedes a partition's first write under protocol 1.
func (p *Producer) AddPartitions(topic string, partitions ...int32) *kmsg.AddPartitionsToTxnRequest {
	return &kmsg.AddPartitionsToTxnRequest{
		Version: 3, TransactionalID: p.TransactionalID, ProducerID: p.ID, ProducerEpoch: p.Epoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: partitions}},
	}
}

// Produce returns a request that writes the records to each partition, in the transaction.
func (p *Producer) Produce(records []commitlog.Record, topic string, partitions ...int32) *kmsg.ProduceRequest {
	session := kafka.Producer{ID: kafka.ProducerID(p.ID), Epoch: kafka.ProducerEpoch(p.Epoch)}
	req := produce(records, topic, partitions, func(partition int32) commitlog.Producing {
		return commitlog.Producing{Producer: session, BaseSequence: p.sequences[topicPartition{topic, partition}], Transactional: true}
	})
	req.TransactionID = new(p.TransactionalID)
	if p.Protocol2 {
		req.Version = produceOfProtocol2
	}
	p.unacknowledged = int32(len(records))
	return req
}

// End returns the request that commits or aborts the transaction.
func (p *Producer) End(commit bool) *kmsg.EndTxnRequest {
	req := &kmsg.EndTxnRequest{Version: endTxnOfProtocol1, TransactionalID: p.TransactionalID, ProducerID: p.ID, ProducerEpoch: p.Epoch, Commit: commit}
	if p.Protocol2 {
		req.Version = endTxnOfProtocol2
	}
	return req
}

// Apply updates the producer from the response to its last request, and returns the first error
// code. A rejected request changes nothing, so the test can retry it.
func (p *Producer) Apply(resp kmsg.Response) (code int16) {
	switch r := resp.(type) {
	case *kmsg.InitProducerIDResponse:
		code = r.ErrorCode
		if code == 0 {
			p.startEpoch(r.ProducerID, r.ProducerEpoch)
		}
	case *kmsg.AddPartitionsToTxnResponse:
		for _, result := range r.Topics[0].Partitions {
			code = cmp.Or(code, result.ErrorCode)
		}
	case *kmsg.ProduceResponse:
		code = p.acknowledge(r.Topics[0])
	case *kmsg.EndTxnResponse:
		code = r.ErrorCode
		if code == 0 && p.Protocol2 {
			p.startEpoch(r.ProducerID, r.ProducerEpoch)
		}
	default:
		panic(fmt.Sprintf("rawclient: a producer does not expect a %T", resp))
	}
	return code
}

// acknowledge advances the sequences once all partitions have succeeded. Until then, a retry
// repeats the same batches, and brokers ignore the duplicates.
func (p *Producer) acknowledge(topic kmsg.ProduceResponseTopic) (code int16) {
	for _, result := range topic.Partitions {
		if result.ErrorCode != 0 {
			return result.ErrorCode
		}
	}
	for _, result := range topic.Partitions {
		p.sequences[topicPartition{topic.Topic, result.Partition}] += p.unacknowledged
	}
	return 0
}

func (p *Producer) startEpoch(id int64, epoch int16) {
	p.ID, p.Epoch = id, epoch
	p.sequences = make(map[topicPartition]int32)
}

// Produce returns a request that writes the records to each partition, without a producer ID.
func Produce(records []commitlog.Record, topic string, partitions ...int32) *kmsg.ProduceRequest {
	return produce(records, topic, partitions, func(int32) commitlog.Producing { return commitlog.Plainly() })
}

func produce(records []commitlog.Record, topic string, partitions []int32, header func(partition int32) commitlog.Producing) *kmsg.ProduceRequest {
	data := kmsg.ProduceRequestTopic{Topic: topic}
	for _, partition := range partitions {
		batch := commitlog.Build(header(partition), records)
		data.Partitions = append(data.Partitions, kmsg.ProduceRequestTopicPartition{Partition: partition, Records: batch.Raw})
	}
	return &kmsg.ProduceRequest{Version: produceOfProtocol1, Acks: -1, TimeoutMillis: int32(produceTimeout.Milliseconds()), Topics: []kmsg.ProduceRequestTopic{data}}
}

// Records returns n records with a timestamp, no key and the value "v".
func Records(n int, at time.Time) []commitlog.Record {
	return slices.Repeat([]commitlog.Record{{TimestampMs: at.UnixMilli(), Value: []byte("v")}}, n)
}
