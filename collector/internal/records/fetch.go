package records

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
)

// MaxFetchBytes limits a Fetch response, except for a single larger batch.
const MaxFetchBytes = 4 << 20

// newFetch returns a request without a fetch session that the broker answers at once.
func newFetch(isolation int8) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes, req.IsolationLevel = 0, 0, MaxFetchBytes, isolation
	return req
}

func addPartition(req *kmsg.FetchRequest, key lag.TopicPartition, epoch lag.LeaderEpoch, from int64, maxBytes int32) {
	i := slices.IndexFunc(req.Topics, func(t kmsg.FetchRequestTopic) bool { return t.Topic == key.Topic })
	if i < 0 {
		i, req.Topics = len(req.Topics), append(req.Topics, kmsg.FetchRequestTopic{Topic: key.Topic})
	}
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.CurrentLeaderEpoch, p.FetchOffset, p.PartitionMaxBytes = key.Partition, int32(epoch), from, maxBytes
	req.Topics[i].Partitions = append(req.Topics[i].Partitions, p)
}
