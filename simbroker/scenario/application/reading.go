package application

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// reader reads a partition like a read_committed consumer, until no more
// records are available.
type reader struct {
	*client
	from     Partition
	position int64 // of the next Fetch
	buffer   []*kgo.Record
}

const fetchBytes = 1 << 20

// poll returns the keys of up to most records, or all if there is no limit, and
// the offset to commit after them. No keys means that the end is reached.
func (r *reader) poll(most int) (keys []string, next int64, err error) {
	for len(r.buffer) == 0 {
		end, err := r.fetch()
		if err != nil {
			return nil, 0, err
		}
		if end {
			return nil, r.position, nil
		}
	}
	n := len(r.buffer)
	if most > 0 {
		n = min(n, most)
	}
	for _, record := range r.buffer[:n] {
		keys = append(keys, string(record.Key))
		next = record.Offset + 1
	}
	r.buffer = r.buffer[n:]
	if len(r.buffer) == 0 {
		next = r.position // past markers and aborted records
	}
	return keys, next, nil
}

// fetch fills the buffer. end is true if nothing is left to fetch.
func (r *reader) fetch() (end bool, err error) {
	err = r.retried("Fetch", func() (int16, error) {
		if err := r.learn(); err != nil {
			return 0, err
		}
		req := kmsg.NewPtrFetchRequest()
		req.Version, req.MaxBytes, req.SessionEpoch, req.IsolationLevel = r.version(req.Key()), fetchBytes, -1, 1
		topic, want := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
		want.Partition, want.FetchOffset, want.PartitionMaxBytes, want.CurrentLeaderEpoch = r.from.Number, r.position, fetchBytes, -1
		topic.Topic, topic.Partitions = r.from.Topic, append(topic.Partitions, want)
		req.Topics = append(req.Topics, topic)
		response, err := r.toLeader(r.from, req)
		if err != nil {
			return 0, err
		}
		resp := response.(*kmsg.FetchResponse)
		if resp.ErrorCode != 0 {
			return resp.ErrorCode, nil
		}
		part := resp.Topics[0].Partitions[0]
		if part.ErrorCode == kerr.OffsetOutOfRange.Code {
			return r.reset()
		}
		if part.ErrorCode != 0 {
			return part.ErrorCode, nil
		}
		opts := kgo.ProcessFetchPartitionOpts{
			Offset: r.position, IsolationLevel: kgo.ReadCommitted(), Topic: r.from.Topic, Partition: r.from.Number,
		}
		fetched, next := kgo.ProcessFetchPartition(opts, &part, kgo.DefaultDecompressor(), nil)
		if fetched.Err != nil {
			return 0, fetched.Err
		}
		end = next <= r.position
		r.buffer, r.position = fetched.Records, max(next, r.position)
		return 0, nil
	})
	return end, err
}

// reset moves the position to the log start, as auto.offset.reset=earliest has it.
func (r *reader) reset() (int16, error) {
	req := kmsg.NewPtrListOffsetsRequest()
	req.Version, req.ReplicaID = r.version(req.Key()), -1
	earliest := kmsg.NewListOffsetsRequestTopicPartition()
	earliest.Partition, earliest.Timestamp = r.from.Number, -2
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: r.from.Topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{earliest}}}
	response, err := r.toLeader(r.from, req)
	if err != nil {
		return 0, err
	}
	part := response.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]
	switch {
	case part.ErrorCode != 0:
		return part.ErrorCode, nil
	case part.Offset == r.position: // fetching again would loop forever
		return kerr.OffsetOutOfRange.Code, nil
	}
	r.position = part.Offset
	return 0, nil
}

// begin positions the reader at the group's committed offset, or 0 if there is
// none. It waits for open transactions that contain the group's offsets
// (KIP-447).
func (r *reader) begin(group string) error {
	req := kmsg.NewPtrOffsetFetchRequest()
	err := r.retried("OffsetFetch", func() (int16, error) {
		if err := r.learn(); err != nil {
			return 0, err
		}
		req.Version, req.RequireStable = r.version(req.Key()), true
		req.Group, req.Topics = group, []kmsg.OffsetFetchRequestTopic{{Topic: r.from.Topic, Partitions: []int32{r.from.Number}}}
		response, err := r.toCoordinator(ofGroup, group, req)
		if err != nil {
			return 0, err
		}
		resp := response.(*kmsg.OffsetFetchResponse)
		if resp.ErrorCode != 0 {
			return resp.ErrorCode, nil
		}
		part := resp.Topics[0].Partitions[0]
		r.position = max(part.Offset, 0)
		return part.ErrorCode, nil
	})
	return err
}

// commit commits an offset for a group without members.
func (c *client) commit(group string, of Partition, offset int64) error {
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Version, req.Group, req.Generation = c.version(req.Key()), group, -1
	topic, part := kmsg.NewOffsetCommitRequestTopic(), kmsg.NewOffsetCommitRequestTopicPartition()
	part.Partition, part.Offset = of.Number, offset
	topic.Topic, topic.Partitions = of.Topic, append(topic.Partitions, part)
	req.Topics = append(req.Topics, topic)
	return c.retried("OffsetCommit", func() (int16, error) {
		response, err := c.toCoordinator(ofGroup, group, req)
		if err != nil {
			return 0, err
		}
		return response.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode, nil
	})
}

// Records returns, in order, the keys of all records in a partition that are
// currently visible to a read_committed consumer.
func Records(ctx context.Context, cluster Cluster, of Partition) ([]string, error) {
	r := reader{client: &client{ctx: ctx, cluster: cluster}, from: of}
	var all []string
	for {
		keys, _, err := r.poll(0)
		if err != nil || len(keys) == 0 {
			return all, err
		}
		all = append(all, keys...)
	}
}
