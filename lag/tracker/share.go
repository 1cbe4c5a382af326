package tracker

import "github.com/lso-exporter/lso-exporter/lag"

// sharePosition is the start offset and the lag that Kafka reports for a share group, and the offset that
// the group reads next.
type sharePosition struct {
	start, next lag.Offset
	lag         lag.Count
}

// advance returns the position after a sweep. m is the previous position, if known.
//
// Kafka's start offset omits the last acknowledgement, but Kafka's lag includes it. The high watermark
// minus the lag is therefore the better position. The lag is read after the high watermark, so that
// difference varies while records arrive. The difference counts only when the group is known to have moved.
func (m sharePosition) advance(known bool, p lag.SharePartition, highWatermark lag.OptionalInt[lag.Offset]) sharePosition {
	now := sharePosition{p.Start.OrZero(), p.Start.OrZero(), p.Lag.OrZero()}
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

// positions returns the group with its positions as Commits. A share group commits nothing, but every
// record below its position is processed. next is the group's state after the sample.
func (t *Tracker) positions(g *lag.Group, s *lag.Sample) (with *lag.Group, next map[lag.TopicPartition]sharePosition) {
	shares, known := g.Shares.Get()
	if !known {
		return g, nil
	}
	var before map[lag.TopicPartition]sharePosition
	if m := t.groups[g.Name]; m != nil {
		before = m.shares
	}
	copied, next := *g, make(map[lag.TopicPartition]sharePosition)
	copied.CommitsRead, copied.Commits = true, nil
	for _, share := range shares {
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
			position, tracked := before[key]
			next[key] = position.advance(tracked, p, end)
			commits.Partitions = append(commits.Partitions, lag.Commit{Partition: p.Partition, Offset: lag.KnownInt(next[key].next)})
		}
		copied.Commits = append(copied.Commits, commits)
	}
	return &copied, next
}

// readsUncommitted reports whether a group reads up to the high watermark by its configuration, or by
// the operator's. That is Kafka's default for share groups.
func (t *Tracker) readsUncommitted(g *lag.Group) bool {
	byGroupConfig := g.Type == lag.ShareGroup && !g.ShareReadCommitted
	return byGroupConfig || t.settings.ReadUncommitted(g.Name)
}

// setShareLags makes each lag the backlog at the group's isolation level. It is at most the
// coordinator's figure, which omits the acknowledged records above the position.
func setShareLags(g *lag.GroupView) {
	reported := make(map[lag.TopicPartition]lag.OptionalInt[lag.Count], len(g.Shares))
	for _, share := range g.Shares {
		reported[lag.TopicPartition{Topic: share.Topic, Partition: share.Partition}] = share.Lag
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

// setShares copies a share group's offsets.
func setShares(g *lag.GroupView, of *lag.Group) {
	shares, _ := of.Shares.Get()
	for i := range shares {
		for _, p := range shares[i].Partitions {
			g.Shares = append(g.Shares, lag.ShareView{Topic: shares[i].Topic, SharePartition: p})
		}
	}
}
