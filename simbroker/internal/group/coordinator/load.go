package coordinator

import (
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/classic"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/consumer"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/shard"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/share"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/streams"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Load makes the coordinator the owner of a __consumer_offsets partition.
// Reading the log takes one event, during which requests fail with
// COORDINATOR_LOAD_IN_PROGRESS. Loading an owned partition with a later epoch
// reloads it.
func (c *Coordinator) Load(partition int32, epoch kafka.LeaderEpoch) {
	c.LoadWithin(partition, epoch, 0)
}

// LoadWithin is like Load, but reading the log takes the given time.
func (c *Coordinator) LoadWithin(partition int32, epoch kafka.LeaderEpoch, duration time.Duration) {
	c.Unload(partition)
	s := shard.New(&c.broker, partition, epoch, replay)
	c.shards[partition] = s
	c.broker.Clock.After(duration, func() {
		if s.Owned() {
			s.Load()
			resume(s)
		}
	})
}

// resume starts the session timers of loaded groups' members.
func resume(s *shard.Shard) {
	for _, g := range s.Sorted() {
		switch g := g.(type) {
		case *classic.Group:
			classic.Protocol{Shard: s}.Resume(g)
		case *consumer.Group:
			consumer.Protocol{Shard: s}.Resume(g)
		case *share.Group:
			share.Protocol{Shard: s}.Resume(g)
		case *streams.Group:
			streams.Protocol{Shard: s}.Resume(g)
		}
	}
}

// Unload gives up a partition and drops its groups from memory. Pending and
// later requests fail with NOT_COORDINATOR.
func (c *Coordinator) Unload(partition int32) {
	s := c.shards[partition]
	if s == nil {
		return
	}
	delete(c.shards, partition)
	s.GiveUp()
}
