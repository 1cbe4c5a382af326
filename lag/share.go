package lag

// sharePosition is the start offset and the lag that Kafka reports for a share group, and the offset that
// the group reads next.
type sharePosition struct {
	start, next Offset
	lag         Count
}

// advance returns the position after a sweep. m is the previous position, if known.
//
// Kafka's start offset omits the last acknowledgement, but Kafka's lag includes it. The high watermark
// minus the lag is therefore the better position. The lag is read after the high watermark, so that
// difference varies while records arrive. The difference counts only when the group is known to have moved.
func (m sharePosition) advance(known bool, p SharePartition, highWatermark OptionalInt[Offset]) sharePosition {
	now := sharePosition{p.Start.OrZero(), p.Start.OrZero(), p.Lag.OrZero()}
	end, read := highWatermark.Get()
	// A reset can leave the start offset as it was. The previous lag was read before this high watermark, so
	// their difference is the highest position that the group can have had then.
	wasReset := now.start < m.start || read && m.next > end-Offset(m.lag)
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
		now.next = max(now.next, end-Offset(p.Lag.OrZero()))
	}
	now.next = min(now.next, end)
	return now
}

// positions returns the group with its positions as Commits. A share group commits nothing, but every
// record below its position is processed. next is the group's state after the sample.
func (t *Tracker) positions(g *Group, s *Sample) (with *Group, next map[TopicPartition]sharePosition) {
	shares, known := g.Shares.Get()
	if !known {
		return g, nil
	}
	var before map[TopicPartition]sharePosition
	if m := t.groups[g.Name]; m != nil {
		before = m.shares
	}
	copied, next := *g, make(map[TopicPartition]sharePosition)
	copied.CommitsRead, copied.Commits = true, nil
	for _, share := range shares {
		commits, topic := TopicCommits{Topic: share.Topic}, s.Topic(share.Topic)
		for _, p := range share.Partitions {
			if !p.Start.IsKnown() || topic == nil {
				continue
			}
			var end OptionalInt[Offset]
			if read := topic.Partition(p.Partition); read != nil {
				end = read.HighWatermark.Value()
			}
			key := TopicPartition{Topic: share.Topic, Partition: p.Partition}
			position, tracked := before[key]
			next[key] = position.advance(tracked, p, end)
			commits.Partitions = append(commits.Partitions, Commit{p.Partition, KnownInt(next[key].next)})
		}
		copied.Commits = append(copied.Commits, commits)
	}
	return &copied, next
}

// readsUncommitted reports whether a group reads up to the high watermark by its configuration, or by
// the operator's. That is Kafka's default for share groups.
func (t *Tracker) readsUncommitted(g *Group) bool {
	byGroupConfig := g.Type == ShareGroup && !g.ShareReadCommitted
	return byGroupConfig || t.settings.ReadUncommitted(g.Name)
}

// setShareLags makes each lag the backlog at the group's isolation level. It is at most the
// coordinator's figure, which omits the acknowledged records above the position.
func setShareLags(g *GroupView) {
	reported := make(map[TopicPartition]OptionalInt[Count], len(g.Shares))
	for _, share := range g.Shares {
		reported[TopicPartition{Topic: share.Topic, Partition: share.Partition}] = share.Lag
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
			most := reported[TopicPartition{Topic: t.Topic, Partition: row.Partition}]
			if KnownBelow(most, row.LSOLag) {
				row.LSOLag = most
			}
			if KnownBelow(most, row.HWMLag) {
				row.HWMLag = most
			}
		}
	}
}

// setShares copies a share group's offsets.
func setShares(g *GroupView, of *Group) {
	shares, _ := of.Shares.Get()
	for i := range shares {
		for _, p := range shares[i].Partitions {
			g.Shares = append(g.Shares, ShareView{shares[i].Topic, p})
		}
	}
}

// UnacknowledgedFrom returns a share group's start offset on a partition, if records between it and the
// row's position may be unacknowledged.
//
// Suppose that a member releases one record of a transaction. Kafka then reports a lag of 1, which puts the
// position at the trailing marker. Members acknowledge records in any order, so what lies at the position
// says nothing about the records below it.
func (g *GroupView) UnacknowledgedFrom(t *GroupTopicView, row *GroupPartitionView, p *PartitionView) (start Offset, possible bool) {
	position, readable := max(row.Committed.OrZero(), p.LogStart.OrZero()), p.LastStable.OrZero()
	if g.ReadUncommitted || t.ReadUncommitted {
		readable = p.HighWatermark.OrZero()
	}
	if position >= readable {
		return 0, false
	}
	for _, share := range g.Shares {
		if share.Partition == p.Number && share.Topic == t.Topic {
			start = max(share.Start.OrZero(), p.LogStart.OrZero())
			return start, start < position
		}
	}
	return 0, false
}
