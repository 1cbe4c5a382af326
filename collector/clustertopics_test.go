package collector

import (
	"bytes"
	"cmp"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// testTopic is a topic of a simulated cluster.
type testTopic struct {
	cluster *cluster
	name    string
	id      lag.TopicID
	leaders []int32 // by partition
}

// strayProducer is a producer ID that no coordinator knows.
const strayProducer = 1_000_000

// placed creates an empty topic whose partition i is on the brokers replicas[i].
func (c *cluster) placed(name string, replicas ...[]int32) *testTopic {
	req := kit.CreateTopics(kit.Placed(name, replicas...))
	req.Version = 7 // returns the topic ID
	resp := admin(c, req, func(r *kmsg.CreateTopicsResponse) int16 { return r.Topics[0].ErrorCode })
	t := &testTopic{cluster: c, name: name, id: resp.Topics[0].TopicID}
	for _, brokers := range replicas {
		t.leaders = append(t.leaders, brokers[0])
	}
	c.topics[name] = t
	return t
}

// emptyTopic creates a topic with one replica per partition, on brokers 1, 2, … in turn.
func (c *cluster) emptyTopic(name string, partitions int) *testTopic {
	replicas := make([][]int32, partitions)
	for i := range replicas {
		replicas[i] = []int32{c.brokers[i%len(c.brokers)]}
	}
	return c.placed(name, replicas...)
}

// calm creates a topic with five records per partition and no open transaction.
func (c *cluster) calm(name string, partitions int) *testTopic {
	return c.emptyTopic(name, partitions).write(batchOf{last: 4})
}

// topic creates a topic whose partitions have log start 0, LSO 5, HWM 7 and LEO 7.
func (c *cluster) topic(name string, partitions int) *testTopic {
	return c.calm(name, partitions).block()
}

// block appends two records in an open transaction of strayProducer.
func (t *testTopic) block(partitions ...int32) *testTopic {
	return t.write(batchOf{last: 1, producer: strayProducer}, partitions...)
}

// write appends a batch to some partitions, by default to all.
func (t *testTopic) write(batch batchOf, partitions ...int32) *testTopic {
	c := t.cluster
	batch.time = cmp.Or(batch.time, c.simulator.Now())
	encoded := batch.append(c.t, nil)
	byLeader := make(map[int32][]kmsg.ProduceRequestTopicPartition)
	for _, p := range t.orAll(partitions) {
		byLeader[t.leaders[p]] = append(byLeader[t.leaders[p]], kmsg.ProduceRequestTopicPartition{Partition: p, Records: bytes.Clone(encoded)})
	}
	for leader, batches := range byLeader {
		req := &kmsg.ProduceRequest{Version: 9, Acks: 1, Topics: []kmsg.ProduceRequestTopic{{Topic: t.name, Partitions: batches}}}
		if batch.producer != 0 {
			req.TransactionID = new("unverified")
		}
		send(c, leader, req, func(r *kmsg.ProduceResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
	}
	return t
}

// orAll returns the given partitions, or all partitions if none is given.
func (t *testTopic) orAll(partitions []int32) []int32 {
	if len(partitions) == 0 {
		for p := range t.leaders {
			partitions = append(partitions, int32(p))
		}
	}
	return partitions
}

// move reassigns a partition to one broker. A new leader raises the leader epoch by one.
func (t *testTopic) move(partition, broker int32) {
	if t.leaders[partition] == broker {
		return
	}
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	req.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{
		Topic: t.name, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Partition: partition, Replicas: []int32{broker}}},
	}}
	admin(t.cluster, req, func(r *kmsg.AlterPartitionAssignmentsResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
	t.cluster.simulator.Advance(5 * time.Millisecond) // the new replica catches up
	t.leaders[partition] = broker
}

// reelect gives a partition's leader a higher leader epoch.
func (t *testTopic) reelect(partition int32) {
	leader := t.leaders[partition]
	t.move(partition, leader%int32(len(t.cluster.brokers))+1)
	t.move(partition, leader)
}

func (t *testTopic) delete() {
	req := &kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{t.name}, TimeoutMillis: 1000}
	admin(t.cluster, req, func(r *kmsg.DeleteTopicsResponse) int16 { return r.Topics[0].ErrorCode })
}

// deleteRecords raises a partition's log start offset.
func (t *testTopic) deleteRecords(partition int32, before int64) {
	req := &kmsg.DeleteRecordsRequest{Topics: []kmsg.DeleteRecordsRequestTopic{{
		Topic: t.name, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: partition, Offset: before}},
	}}}
	send(t.cluster, t.leaders[partition], req, func(r *kmsg.DeleteRecordsResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
}
