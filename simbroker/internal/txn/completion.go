package txn

import (
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// retryBackoff is the delay before retrying markers or a Complete record. Kafka
// has no explicit backoff, but waiting for a response or a connection takes
// about as long.
const retryBackoff = 100 * time.Millisecond

// completion takes one transaction from Prepare to Complete: a marker for
// every partition, then the record.
type completion struct {
	shard *shard
	txn   *transaction
	next  entry // Complete, to be persisted
	// over is set when nothing remains to do: the Complete record is being
	// written, or a partition rejected the marker permanently (rule G17).
	over bool
}

// begin makes the transition to Complete pending and returns a function that
// starts it.
func (c *Coordinator) begin(s *shard, t *transaction) (start func()) {
	comp := &completion{shard: s, txn: t, next: t.finish(c.now())}
	return func() { c.send(comp, t.partitions) }
}

// complete completes a transaction that is in a Prepare state.
func (c *Coordinator) complete(s *shard, t *transaction) { c.begin(s, t)() }

// send sends the marker to the partitions' leaders and skips leaderless
// partitions. A coordinator that has lost its __transaction_state partition
// sends nothing.
func (c *Coordinator) send(comp *completion, tps []kafka.TopicPartition) {
	if c.owned(comp.shard) != nil {
		return
	}
	t := comp.txn
	var leaders []kafka.BrokerID // in the order of their first partition
	byLeader := make(map[kafka.BrokerID][]kafka.TopicPartition)
	for _, tp := range tps {
		leader, ok := c.env.Markers.Leader(tp)
		if !ok {
			t.marked(tp)
			continue
		}
		if byLeader[leader] == nil {
			leaders = append(leaders, leader)
		}
		byLeader[leader] = append(byLeader[leader], tp)
	}
	for _, leader := range leaders {
		m := Marker{
			Producer:         t.producer,
			Commit:           t.state.committing(),
			CoordinatorEpoch: comp.shard.epoch,
			Partitions:       byLeader[leader],
		}
		if t.clientVersion == TV2 {
			m.TransactionVersion = int16(TV2)
		}
		c.env.Markers.Write(leader, m, func(results []error, err error) { c.written(comp, m, results, err) })
	}
	c.finish(comp)
}

// written handles one leader's response.
func (c *Coordinator) written(comp *completion, m Marker, results []error, err error) {
	if c.owned(comp.shard) != nil {
		return
	}
	if err != nil {
		c.retry(comp, m.Partitions)
		return
	}
	if len(results) != len(m.Partitions) {
		panic(fmt.Sprintf("txn: %d results for the marker of %d partitions", len(results), len(m.Partitions)))
	}
	var again []kafka.TopicPartition
	for i, tp := range m.Partitions {
		switch results[i] {
		case nil, kafka.ErrUnsupportedVersion:
			comp.txn.marked(tp)
		case kafka.ErrUnknownTopicOrPartition, kafka.ErrNotLeaderOrFollower, kafka.ErrRequestTimedOut,
			kafka.ErrNotEnoughReplicas, kafka.ErrNotEnoughReplicasAfterAppend, kafka.ErrKafkaStorageError:
			again = append(again, tp)
		default:
			// INVALID_PRODUCER_EPOCH and TRANSACTION_COORDINATOR_FENCED mean that a
			// newer producer or coordinator has written there. On any other error,
			// Kafka loses the marker. In both cases the transaction keeps its state
			// until a failover.
			comp.over = true
			return
		}
	}
	if len(again) > 0 {
		c.retry(comp, again)
		return
	}
	c.finish(comp)
}

// retry resends markers to the current leaders after a backoff.
func (c *Coordinator) retry(comp *completion, tps []kafka.TopicPartition) {
	c.clk.After(retryBackoff, func() { c.send(comp, tps) })
}

// finish persists Complete once every partition has its marker.
func (c *Coordinator) finish(comp *completion) {
	if comp.over || len(comp.txn.partitions) > 0 {
		return
	}
	comp.over = true
	c.persist(comp)
}

// persist appends the Complete record, for as long as this broker is the
// coordinator.
func (c *Coordinator) persist(comp *completion) {
	unavailable := func(err error) bool { return err == kafka.ErrCoordinatorNotAvailable }
	c.append(comp.shard, comp.txn, comp.next, unavailable, func(err error) {
		if !unavailable(err) {
			return
		}
		c.clk.After(retryBackoff, func() {
			if c.owned(comp.shard) == nil {
				c.persist(comp)
			}
		})
	})
}
