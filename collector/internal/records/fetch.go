package records

import (
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// MaxFetchBytes limits a Fetch response, except for a single larger batch.
	MaxFetchBytes = 4 << 20
	// MaxDecompressedBytes limits the decompressed size of a batch.
	MaxDecompressedBytes = 64 << 20
)

// newDecompressor returns franz-go's decompressor with a size limit, which only a client
// can construct. The client never connects.
func newDecompressor() kgo.Decompressor {
	client, err := kgo.NewClient(kgo.MaxDecompressBatchBytes(MaxDecompressedBytes))
	if err != nil {
		panic("collector: constant franz-go options are invalid: " + err.Error())
	}
	defer client.Close()
	return client.OptValue(kgo.WithDecompressor).(kgo.Decompressor)
}

var decompressor = sync.OnceValue(newDecompressor)

// newFetch returns a request without a fetch session that the broker answers at once.
func newFetch(isolation int8) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes, req.IsolationLevel = 0, 0, MaxFetchBytes, isolation
	return req
}

func addPartition(req *kmsg.FetchRequest, key topology.Key, epoch lag.LeaderEpoch, from int64, maxBytes int32) {
	i := slices.IndexFunc(req.Topics, func(t kmsg.FetchRequestTopic) bool { return t.Topic == key.Topic })
	if i < 0 {
		i, req.Topics = len(req.Topics), append(req.Topics, kmsg.FetchRequestTopic{Topic: key.Topic})
	}
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.CurrentLeaderEpoch, p.FetchOffset, p.PartitionMaxBytes = key.Partition, int32(epoch), from, maxBytes
	req.Topics[i].Partitions = append(req.Topics[i].Partitions, p)
}

// decode returns the records that a consumer would receive, and its next offset.
func decode(result *kmsg.FetchResponseTopicPartition, from int64, isolation kgo.IsolationLevel, pools ...kgo.Pool) (kgo.FetchPartition, int64) {
	options := kgo.ProcessFetchPartitionOpts{Offset: from, Partition: result.Partition, IsolationLevel: isolation, Pools: pools}
	return kgo.ProcessFetchPartition(options, result, decompressor(), nil)
}

// A recordBuffer lets the partitions of a response be decoded in turn into the same memory.
// A decoded record is many times as large as a small one in a response.
type recordBuffer struct{ records []kgo.Record }

// kgo.Pool is an empty interface, so franz-go would silently ignore a mismatch.
var _ kgo.PoolRecords = (*recordBuffer)(nil)

// GetRecords implements kgo.PoolRecords.
func (b *recordBuffer) GetRecords(n int) []kgo.Record {
	if n > cap(b.records)-len(b.records) {
		b.records = make([]kgo.Record, 0, max(n, 2*cap(b.records)))
	}
	first := len(b.records)
	b.records = b.records[:first+n]
	return b.records[first : first+n : first+n]
}

// PutRecords implements kgo.PoolRecords. Only reset frees records.
func (*recordBuffer) PutRecords([]kgo.Record) {}

// reset invalidates all records.
func (b *recordBuffer) reset() {
	clear(b.records)
	b.records = b.records[:0]
}
