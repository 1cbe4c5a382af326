// Package shard represents one __consumer_offsets partition on its leader. It gives
// the group protocols the partition's groups and offsets, record writes that wait for
// replication, and named timers. It is independent of the group type. The creator of a
// shard defines how log entries change the groups.
package shard

import (
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/offsets"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Shard is one __consumer_offsets partition during one leader epoch on this
// broker. It holds the groups, offsets, log writes and pending operations.
type Shard struct {
	*Broker
	Partition int32
	epoch     kafka.LeaderEpoch
	Loading   bool             // its log is being read
	gone      bool             // given up
	Groups    map[string]Group // by ID
	Offsets   offsets.Table
	// replay applies one log entry to the groups and offsets.
	replay  func(*Shard, group.Entry)
	end     kafka.Offset // end of the replayed log
	waiting []*stableRead
	Timers  Timers
}

// stableRead is a read of stable offsets that waits until all that was written
// before it is replicated.
type stableRead struct {
	until    kafka.Offset
	response func(error)
	timer    *clock.Timer // of its wait
}

// New returns a shard that has not loaded its log yet.
func New(b *Broker, partition int32, epoch kafka.LeaderEpoch, replay func(*Shard, group.Entry)) *Shard {
	return &Shard{
		Broker: b, Partition: partition, epoch: epoch, Loading: true, replay: replay,
		Groups: make(map[string]Group), Offsets: offsets.New(), Timers: make(Timers),
	}
}

// Load reads the partition's log.
func (s *Shard) Load() {
	for e := range s.Env.Log.Entries(s.Partition) {
		s.take(e)
	}
	s.Loading = false
}

// take applies one log entry.
func (s *Shard) take(e group.Entry) {
	s.end = e.Offset + 1
	s.replay(s, e)
}

// takeBatch applies an appended batch.
func (s *Shard) takeBatch(b group.Batch, base kafka.Offset) {
	for i, r := range b.Records {
		s.take(group.Entry{Offset: base + kafka.Offset(i), Producer: b.Producer, Record: r})
	}
}

// GiveUp closes the shard. It drops the groups and fails pending requests with
// NOT_COORDINATOR.
func (s *Shard) GiveUp() {
	s.gone = true
	for _, g := range s.Sorted() {
		if g, ok := g.(requestHolder); ok {
			g.Kill(s.Now())
		}
	}
	s.Timers.stopAll()
	waiting := s.waiting
	s.waiting = nil
	for _, r := range waiting {
		r.timer.Stop()
		r.response(kafka.ErrNotCoordinator)
	}
}

// Owned reports whether the broker still owns the shard.
func (s *Shard) Owned() bool { return !s.gone }

// Sorted returns the shard's groups in the order of their IDs.
func (s *Shard) Sorted() []Group {
	groups := make([]Group, 0, len(s.Groups))
	for _, id := range slices.Sorted(maps.Keys(s.Groups)) {
		groups = append(groups, s.Groups[id])
	}
	return groups
}

// Find returns the group with the given ID, which must have type G.
func Find[G Group](s *Shard, id, kind string) (G, error) {
	var none G
	found, exists := s.Groups[id]
	g, ok := found.(G)
	switch {
	case !exists:
		return none, group.NotFound(id)
	case !ok:
		return none, group.NotA(kind, id)
	}
	return g, nil
}
