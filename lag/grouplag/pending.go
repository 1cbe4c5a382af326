package grouplag

import (
	"maps"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/sorted"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// pendingTracker tracks an offset commit in an open transaction.
type pendingTracker struct {
	since time.Time
	// until is the HWM of the group's coordinator partition when the commit was first
	// seen. Once the LSO reaches it, any pending commit belongs to a new transaction.
	until lag.OptionalInt[lag.Offset]
	// committed is the stable offset at that time. Where __consumer_offsets is hidden,
	// a change of it is the only sign of a new transaction.
	committed lag.OptionalInt[lag.Offset]
	seen      uint64 // the last sweep that saw it
}

// ended reports whether the transaction has ended, given the group's partition of
// __consumer_offsets, which may be nil, and its stable offset.
func (p pendingTracker) ended(log *lag.PartitionView, committed lag.OptionalInt[lag.Offset]) bool {
	if log == nil || !p.until.IsKnown() {
		return committed != p.committed
	}
	return log.LastStable.IsKnown() && log.LastStable.OrZero() >= p.until.OrZero()
}

// pendingCommits are those of one group.
type pendingCommits map[lag.TopicPartition]pendingTracker

// observePending fills in the group's pending offset commits and their ages.
func (t *Tracker) observePending(view *lag.View, g *lag.Group, v *lag.GroupView) {
	pending, known := g.Pending.Get()
	if !known || g.Shares.IsKnown() {
		return // keep the state
	}
	log, tracked := offsetsPartition(view, g), t.pending[g.Name]
	for i := range pending {
		for _, number := range pending[i].Partitions {
			key := lag.TopicPartition{Topic: pending[i].Topic, Partition: number}
			p, before := tracked[key]
			committed := committedOffset(g, key)
			if !before || p.ended(log, committed) {
				p = pendingTracker{since: view.Ended, committed: committed}
			}
			if log != nil && !p.until.IsKnown() {
				p.until = log.HighWatermark
			}
			p.seen = t.sweeps
			if tracked == nil {
				tracked = make(pendingCommits)
				t.pending[g.Name] = tracked
			}
			tracked[key] = p
			v.Pending = append(v.Pending, lag.PendingCommit{Topic: key.Topic, Partition: key.Partition, For: view.Ended.Sub(p.since)})
		}
	}
	maps.DeleteFunc(tracked, func(_ lag.TopicPartition, p pendingTracker) bool { return p.seen != t.sweeps })
	if tracked != nil && len(tracked) == 0 {
		t.pending[g.Name] = nil // a map keeps its memory
	}
}

// Transactional reports whether a group was seen to commit offsets in a transaction.
func (t *Tracker) Transactional(group string) bool {
	_, seen := t.pending[group]
	return seen
}

// Forget drops a group's state.
func (t *Tracker) Forget(group string) { delete(t.pending, group) }

// committedOffset returns the group's committed offset on a partition.
func committedOffset(g *lag.Group, key lag.TopicPartition) lag.OptionalInt[lag.Offset] {
	if t := g.CommitsOn(key.Topic); t != nil {
		if c := sorted.Partition(t.Partitions, key.Partition, func(c *lag.Commit) int32 { return c.Partition }); c != nil {
			return c.Offset
		}
	}
	return lag.OptionalInt[lag.Offset]{}
}

// offsetsPartition returns the group's partition of __consumer_offsets, or nil if it is
// unknown.
func offsetsPartition(view *lag.View, g *lag.Group) *lag.PartitionView {
	if g.OffsetsLog != nil {
		log := &lag.PartitionView{}
		log.SetOffsets(g.OffsetsLog)
		return log
	}
	number, known := g.OffsetsPartition.Get()
	topic := view.Topic(outage.OffsetsTopic)
	if !known || topic == nil {
		return nil
	}
	return topic.Partition(number)
}
