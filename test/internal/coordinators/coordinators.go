// Package coordinators waits until all group and transaction coordinators of a cluster have loaded.
//
// A scenario waits only for the coordinators of its own groups and transactional IDs. The others can
// still be loading, because the internal topics are new, or because the previous scenario has restarted
// a broker or moved a partition. A request that lists groups or transactions would then fail.
package coordinators

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
)

const (
	patience   = time.Minute // only ends a failed test
	pollPeriod = 20 * time.Millisecond
	clientID   = "await-coordinators"
)

// barrier creates both internal topics and a topic of its own. A broker applies metadata in order, so once
// it knows that topic, it also knows every earlier reassignment.
const barrier = "topic T1 replicas=A\n\nFindCoordinator X1\nFindCoordinator G1\n"

// Await returns once no partition of __transaction_state or __consumer_offsets is moving or loading.
// next is the name of the scenario that follows, which must not have run on the cluster.
func Await(t testing.TB, cluster scenario.Cluster, next string) {
	t.Helper()
	first, err := scenario.Parse("before-"+next, barrier)
	if err == nil {
		_, err = first.Run(t.Context(), cluster, scenario.Options{})
	}
	if err != nil {
		t.Fatal(err)
	}
	deadline := cluster.Now().Add(patience)
	for {
		err := CheckLoaded(t.Context(), cluster)
		if err == nil {
			return
		}
		if cluster.Now().After(deadline) || cluster.Wait(t.Context(), pollPeriod) != nil {
			t.Fatalf("wait for the coordinators: %v", err)
		}
	}
}

// CheckLoaded returns an error if a broker is down, or if a partition of an internal topic is moving or loading.
func CheckLoaded(ctx context.Context, cluster scenario.Cluster) error {
	for _, id := range cluster.Brokers() {
		if err := (broker{cluster, id}).checkLoaded(ctx); err != nil {
			return fmt.Errorf("broker %d: %w", id, err)
		}
	}
	return nil
}

type broker struct {
	cluster scenario.Cluster
	id      int32
}

// checkLoaded asks the broker for each internal partition that it leads, because a listing omits those
// whose loading has not begun.
func (b broker) checkLoaded(ctx context.Context) error {
	resp, err := b.cluster.Request(ctx, b.id, clientID, &kmsg.MetadataRequest{Version: 9, Topics: []kmsg.MetadataRequestTopic{
		{Topic: new(kafka.TransactionStateTopic)}, {Topic: new(kafka.ConsumerOffsetsTopic)},
	}})
	if err != nil {
		return err
	}
	for _, topic := range resp.(*kmsg.MetadataResponse).Topics {
		for _, p := range topic.Partitions {
			if p.Leader < 0 || len(p.ISR) < len(p.Replicas) {
				return fmt.Errorf("%s-%d has the leader %d, the replicas %v and the ISR %v", *topic.Topic, p.Partition, p.Leader, p.Replicas, p.ISR)
			}
			if p.Leader != b.id {
				continue
			}
			if err := b.lookUp(ctx, *topic.Topic, nameIn(p.Partition, len(topic.Partitions))); err != nil {
				return fmt.Errorf("%s-%d: %w", *topic.Topic, p.Partition, err)
			}
		}
	}
	return nil
}

// lookUp asks an internal topic's coordinator for an unused name.
func (b broker) lookUp(ctx context.Context, topic, name string) error {
	if topic == kafka.ConsumerOffsetsTopic {
		resp, err := b.cluster.Request(ctx, b.id, clientID, &kmsg.OffsetFetchRequest{Version: 7, Group: name})
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(resp.(*kmsg.OffsetFetchResponse).ErrorCode)
	}
	resp, err := b.cluster.Request(ctx, b.id, clientID, &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{name}})
	if err != nil {
		return err
	}
	if code := resp.(*kmsg.DescribeTransactionsResponse).TransactionStates[0].ErrorCode; code != kerr.TransactionalIDNotFound.Code {
		return kerr.ErrorForCode(code)
	}
	return nil
}

// nameIn returns a name of a group or transactional ID that belongs to a partition.
func nameIn(partition int32, partitions int) string {
	for n := 0; ; n++ {
		if name := "unused-" + strconv.Itoa(n); kafka.PartitionFor(name, int32(partitions)) == partition {
			return name
		}
	}
}
