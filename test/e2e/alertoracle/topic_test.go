package alertoracle

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
)

// topic knows the end of each of its partitions.
type topic struct {
	*world
	name string
	end  []int64
	age  time.Duration // of the records' timestamps
}

// topic creates a topic. config has the names and values of its properties.
func (w *world) topic(name string, partitions int, config ...string) *topic {
	created := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: int32(partitions), ReplicationFactor: 1}
	for pair := range slices.Chunk(config, 2) {
		created.Configs = append(created.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: pair[0], Value: &pair[1]})
	}
	send(w.client, &kmsg.CreateTopicsRequest{Version: 5, TimeoutMillis: 5000, Topics: []kmsg.CreateTopicsRequestTopic{created}},
		func(r *kmsg.CreateTopicsResponse) int16 { return r.Topics[0].ErrorCode })
	return &topic{world: w, name: name, end: make([]int64, partitions)}
}

// write appends n records to each partition.
func (t *topic) write(n int) {
	for p := range t.end {
		t.writeTo(p, n)
	}
}

// writeTo appends n records to a partition.
func (t *topic) writeTo(p, n int) {
	records := slices.Repeat([]commitlog.Record{{TimestampMs: t.sim.Now().Add(-t.age).UnixMilli()}}, n)
	if n > 0 {
		t.end[p] = int64(n) + send(t.client, &kmsg.ProduceRequest{Version: 11, Acks: -1, TimeoutMillis: 5000, Topics: []kmsg.ProduceRequestTopic{{
			Topic: t.name, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: int32(p), Records: commitlog.Build(commitlog.Plainly(), records).Raw}},
		}}}, func(r *kmsg.ProduceResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode }).Topics[0].Partitions[0].BaseOffset
	}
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
