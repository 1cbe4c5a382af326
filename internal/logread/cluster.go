// Package logread reads the record batches and producer state of single
// partitions over the Kafka protocol. It serves one-off commands: every scan
// has a byte budget, and a leader change is an error, not a reason to retry.
package logread

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Client sends one request to one broker. A collector.Client satisfies it.
type Client interface {
	Seeds() []int32
	Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error)
}

const requestTimeout = 10 * time.Second

// ErrNoAccess marks a topic that does not exist or that an ACL protects. Kafka
// does not always distinguish the two.
var ErrNoAccess = errors.New("cannot access topic")

var errMalformed = errors.New("the response does not match the request")

// Cluster is a client with a snapshot of the cluster's metadata.
type Cluster struct {
	// ID is the cluster ID, or empty if the broker reports none.
	ID string

	client Client
	topics map[string][]kmsg.MetadataResponseTopicPartition
}

// Connect reads metadata from the first bootstrap server that responds.
func Connect(ctx context.Context, client Client) (*Cluster, error) {
	var failures []error
	for _, seed := range client.Seeds() {
		resp, err := request[*kmsg.MetadataResponse](ctx, client, seed, &kmsg.MetadataRequest{Version: 12})
		if err != nil {
			failures = append(failures, err)
			continue
		}
		c := &Cluster{client: client, topics: make(map[string][]kmsg.MetadataResponseTopicPartition)}
		if resp.ClusterID != nil {
			c.ID = *resp.ClusterID
		}
		for _, t := range resp.Topics {
			if t.Topic != nil && len(t.Partitions) > 0 {
				c.topics[*t.Topic] = t.Partitions
			}
		}
		return c, nil
	}
	return nil, fmt.Errorf("read metadata: %w", errors.Join(failures...))
}

// Locate returns a partition, using fresh metadata.
func Locate(ctx context.Context, client Client, topic string, number int32) (*Partition, error) {
	cluster, err := Connect(ctx, client)
	if err != nil {
		return nil, err
	}
	return cluster.Partition(ctx, topic, number)
}

// PartitionCount returns the number of partitions of a topic.
func (c *Cluster) PartitionCount(topic string) (int, error) {
	if len(c.topics[topic]) == 0 {
		return 0, fmt.Errorf("%w %q: not found; check the name and the Read ACL on the topic", ErrNoAccess, topic)
	}
	return len(c.topics[topic]), nil
}

// Partition locates a partition's leader and reads its offsets.
func (c *Cluster) Partition(ctx context.Context, topic string, number int32) (*Partition, error) {
	count, err := c.PartitionCount(topic)
	if err != nil {
		return nil, err
	}
	for _, meta := range c.topics[topic] {
		if meta.Partition != number {
			continue
		}
		p := &Partition{Topic: topic, Number: number, Leader: meta.Leader, leaderEpoch: meta.LeaderEpoch, client: c.client}
		if p.Leader < 0 {
			return nil, fmt.Errorf("%s has no leader: bring a replica back online", p)
		}
		return p, p.readOffsets(ctx)
	}
	return nil, fmt.Errorf("topic %q has no partition %d: choose one from 0 to %d", topic, number, count-1)
}

// DescribeTransaction returns a transactional ID's state at its coordinator.
func (c *Cluster) DescribeTransaction(ctx context.Context, coordinator int32, id string) (*kmsg.DescribeTransactionsResponseTransactionState, error) {
	req := &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{id}}
	resp, err := request[*kmsg.DescribeTransactionsResponse](ctx, c.client, coordinator, req)
	switch {
	case err != nil:
	case len(resp.TransactionStates) != 1:
		err = errMalformed
	default:
		err = kerr.ErrorForCode(resp.TransactionStates[0].ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("describe transactional ID %q: %w", id, err)
	}
	return &resp.TransactionStates[0], nil
}

func request[R kmsg.Response](ctx context.Context, client Client, broker int32, req kmsg.Request) (R, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	resp, err := client.Request(ctx, broker, req)
	typed, _ := resp.(R)
	return typed, err
}
