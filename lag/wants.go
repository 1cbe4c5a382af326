package lag

import (
	"slices"
	"sort"
	"strings"
	"time"
)

// WantedDate is a question for the time index of a partition's leader, which a
// Dating answers.
type WantedDate struct {
	Topic     string
	Partition int32
	Timestamp time.Time
	// Recent is an alternative to a Timestamp at the start of the log. It takes more
	// lookups but avoids old segments. It is zero for any other Timestamp.
	Recent time.Time
}

// WantDates returns the timestamp lookups that time lags need, at most one per partition.
// Those for unknown time lags come before those that only refine one. It takes the
// sample's Datings into account, so it can be called again after each pass. It changes
// nothing.
func (t *Tracker) WantDates(s *Sample) []WantedDate {
	var unknown, refining []WantedDate
	chosen := make(map[*Partition]int) // index in refining, or -1
	t.eachUnread(s, func(u *unread) {
		if u.settledBefore(t.settings.Period) {
			return
		}
		earlier, taken := chosen[u.partition]
		if earlier < 0 {
			return
		}
		h := t.rehearse(u)
		if h.settled(u.position, u.at(), t.settings.Period) {
			return
		}
		_, known := h.age(u.position, u.at(), t.settings.Period)
		timestamp, ok := h.probe(u.position, u.at())
		switch want := (WantedDate{u.topic, u.partition.Number, timestamp, h.stepBack(u.position, u.at())}); {
		case !ok:
		case !known:
			if taken {
				refining[earlier] = WantedDate{}
			}
			chosen[u.partition], unknown = -1, append(unknown, want)
		case !taken:
			chosen[u.partition], refining = len(refining), append(refining, want)
		}
	})
	return append(unknown, slices.DeleteFunc(refining, func(w WantedDate) bool { return w.Topic == "" })...)
}

// settledBefore reports whether earlier sweeps settle the position's age, and the sample
// cannot undo that by a truncation. It saves a copy of the history in the usual case.
func (u *unread) settledBefore(period time.Duration) bool {
	if u.memory == nil || u.memory.history == nil {
		return false
	}
	h := u.memory.history
	return h.told && h.epoch == u.partition.LeaderEpoch && len(h.points) < maxPoints && h.settled(u.position, u.at(), period) &&
		h.points[len(h.points)-1].offset <= u.view.HighWatermark.value
}

// WantedConfirmation is a partition of which a view after the sample would say for
// the first time that its transaction hangs, or is ownerless: whether the brokers
// agree on who leads it, and who coordinates, is answered by Lookup.Confirmed.
type WantedConfirmation struct {
	Topic     string
	Partition int32

	// TransactionalID is the id whose coordinator contradicts the partition; empty
	// where all coordinators count, as none of them knows the transaction.
	TransactionalID string
}

// WantConfirmations returns the partitions of which a verdict would be proven by the
// sample, if the brokers agree on who leads. It changes nothing.
func (t *Tracker) WantConfirmations(s *Sample) []WantedConfirmation {
	var wants []WantedConfirmation
	for i := range s.Topics {
		topic := &s.Topics[i]
		memory := t.topics[topic.Name]
		if memory == nil || recreated(memory.id, topic.ID) {
			continue
		}
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			if p.Lookup == nil {
				continue
			}
			m := memory.partition(p.Number)
			if m == nil || m.blocker == nil {
				continue
			}
			e := evidence{topic: topic.Name, partition: p, transactions: s.Transactions, brokers: s.Cluster.value.Brokers, sweep: t.sweeps + 1}
			var below bool
			if e.lso, e.logStart, below, _ = p.Pinned(); !below {
				continue
			}
			f := e.find()
			if f.producer == nil || !m.blocker.isOf(*f.producer) || !m.blocker.completes(f, e) {
				continue
			}
			want := WantedConfirmation{Topic: topic.Name, Partition: p.Number}
			if f.transaction != nil {
				want.TransactionalID = f.transaction.ID
			}
			wants = append(wants, want)
		}
	}
	return wants
}

// unread is a group's position below the high watermark of a sample.
type unread struct {
	topic     string
	partition *Partition
	memory    *partitionMemory // nil if the partition is new
	commit    *commitMemory    // before the sample; nil if the committed offset is new
	view      PartitionView    // its offsets only

	committed, position Offset
	readUncommitted     bool
	live                bool // the group has members or was recently active
}

// locate sets the offsets and reports whether they are known and something is unread.
func (u *unread) locate(p *Partition, committed Offset) bool {
	if p == nil || !u.view.setOffsets(p) || !u.view.LastStable.known || !u.view.LogStart.known {
		return false
	}
	u.partition, u.committed, u.position = p, committed, max(committed, u.view.LogStart.value)
	return u.position < u.view.HighWatermark.value
}

// at is the time to which ages refer.
func (u *unread) at() time.Time { return u.partition.LastStable.Within.Answered }

// eachUnread calls f for each committed offset below the high watermark, those of
// live groups first. f must not keep its argument.
func (t *Tracker) eachUnread(s *Sample, f func(*unread)) {
	for _, live := range []bool{true, false} {
		u := &unread{live: live}
		for i := range s.Groups {
			if g := &s.Groups[i]; g.CommitsRead && t.live(g, s.Ended) == live {
				for j := range g.Commits {
					t.eachUnreadOn(s, g, &g.Commits[j], u, f)
				}
			}
		}
	}
}

// live reports whether a group has members or was recently active.
func (t *Tracker) live(g *Group, now time.Time) bool {
	m, policy := t.groups[g.Name], &t.settings.Policy
	return g.Members.value > 0 || m != nil && now.Sub(m.active) < policy.ActiveFor && !policy.Ephemeral(g.Name)
}

// eachUnreadOn is eachUnread for one group on one topic.
func (t *Tracker) eachUnreadOn(s *Sample, g *Group, commits *TopicCommits, u *unread, f func(*unread)) {
	topic := s.topic(commits.Topic)
	if topic == nil {
		return
	}
	topicMemory := t.topics[topic.Name]
	if topicMemory != nil && recreated(topicMemory.id, topic.ID) {
		topicMemory = nil
	}
	before := &topicCommitsMemory{}
	if memory := t.groups[g.Name]; memory != nil {
		if m := memory.commitsOn(topic.Name); m != nil && !recreated(m.id, topic.ID) {
			before = m
		}
	}
	readUncommitted := t.settings.ReadUncommitted(g.Name) || s.Ended.Sub(before.uncommitted) < evidenceLasts
	for _, c := range commits.Partitions {
		if committed, known := c.Offset.Get(); known && u.locate(partitionOf(topic, c.Partition), committed) {
			u.topic, u.memory, u.commit = topic.Name, topicMemory.partition(c.Partition), before.commit(c.Partition)
			u.readUncommitted = readUncommitted || committed > u.view.LastStable.value
			f(u)
		}
	}
}

// topic returns a topic of the sample; nil if there is none.
func (s *Sample) topic(name string) *Topic {
	i, found := sort.Find(len(s.Topics), func(i int) int { return strings.Compare(name, s.Topics[i].Name) })
	if !found {
		return nil
	}
	return &s.Topics[i]
}

// partitionOf returns a partition of a topic; nil if there is none.
func partitionOf(topic *Topic, number int32) *Partition {
	if i := int(number); i >= 0 && i < len(topic.Partitions) && topic.Partitions[i].Number == number {
		return &topic.Partitions[i]
	}
	i, found := slices.BinarySearchFunc(topic.Partitions, number,
		func(p Partition, number int32) int { return int(p.Number) - int(number) })
	if !found {
		return nil
	}
	return &topic.Partitions[i]
}

// partition returns the memory of a partition; nil if there is none.
func (m *topicMemory) partition(number int32) *partitionMemory {
	if m == nil {
		return nil
	}
	if i := int(number); i >= 0 && i < len(m.partitions) && m.partitions[i].number == number {
		return &m.partitions[i]
	}
	i, found := slices.BinarySearchFunc(m.partitions, number,
		func(m partitionMemory, number int32) int { return int(m.number) - int(number) })
	if !found {
		return nil
	}
	return &m.partitions[i]
}

// stalledFor is for how long the last stable offset will have stood still with
// the sample.
func (m *partitionMemory) stalledFor(u *unread) time.Duration {
	if m == nil {
		return 0
	}
	stall := m.stall
	lso := u.view.LastStable.value
	stall.Observe(lso, u.view.LogStart, lso < u.view.HighWatermark.value, u.at())
	return stall.Lasted(u.at())
}

// rehearse returns the partition's history as it will be with the sample. It is
// valid until the next call.
func (t *Tracker) rehearse(u *unread) *history {
	h := &t.rehearsal
	points := slices.Grow(h.points[:0], 2*maxPoints)
	*h = history{}
	if u.memory != nil && u.memory.history != nil {
		*h = *u.memory.history
		points = append(points, u.memory.history.points...)
	}
	h.points = points
	h.take(u.partition)
	return h
}
