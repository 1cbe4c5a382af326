package coordinator

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/offsets"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/record"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/shard"
)

// scan deletes expired state every offsets.retention.check.interval.ms.
func (c *Coordinator) scan() {
	c.broker.Clock.After(c.broker.Config.OffsetsRetentionCheckInterval, func() {
		for _, s := range c.sortedShards() {
			if !s.Loading {
				s.Bury(c.expired(s), func(error) {}) // the next scan retries after a failure
			}
		}
		c.scan()
	})
}

// expired returns the tombstones for a partition's expired offsets and for
// groups with nothing left. Share groups do not expire.
func (c *Coordinator) expired(s *shard.Shard) []group.Record {
	var tombstones []group.Record
	for _, g := range s.Sorted() {
		listing := g.Listing()
		if g.Kind() == group.Share {
			continue
		}
		s.Offsets.Tidy(listing.GroupID, c.broker.Env.Log.HighWatermark(s.Partition))
		nothingLeft := true
		for _, tp := range s.Offsets.Present(listing.GroupID) {
			slot := s.Offsets.Get(listing.GroupID, tp)
			if slot.Pending() == 0 && c.hasExpired(g, tp.Topic, slot.Latest()) {
				tombstones = append(tombstones, group.Record{Key: record.OffsetKey(listing.GroupID, tp)})
			} else {
				nothingLeft = false
			}
		}
		if nothingLeft && listing.State == group.Empty {
			tombstones = append(tombstones, g.Tombstones()...)
		}
	}
	return tombstones
}

// hasExpired reports whether a commit's retention is over (rule H11).
func (c *Coordinator) hasExpired(g shard.Group, topic string, stored *offsets.Commit) bool {
	from, may := g.ExpiresFrom(topic, stored)
	switch {
	case !may:
		return false
	case stored.Expires != group.NoTime:
		return c.broker.Now() >= stored.Expires
	}
	return c.broker.Now()-from >= c.broker.Config.OffsetsRetention.Milliseconds()
}
