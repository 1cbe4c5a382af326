// Package share lets the other parts of the tracker treat a share group (KIP-932) like a group that commits.
package share

import (
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Tracker follows the positions of share groups.
type Tracker struct {
	groups map[string]positions
}

// New returns a tracker without state.
func New() *Tracker { return &Tracker{groups: make(map[string]positions)} }

type positions map[lag.TopicPartition]position

// Preview returns the groups of the next sample, in which each share group has its positions as Commits.
func (t *Tracker) Preview(s *lag.Sample) []lag.Group {
	groups, _ := t.advance(s)
	return groups
}

// Observe is like Preview, and keeps the positions.
func (t *Tracker) Observe(s *lag.Sample) []lag.Group {
	groups, next := t.advance(s)
	maps.Copy(t.groups, next)
	return groups
}

func (t *Tracker) advance(s *lag.Sample) (groups []lag.Group, next map[string]positions) {
	if !slices.ContainsFunc(s.Groups, func(g lag.Group) bool { return g.Shares.IsKnown() }) {
		return s.Groups, nil
	}
	groups, next = slices.Clone(s.Groups), make(map[string]positions)
	for i, g := range groups {
		if g.Shares.IsKnown() {
			groups[i], next[g.Name] = withPositions(g, t.groups[g.Name], s)
		}
	}
	return groups, next
}

// Forget drops a group's state.
func (t *Tracker) Forget(group string) { delete(t.groups, group) }

// position is the start offset and the lag that Kafka reports for a share group, and the offset that
// the group reads next.
type position struct {
	start, next lag.Offset
	lag         lag.Count
}

// advance returns the position after a sweep. m is the previous position, if known.
//
// Kafka's start offset omits the last acknowledgement, but Kafka's lag includes it. The high watermark
// minus the lag is therefore the better position. The lag is read after the high watermark, so that
// difference varies while records arrive. The difference counts only when the group is known to have moved.
func (m position) advance(known bool, p lag.SharePartition, highWatermark lag.OptionalInt[lag.Offset]) position {
	now := position{p.Start.OrZero(), p.Start.OrZero(), p.Lag.OrZero()}
	end, read := highWatermark.Get()
	// A reset can leave the start offset as it was. The previous lag was read before this high watermark, so
	// their difference is the highest position that the group can have had then.
	wasReset := now.start < m.start || read && m.next > end-lag.Offset(m.lag)
	known = known && !wasReset
	if known {
		now.next = max(now.next, m.next)
	}
	if !read {
		return now
	}
	sameStart := known && now.start == m.start
	mayBeStopped := sameStart && p.Lag.OrZero() != 0
	if p.Lag.IsKnown() && !mayBeStopped {
		now.next = max(now.next, end-lag.Offset(p.Lag.OrZero()))
	}
	now.next = min(now.next, end)
	return now
}

// withPositions returns a group with its positions as Commits. A share group commits nothing, but every
// record below its position is processed. next is the group's state after the sample.
func withPositions(g lag.Group, before positions, s *lag.Sample) (with lag.Group, next positions) {
	next = make(positions)
	g.CommitsRead, g.Commits = true, nil
	for _, share := range g.Shares.OrZero() {
		commits, topic := lag.TopicCommits{Topic: share.Topic}, s.Topic(share.Topic)
		for _, p := range share.Partitions {
			if !p.Start.IsKnown() || topic == nil {
				continue
			}
			var end lag.OptionalInt[lag.Offset]
			if read := topic.Partition(p.Partition); read != nil {
				end = read.HighWatermark.Value()
			}
			key := lag.TopicPartition{Topic: share.Topic, Partition: p.Partition}
			previous, tracked := before[key]
			next[key] = previous.advance(tracked, p, end)
			commits.Partitions = append(commits.Partitions, lag.Commit{Partition: p.Partition, Offset: lag.KnownInt(next[key].next)})
		}
		g.Commits = append(g.Commits, commits)
	}
	return g, next
}

// Present moves what the other parts have found for a share group into the fields for share groups.
func Present(view *lag.View, s *lag.Sample) {
	for i := range s.Groups {
		if shares, known := s.Groups[i].Shares.Get(); known {
			g := &view.Groups[i]
			g.ShareTopics, g.Topics = g.Topics, nil
			g.Uncommitted, g.Orphans = lag.OptionalInt[lag.Count]{}, lag.OptionalInt[lag.Count]{} // they describe committed offsets
			setLags(g, shares)
		}
	}
}

// setLags copies a share group's offsets, and makes each lag the backlog at the group's isolation level. That
// is at most the coordinator's figure, which omits the acknowledged records above the position.
func setLags(g *lag.GroupView, shares []lag.TopicShares) {
	reported := make(map[lag.TopicPartition]lag.OptionalInt[lag.Count])
	for _, share := range shares {
		for _, p := range share.Partitions {
			g.Shares = append(g.Shares, lag.ShareView{Topic: share.Topic, SharePartition: p})
			reported[lag.TopicPartition{Topic: share.Topic, Partition: p.Partition}] = p.Lag
		}
	}
	for i := range g.ShareTopics {
		t := &g.ShareTopics[i]
		if g.ReadUncommitted {
			t.LSOLag, t.LSOLagFor = t.HWMLag, t.HWMLagFor
		}
		for k := range t.Partitions {
			row := &t.Partitions[k]
			if g.ReadUncommitted {
				row.LSOLag, row.LSOLagFor = row.HWMLag, row.HWMLagFor
			}
			most := reported[lag.TopicPartition{Topic: t.Topic, Partition: row.Partition}]
			if lag.KnownBelow(most, row.LSOLag) {
				row.LSOLag = most
			}
			if lag.KnownBelow(most, row.HWMLag) {
				row.HWMLag = most
			}
		}
	}
}
