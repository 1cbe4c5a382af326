package lag

import (
	"slices"
	"strings"
)

// observeGroups fills in the view's groups. It must run after observeTopics.
func (t *Tracker) observeGroups(view *View, s *Sample) {
	t.observeListing(s)
	t.findNewcomers(s)
	clear(t.aboveNow)
	view.Groups = make([]GroupView, 0, len(s.Groups))
	var memory blocks[GroupPartitionView] // rows are the largest part of a view
	for i := range s.Groups {
		for _, commits := range s.Groups[i].Commits {
			memory.pending += len(commits.Partitions)
		}
	}
	for i := range s.Groups {
		view.Groups = append(view.Groups, t.observeGroup(view, s, &s.Groups[i], &memory))
	}
	t.above, t.aboveNow = t.aboveNow, t.above
}

// observeGroup returns one group's view.
func (t *Tracker) observeGroup(view *View, s *Sample, g *Group, memory *blocks[GroupPartitionView]) GroupView {
	v := GroupView{
		Name: g.Name, Type: g.Type, ProtocolType: g.ProtocolType,
		Coordinator: g.Coordinator, State: g.State, Members: g.Members, MemberList: g.MemberList, Assignment: g.Assignment,
	}
	setShares(&v, g)
	g, shares := t.positions(g, s)
	if !g.CommitsRead {
		return v
	}
	g = t.withOmittedCommits(g)
	tally := commitTally{certain: true}
	for i := range g.Commits {
		commits := &g.Commits[i]
		topic := t.topic(view, commits.Topic)
		if topic == nil {
			addOrphans(&v, len(commits.Partitions))
			continue
		}
		addOrphans(&v, 0)
		rows := t.observeCommits(&v, topic, commits, memory.take(len(commits.Partitions)))
		tally.add(topic, rows)
		if len(rows) > 0 {
			v.Topics = append(slices.Grow(v.Topics, len(g.Commits)-i), TopicSums(commits.Topic, rows))
		}
	}
	addOrphans(&v, 0)
	t.addAssigned(&tally, view, g)
	if tally.certain {
		v.Uncommitted = KnownInt(tally.uncommitted)
	}
	t.classify(view, s, g, &v)
	if g.Shares.IsKnown() { // nothing that describes committed offsets applies
		v.ShareTopics, v.Topics = v.Topics, nil
		t.groups[g.Name].shares = shares
		setShareLags(&v)
		v.Uncommitted, v.Orphans = OptionalInt[Count]{}, OptionalInt[Count]{}
		return v
	}
	t.observePending(view, s, g, &v)
	return v
}

// topic returns a topic of the view being built, or nil.
func (t *Tracker) topic(view *View, name string) *TopicView {
	i, ok := t.index[name]
	if !ok {
		return nil
	}
	return &view.Topics[i]
}

// addOrphans counts n committed offsets on partitions that do not exist.
func addOrphans(g *GroupView, n int) {
	g.Orphans = KnownInt(g.Orphans.OrZero() + Count(n))
}

// observeCommits appends one row per committed offset on a topic. Offsets on partitions
// that do not exist count as orphans instead, unless the topic is Unreadable.
func (t *Tracker) observeCommits(g *GroupView, topic *TopicView, commits *TopicCommits, rows []GroupPartitionView) []GroupPartitionView {
	for _, c := range commits.Partitions {
		p := topic.Partition(c.Partition)
		if p == nil && !topic.Unreadable {
			addOrphans(g, 1)
			continue
		}
		row := GroupPartitionView{Partition: c.Partition, Committed: c.Offset}
		if committed, ok := c.Offset.Get(); ok && p != nil {
			setLags(&row, committed, p)
			t.markAhead(&row, groupPartition{g.Name, topic.Name, c.Partition}, committed, p.HighWatermark)
		}
		rows = append(rows, row)
	}
	return rows
}

// setLags computes the lags (docs/concepts/offsets-and-lag.md). They are unknown
// without the log start offset, which the position depends on.
func setLags(r *GroupPartitionView, committed Offset, p *PartitionView) {
	start, known := p.LogStart.Get()
	if !known {
		return
	}
	position := max(committed, start)
	if lso, ok := p.LastStable.Get(); ok {
		r.LSOLag = KnownInt(Count(max(0, lso-position)))
	}
	if hwm, ok := p.HighWatermark.Get(); ok {
		r.HWMLag = KnownInt(Count(max(0, hwm-position)))
	}
	r.Lost = KnownInt(Count(max(0, start-committed)))
}

// markAhead sets Ahead if two consecutive sweeps saw the committed offset above the
// HWM. A single sweep can see that during a leader change, and leaves it unknown.
func (t *Tracker) markAhead(r *GroupPartitionView, key groupPartition, committed Offset, highWatermark OptionalInt[Offset]) {
	hwm, known := highWatermark.Get()
	if !known {
		return
	}
	if committed <= hwm {
		r.Ahead = KnownInt(Count(0))
		return
	}
	t.aboveNow[key] = struct{}{}
	if _, before := t.above[key]; before {
		r.Ahead = KnownInt(Count(committed - hwm))
	}
}

// TopicSums returns a topic's view with the sums of its rows. A sum with an unknown
// part is unknown, because a partial sum would look like a drop in lag.
func TopicSums(topic string, rows []GroupPartitionView) GroupTopicView {
	v := GroupTopicView{Topic: topic, Partitions: rows, LSOLag: KnownInt(Count(0)), HWMLag: KnownInt(Count(0))}
	for i := range rows {
		v.LSOLag = plus(v.LSOLag, rows[i].LSOLag)
		v.HWMLag = plus(v.HWMLag, rows[i].HWMLag)
	}
	return v
}

// plus returns a + b if both are known.
func plus(a, b OptionalInt[Count]) OptionalInt[Count] {
	if !a.IsKnown() || !b.IsKnown() {
		return OptionalInt[Count]{}
	}
	return KnownInt(a.OrZero() + b.OrZero())
}

// commitTally counts a group's partitions without a committed offset.
type commitTally struct {
	uncommitted Count
	certain     bool // no part of the count is unknown
}

// add counts the topic's partitions that have no row. An unreadable committed offset
// makes the count uncertain, because it may not exist.
func (c *commitTally) add(topic *TopicView, rows []GroupPartitionView) {
	if topic.Unreadable {
		c.certain = false
		return
	}
	for i := range rows {
		c.certain = c.certain && rows[i].Committed.IsKnown()
	}
	c.uncommitted += Count(len(topic.Partitions) - len(rows))
}

// addAssigned counts the partitions of assigned topics without any committed offset.
func (t *Tracker) addAssigned(tally *commitTally, view *View, g *Group) {
	assignment, known := g.Assignment.Get()
	if !known {
		tally.certain = false
		return
	}
	for i := range assignment {
		name := assignment[i].Topic
		_, committed := slices.BinarySearchFunc(g.Commits, name,
			func(c TopicCommits, name string) int { return strings.Compare(c.Topic, name) })
		if topic := t.topic(view, name); topic != nil && !committed {
			tally.add(topic, nil)
		}
	}
}
