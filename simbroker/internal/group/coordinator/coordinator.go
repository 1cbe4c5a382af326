// Package coordinator implements one broker's group coordinator. It loads the
// __consumer_offsets partitions that the broker leads, finds each group's shard and
// dispatches requests to the group's protocol. It handles the operations common to all
// group types: offset commits and fetches, listing, deletion and retention.
//
// Offsets and non-classic groups follow the log. A record takes effect when it is
// appended, and a transaction marker applies to the records before it. Loading a log
// therefore restores its writer's state. Responses to writes wait for replication, and
// plain offset reads see only replicated data. Group descriptions use the in-memory
// state, which may not be replicated yet.
package coordinator

import (
	"cmp"
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/shard"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Coordinator is one broker's group coordinator.
type Coordinator struct {
	broker shard.Broker
	shards map[int32]*shard.Shard // by partition of __consumer_offsets
}

// New returns a coordinator that leads no partition yet and runs its periodic
// scan on clk. Its state is in memory only, so a restarted broker needs a new
// coordinator.
func New(id kafka.BrokerID, clk clock.Clock, cfg group.Config, env group.Environment) *Coordinator {
	c := &Coordinator{broker: shard.Broker{ID: id, Clock: clk, Config: cfg, Env: env}, shards: make(map[int32]*shard.Shard)}
	c.scan()
	return c
}

// Configure replaces the configuration. The periodic scan uses a new interval
// from its next run.
func (c *Coordinator) Configure(cfg group.Config) { c.broker.Config = cfg }

// PartitionFor returns the __consumer_offsets partition for a group.
func (c *Coordinator) PartitionFor(groupID string) int32 {
	return kafka.PartitionFor(groupID, c.broker.Config.Partitions)
}

// TopicsCreated notifies the coordinator of new topics in the broker's
// metadata.
func (c *Coordinator) TopicsCreated() { c.broker.TopicsCreatedAt = c.broker.Env.Topics.Version() }

// sortedShards returns the shards in the order of their partitions.
func (c *Coordinator) sortedShards() []*shard.Shard {
	return slices.SortedFunc(maps.Values(c.shards), func(a, b *shard.Shard) int { return cmp.Compare(a.Partition, b.Partition) })
}

// findNamed is like find for group types that, unlike classic groups, forbid an
// empty ID.
func (c *Coordinator) findNamed(groupID string) (*shard.Shard, error) {
	if groupID == "" {
		return nil, kafka.ErrInvalidGroupID
	}
	return c.find(groupID)
}

// find returns the shard of a group.
func (c *Coordinator) find(groupID string) (*shard.Shard, error) {
	s := c.shards[c.PartitionFor(groupID)]
	switch {
	case s == nil:
		return nil, kafka.ErrNotCoordinator
	case s.Loading:
		return nil, kafka.ErrCoordinatorLoadInProgress
	}
	return s, nil
}
