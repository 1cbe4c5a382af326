package txn

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Config holds the broker properties of the transaction coordinator, named as
// Kafka names them.
type Config struct {
	// Partitions is transaction.state.log.num.partitions.
	Partitions int32
	// MaxTimeout is transaction.max.timeout.ms.
	MaxTimeout time.Duration
	// AbortTimedOutInterval is
	// transaction.abort.timed.out.transaction.cleanup.interval.ms.
	AbortTimedOutInterval time.Duration
	// RemoveExpiredInterval is
	// transaction.remove.expired.transaction.cleanup.interval.ms.
	RemoveExpiredInterval time.Duration
	// IDExpiration is transactional.id.expiration.ms.
	IDExpiration time.Duration
}

// DefaultConfig returns Kafka's defaults.
func DefaultConfig() Config {
	return Config{
		Partitions:            50,
		MaxTimeout:            15 * time.Minute,
		AbortTimedOutInterval: 10 * time.Second,
		RemoveExpiredInterval: time.Hour,
		IDExpiration:          7 * 24 * time.Hour,
	}
}

// requestTimeout bounds the wait for the replication of tombstones
// (request.timeout.ms).
const requestTimeout = 30 * time.Second

// Coordinator is one broker's transaction coordinator.
type Coordinator struct {
	broker kafka.BrokerID
	clk    clock.Clock
	cfg    Config
	env    Environment
	ids    producerIDs
	shards map[int32]*shard
}

// shard is one __transaction_state partition during one leader epoch on this
// broker. Operations that began on a different shard have no effect.
type shard struct {
	partition    int32
	epoch        kafka.CoordinatorEpoch
	loading      bool
	transactions *table
}

// Configure replaces the configuration. The periodic scans use new intervals
// from their next run.
func (c *Coordinator) Configure(cfg Config) { c.cfg = cfg }

// PartitionFor returns the __transaction_state partition for a transactional
// ID.
func (c *Coordinator) PartitionFor(transactionalID string) int32 {
	return kafka.PartitionFor(transactionalID, c.cfg.Partitions)
}

// sortedShards returns the shards in the order of their partitions.
func (c *Coordinator) sortedShards() []*shard {
	return slices.SortedFunc(maps.Values(c.shards), func(a, b *shard) int { return cmp.Compare(a.partition, b.partition) })
}

// find returns the shard of an ID and its transaction, nil if the ID is
// unknown.
func (c *Coordinator) find(id string) (*shard, *transaction, error) {
	s, ok := c.shards[c.PartitionFor(id)]
	switch {
	case !ok:
		return nil, nil, kafka.ErrNotCoordinator
	case s.loading:
		return nil, nil, kafka.ErrCoordinatorLoadInProgress
	}
	return s, s.transactions.get(id), nil
}

// owned returns an error if the broker no longer owns the shard.
func (c *Coordinator) owned(s *shard) error {
	now, ok := c.shards[s.partition]
	switch {
	case !ok:
		return kafka.ErrNotCoordinator
	case now.loading:
		return kafka.ErrCoordinatorLoadInProgress
	case now != s:
		return kafka.ErrNotCoordinator
	}
	return nil
}

// append persists a transaction's pending transition and applies it once the
// record is replicated. On failure it cancels the transition, unless keep
// reports that the caller will retry after that error.
func (c *Coordinator) append(s *shard, t *transaction, next entry, keep func(error) bool, done func(error)) {
	version := min(c.env.Features.TransactionVersion(), 1)
	record := Record{Key: encodeKey(t.id), Value: encodeValue(next, version)}
	c.env.Log.Append(s.partition, []Record{record}, next.timeout, func(err error) {
		err = coordinatorError(err)
		lost := c.owned(s)
		switch {
		case err == nil && lost != nil:
			err = lost
		case err == nil:
			s.transactions.settle(t, func() { t.complete(next) })
		case lost == nil && !keep(err):
			t.giveUp()
		}
		done(err)
	})
}

// never is the keep function of a transition that is not retried.
func never(error) bool { return false }

// coordinatorError translates a log error into the error for the client.
func coordinatorError(err error) error {
	switch err {
	case kafka.ErrUnknownTopicOrPartition, kafka.ErrNotEnoughReplicas,
		kafka.ErrNotEnoughReplicasAfterAppend, kafka.ErrRequestTimedOut:
		return kafka.ErrCoordinatorNotAvailable
	case kafka.ErrNotLeaderOrFollower, kafka.ErrKafkaStorageError:
		return kafka.ErrNotCoordinator
	case kafka.ErrMessageTooLarge, kafka.ErrRecordListTooLarge:
		return kafka.ErrUnknownServerError
	}
	return err
}

// now returns the current time as a record timestamp.
func (c *Coordinator) now() int64 { return c.clk.Now().UnixMilli() }

// String returns the coordinator's state on one line, sorted by partition and
// ID: 1: [__transaction_state-3 ce 0: X1 Ongoing (1,0) [orders-0]].
func (c *Coordinator) String() string {
	var parts []string
	for _, s := range c.sortedShards() {
		var b strings.Builder
		fmt.Fprintf(&b, "%s-%d ce %d:", kafka.TransactionStateTopic, s.partition, s.epoch)
		if s.loading {
			b.WriteString(" loading")
		}
		for i, t := range s.transactions.sorted() {
			if i > 0 {
				b.WriteByte(';')
			}
			fmt.Fprintf(&b, " %s", t)
		}
		parts = append(parts, b.String())
	}
	return fmt.Sprintf("%d: [%s]", c.broker, strings.Join(parts, " | "))
}
