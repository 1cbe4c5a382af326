package alertoracle

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// topic is a topic of a world.
type topic struct {
	*world
	name string
	end  []int64       // of each partition: the offset up to which groups read
	hung int64         // the offset of a hanging transaction, which no end passes; 0 for none
	age  time.Duration // of the records' timestamps
	// shrinks means that the topic has its own retention, or that the workload deletes its records.
	shrinks bool
}

// topic creates a topic on broker 1. config has the names and values of the topic's properties.
func (w *world) topic(name string, partitions int, config ...string) *topic {
	created := kit.Placed(name, slices.Repeat([][]int32{{1}}, partitions)...)
	for pair := range slices.Chunk(config, 2) {
		created = created.With(pair[0] + "=" + pair[1])
	}
	kit.Client{T: w.t, Cluster: w.sim}.Create(created)
	w.topics[name] = &topic{world: w, name: name, end: make([]int64, partitions), shrinks: len(config) > 0}
	return w.topics[name]
}

// write appends n records to each partition.
func (t *topic) write(n int) {
	for p := range t.end {
		t.writeTo(p, n)
	}
}

// writeTo appends n records to a partition.
func (t *topic) writeTo(p, n int) {
	if n > 0 {
		records := slices.Repeat([]commitlog.Record{{TimestampMs: t.sim.Now().Add(-t.age).UnixMilli(), Key: []byte{}}}, n)
		t.extend(p, t.produce(t.name, p, records))
	}
}

// extend lets groups read a partition up to an offset, or up to a hanging transaction.
func (t *topic) extend(partition int, offset int64) {
	if t.hung > 0 {
		offset = min(offset, t.hung)
	}
	t.end[partition] = offset
}

// hang writes a record outside any transaction of its producer, so that no marker ever follows.
func (t *topic) hang(transactionalID string) {
	t.hung = t.initProducer(transactionalID).write(t.name) - 1
}

// fed makes each partition get some records in every tick.
func (t *topic) fed(records func() int) *topic {
	t.each(func() { t.write(records()) })
	return t
}

// busy returns a topic that gets ten records per partition in every tick.
func (w *world) busy(name string, partitions int, config ...string) *topic {
	return w.topic(name, partitions, config...).fed(func() int { return 10 })
}

// logStart returns the log start offset of partition 0.
func (t *topic) logStart() int64 {
	return send(t.client, &kmsg.ListOffsetsRequest{Version: 6, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{
		Topic: t.name, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1, Timestamp: -2}},
	}}}, func(r *kmsg.ListOffsetsResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode }).Topics[0].Partitions[0].Offset
}

// deleteBefore deletes the records of partition 0 before an offset.
func (t *topic) deleteBefore(offset int64) {
	t.shrinks = true
	send(t.client, &kmsg.DeleteRecordsRequest{Version: 2, TimeoutMillis: 5000, Topics: []kmsg.DeleteRecordsRequestTopic{{
		Topic: t.name, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: offset}},
	}}}, func(r *kmsg.DeleteRecordsResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
}

func (t *topic) delete() {
	t.noteDeletion(func(p *progress) bool { return p.topic == t.name })
	send(t.client, &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 5000, TopicNames: []string{t.name}},
		func(r *kmsg.DeleteTopicsResponse) int16 { return r.Topics[0].ErrorCode })
}
