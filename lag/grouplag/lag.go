// Package grouplag computes each group's lag in offsets: up to the last stable offset (LSO), and up to the high
// watermark (HWM). setLags has the formulas. The package also finds committed offsets that lie beyond the HWM,
// or in an open transaction.
package grouplag

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Tracker computes the lags of all groups. Only Ahead and Pending need earlier sweeps.
type Tracker struct {
	sweeps uint64
	// above and aboveNow have the committed offsets above the HWM, in the previous sweep and in this one.
	above, aboveNow map[groupPartition]struct{}
	// pending has an entry for each group that was seen to commit offsets in a transaction.
	pending map[string]pendingCommits
}

// groupPartition identifies a committed offset.
type groupPartition struct {
	group, topic string
	partition    int32
}

// New returns a tracker without state.
func New() *Tracker {
	return &Tracker{
		above: make(map[groupPartition]struct{}), aboveNow: make(map[groupPartition]struct{}), pending: make(map[string]pendingCommits),
	}
}

// Observe adds the sample's groups to the view, in the same order, with their lags and pending commits.
func (t *Tracker) Observe(view *lag.View, s *lag.Sample) {
	t.sweeps++
	clear(t.aboveNow)
	view.Groups = make([]lag.GroupView, 0, len(s.Groups))
	var memory blocks[lag.GroupPartitionView] // rows are the largest part of a view
	for i := range s.Groups {
		for _, commits := range s.Groups[i].Commits {
			memory.pending += len(commits.Partitions)
		}
	}
	for i := range s.Groups {
		view.Groups = append(view.Groups, t.observeGroup(view, &s.Groups[i], &memory))
	}
	t.above, t.aboveNow = t.aboveNow, t.above
}

// observeGroup returns one group's view.
func (t *Tracker) observeGroup(view *lag.View, g *lag.Group, memory *blocks[lag.GroupPartitionView]) lag.GroupView {
	v := lag.GroupView{
		Name: g.Name, Type: g.Type, ProtocolType: g.ProtocolType,
		Coordinator: g.Coordinator, State: g.State, Members: g.Members, MemberList: g.MemberList, Assignment: g.Assignment,
	}
	if !g.CommitsRead {
		return v
	}
	tally := commitTally{certain: true}
	for i := range g.Commits {
		commits := &g.Commits[i]
		topic := view.Topic(commits.Topic)
		if topic == nil {
			tally.orphans += lag.Count(len(commits.Partitions))
			continue
		}
		rows := t.observeCommits(g.Name, topic, commits, memory.take(len(commits.Partitions)))
		tally.orphans += lag.Count(len(commits.Partitions) - len(rows))
		tally.add(topic, rows)
		if len(rows) > 0 {
			v.Topics = append(slices.Grow(v.Topics, len(g.Commits)-i), lag.TopicSums(commits.Topic, rows))
		}
	}
	v.Orphans = lag.KnownInt(tally.orphans)
	tally.addAssigned(view, g)
	if tally.certain {
		v.Uncommitted = lag.KnownInt(tally.uncommitted)
	}
	t.observePending(view, g, &v)
	return v
}

// observeCommits appends one row per committed offset on a topic. Offsets on partitions
// that do not exist get no row, unless the topic is Unreadable.
func (t *Tracker) observeCommits(group string, topic *lag.TopicView, commits *lag.TopicCommits, rows []lag.GroupPartitionView) []lag.GroupPartitionView {
	for _, c := range commits.Partitions {
		p := topic.Partition(c.Partition)
		if p == nil && !topic.Unreadable {
			continue
		}
		row := lag.GroupPartitionView{Partition: c.Partition, Committed: c.Offset}
		if committed, ok := c.Offset.Get(); ok && p != nil {
			setLags(&row, committed, p)
			t.markAhead(&row, groupPartition{group, topic.Name, c.Partition}, committed, p.HighWatermark)
		}
		rows = append(rows, row)
	}
	return rows
}

// setLags computes the lags (docs/concepts/offsets-and-lag.md). They are unknown
// without the log start offset, which the position depends on.
func setLags(r *lag.GroupPartitionView, committed lag.Offset, p *lag.PartitionView) {
	start, known := p.LogStart.Get()
	if !known {
		return
	}
	position := max(committed, start)
	if lso, ok := p.LastStable.Get(); ok {
		r.LSOLag = lag.KnownInt(lag.Count(max(0, lso-position)))
	}
	if hwm, ok := p.HighWatermark.Get(); ok {
		r.HWMLag = lag.KnownInt(lag.Count(max(0, hwm-position)))
	}
	r.Lost = lag.KnownInt(lag.Count(max(0, start-committed)))
}

// markAhead sets Ahead if two consecutive sweeps saw the committed offset above the
// HWM. A single sweep can see that during a leader change, and leaves it unknown.
func (t *Tracker) markAhead(r *lag.GroupPartitionView, key groupPartition, committed lag.Offset, highWatermark lag.OptionalInt[lag.Offset]) {
	hwm, known := highWatermark.Get()
	if !known {
		return
	}
	if committed <= hwm {
		r.Ahead = lag.KnownInt(lag.Count(0))
		return
	}
	t.aboveNow[key] = struct{}{}
	if _, before := t.above[key]; before {
		r.Ahead = lag.KnownInt(lag.Count(committed - hwm))
	}
}

// commitTally counts a group's partitions without a committed offset, and its offsets without a partition.
type commitTally struct {
	uncommitted, orphans lag.Count
	certain              bool // no part of uncommitted is unknown
}

// add counts the topic's partitions that have no row. An unreadable committed offset
// makes the count uncertain, because it may not exist.
func (c *commitTally) add(topic *lag.TopicView, rows []lag.GroupPartitionView) {
	if topic.Unreadable {
		c.certain = false
		return
	}
	for i := range rows {
		c.certain = c.certain && rows[i].Committed.IsKnown()
	}
	c.uncommitted += lag.Count(len(topic.Partitions) - len(rows))
}

// addAssigned counts the partitions of assigned topics without any committed offset.
func (c *commitTally) addAssigned(view *lag.View, g *lag.Group) {
	assignment, known := g.Assignment.Get()
	if !known {
		c.certain = false
		return
	}
	for _, assigned := range assignment {
		if topic := view.Topic(assigned.Topic); topic != nil && g.CommitsOn(assigned.Topic) == nil {
			c.add(topic, nil)
		}
	}
}
