package logread

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Protocol constants of ListOffsets and Fetch.
const (
	latest, earliest               = -1, -2
	readUncommitted, readCommitted = 0, 1
)

const fetchBytes = 1 << 20

// Partition is one partition under one leader epoch. The offsets are those at
// the time it was located.
type Partition struct {
	Topic          string
	Number, Leader int32

	LogStart, LastStable, HighWatermark int64

	leaderEpoch int32
	client      Client
}

// String returns the partition's name in Kafka's notation.
func (p *Partition) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Number) }

func (p *Partition) readOffsets(ctx context.Context) (err error) {
	if p.LogStart, err = p.listOffset(ctx, earliest, readUncommitted); err != nil {
		return err
	}
	if p.LastStable, err = p.listOffset(ctx, latest, readCommitted); err != nil {
		return err
	}
	p.HighWatermark, err = p.listOffset(ctx, latest, readUncommitted)
	return err
}

func (p *Partition) listOffset(ctx context.Context, timestamp int64, isolation int8) (int64, error) {
	req := kmsg.NewPtrListOffsetsRequest()
	req.Version, req.IsolationLevel = 6, isolation
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: p.Topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{
		{Partition: p.Number, CurrentLeaderEpoch: p.leaderEpoch, Timestamp: timestamp},
	}}}
	resp, err := request[*kmsg.ListOffsetsResponse](ctx, p.client, p.Leader, req)
	if err != nil {
		return 0, p.wrap(err)
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return 0, p.wrap(errMalformed)
	}
	result := resp.Topics[0].Partitions[0]
	return result.Offset, p.wrap(kerr.ErrorForCode(result.ErrorCode))
}

// Producer is a producer's state at the partition's leader.
type Producer = kmsg.DescribeProducersResponseTopicPartitionActiveProducer

// OpenProducers returns the producers with an open transaction, by producer ID.
func (p *Partition) OpenProducers(ctx context.Context) (map[int64]Producer, error) {
	req := &kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{{Topic: p.Topic, Partitions: []int32{p.Number}}}}
	resp, err := request[*kmsg.DescribeProducersResponse](ctx, p.client, p.Leader, req)
	if err != nil {
		return nil, p.wrap(err)
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, p.wrap(errMalformed)
	}
	result := resp.Topics[0].Partitions[0]
	open := make(map[int64]Producer)
	for _, producer := range result.ActiveProducers {
		if producer.CurrentTxnStartOffset >= 0 {
			open[producer.ProducerID] = producer
		}
	}
	return open, p.wrap(kerr.ErrorForCode(result.ErrorCode))
}

func (p *Partition) fetch(ctx context.Context, offset int64) (*kmsg.FetchResponseTopicPartition, error) {
	wanted := kmsg.NewFetchRequestTopicPartition()
	wanted.Partition, wanted.CurrentLeaderEpoch = p.Number, p.leaderEpoch
	wanted.FetchOffset, wanted.PartitionMaxBytes = offset, fetchBytes
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.MaxBytes, req.IsolationLevel = 12, fetchBytes, readUncommitted
	req.Topics = []kmsg.FetchRequestTopic{{Topic: p.Topic, Partitions: []kmsg.FetchRequestTopicPartition{wanted}}}
	resp, err := request[*kmsg.FetchResponse](ctx, p.client, p.Leader, req)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		return nil, p.wrap(err)
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, p.wrap(errMalformed)
	}
	result := &resp.Topics[0].Partitions[0]
	return result, p.wrap(kerr.ErrorForCode(result.ErrorCode))
}

// wrap adds the partition to an error, and names the ACL if one is missing.
func (p *Partition) wrap(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		return fmt.Errorf("%w %q: not authorized; grant the Read ACL on the topic", ErrNoAccess, p.Topic)
	}
	return fmt.Errorf("read %s: %w", p, err)
}
