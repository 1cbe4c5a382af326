package lag

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// evidenceLasts is how long a group counts as one that reads uncommitted, after
// a commit was last seen above the last stable offset.
const evidenceLasts = 24 * time.Hour

// groupForgotten is after how long without its commits a group is forgotten. A
// group whose coordinator is away for a while must find its memory again.
const groupForgotten = time.Hour

// groupMemory is what is remembered of one group.
type groupMemory struct {
	read   time.Time            // when its commits were read the last time
	quiet  time.Duration        // for how long it was watched and none of its commits moved
	topics []topicCommitsMemory // by name

	active       time.Time // when it last had a member or committed
	empty        bool      // it had no members when it was last described
	selfAssigned bool      // it commits without members

	pending     map[topicPartition]pendingMemory // nil while there is none
	uncommitted map[topicPartition]*commitMemory // assigned partitions without a committed offset
}

// topicPartition names a partition.
type topicPartition struct {
	topic     string
	partition int32
}

// topicCommitsMemory is what is remembered of a group's commits on one topic.
type topicCommitsMemory struct {
	topic      string
	id         TopicID
	partitions []commitMemory // by number

	// uncommitted is when a commit was last seen above the last stable offset;
	// zero if never, or long ago.
	uncommitted time.Time
}

// commitMemory is the state of one committed offset.
type commitMemory struct {
	committed Offset
	read      time.Time     // when it was last read; zero: never
	watched   time.Duration // how long it was observed unchanged
	waited    time.Duration // the last part of watched in which there was something to read
	blocked   time.Time     // since when the group is blocked here; zero if it is not
	fetched   fetchMemory
	// emptyUntil is the end of a range after committed that is known to hold no record.
	emptyUntil Offset
	// readableFrom is emptyUntil as of the last sweep with a readable lag of 0.
	readableFrom Offset
	partition    int32
	interval     cadence
	unread       bool // the previous sweep saw something to read
	cycled       bool // the start of the current cycle was seen
	works        bool // it was seen to move, or with nothing to read
}

// see applies the committed offset that a sweep read. Only observed time counts: a
// gap of more than three periods does not.
func (m *commitMemory) see(committed Offset, at time.Time, s *Settings) (moved bool) {
	elapsed := watched(m.read, at, s.Period)
	switch {
	case m.read.IsZero():
	case committed != m.committed:
		// After a long idle time, a short wait says little: the record may have come just
		// before a rare commit. It must not become the only sample.
		if m.cycled && (m.interval.count > 1 || m.watched < longestCycle || m.waited >= 5*s.StillAfter) {
			m.interval.learn(m.cycle(s.StillAfter) + elapsed)
		}
		moved, m.works, m.cycled = true, true, true
		m.watched, m.waited, m.emptyUntil, m.readableFrom = 0, 0, 0, 0
	default:
		m.watched += elapsed
		if m.unread {
			m.waited += elapsed
		}
	}
	m.committed, m.read = committed, at
	return moved
}

// cycle returns the length of the commit cycle that ends now. A consumer that
// commits promptly after a rare record is not slow, so its idle time does not count.
func (m *commitMemory) cycle(prompt time.Duration) time.Duration {
	if m.waited >= prompt && m.watched < longestCycle {
		return m.watched
	}
	return m.waited
}

// setUnread records whether there is something to read.
func (m *commitMemory) setUnread(unread bool) {
	m.unread = unread
	if !unread {
		m.works, m.waited = true, 0
	}
}

// commitInterval returns the usual commit interval of the group's slowest partition,
// or 0. A single cycle may be an outage, so it counts only while no partition has more.
func (m *groupMemory) commitInterval() time.Duration {
	var confirmed, first time.Duration
	for i := range m.topics {
		for j := range m.topics[i].partitions {
			if c := &m.topics[i].partitions[j].interval; c.count > 1 {
				confirmed = max(confirmed, c.usual())
			} else {
				first = max(first, c.usual())
			}
		}
	}
	return cmp.Or(confirmed, first)
}

// watched is how much of an interval between two sweeps was watched: all of it,
// or none.
func watched(from, to time.Time, period time.Duration) time.Duration {
	if d := to.Sub(from); d > 0 && d <= intervalPeriods*period {
		return d
	}
	return 0
}

// recallGroup returns the memory of a group, with one entry for each of its
// commits on topics and partitions that exist, in the order of the sample.
func (t *Tracker) recallGroup(g *Group) *groupMemory {
	m := t.groups[g.Name]
	if m == nil {
		m = &groupMemory{}
		t.groups[g.Name] = m
	}
	topics := make([]topicCommitsMemory, 0, len(g.Commits))
	for i := range g.Commits {
		c := &g.Commits[i]
		var now topicCommitsMemory
		if before := m.commitsOn(c.Topic); before != nil {
			now = *before
		} else {
			now.topic = c.Topic
		}
		if topic := t.topics[c.Topic]; topic != nil {
			if recreated(now.id, topic.id) {
				now = topicCommitsMemory{topic: c.Topic}
			}
			if topic.id != (TopicID{}) {
				now.id = topic.id
			}
		}
		now.align(c.Partitions)
		topics = append(topics, now)
	}
	m.topics = topics
	return m
}

// commitsOn returns what is remembered of the group's commits on a topic; nil
// if that is nothing.
func (m *groupMemory) commitsOn(topic string) *topicCommitsMemory {
	i, found := slices.BinarySearchFunc(m.topics, topic,
		func(m topicCommitsMemory, name string) int { return strings.Compare(m.topic, name) })
	if !found {
		return nil
	}
	return &m.topics[i]
}

// align brings the memory's partitions into step with commits.
func (m *topicCommitsMemory) align(commits []Commit) {
	if slices.EqualFunc(m.partitions, commits, func(m commitMemory, c Commit) bool { return m.partition == c.Partition }) {
		return
	}
	aligned := make([]commitMemory, len(commits))
	for i, c := range commits {
		aligned[i].partition = c.Partition
		if before := m.commit(c.Partition); before != nil {
			aligned[i] = *before
		}
	}
	m.partitions = aligned
}

// commit returns what is remembered of the commit on a partition; nil if that is
// nothing.
func (m *topicCommitsMemory) commit(partition int32) *commitMemory {
	if i := int(partition); i >= 0 && i < len(m.partitions) && m.partitions[i].partition == partition {
		return &m.partitions[i]
	}
	i, found := slices.BinarySearchFunc(m.partitions, partition,
		func(m commitMemory, number int32) int { return int(m.partition) - int(number) })
	if !found {
		return nil
	}
	return &m.partitions[i]
}

// end takes in the commits of a sweep as a whole: whether one of them moved, and
// whether all of them were read.
func (m *groupMemory) end(moved, sure bool, at time.Time, period time.Duration) {
	switch {
	case moved:
		m.quiet = 0
	case sure && !m.read.IsZero():
		m.quiet += watched(m.read, at, period)
	}
	m.read = at
}

// forgetGroups forgets the groups that have not been read for long.
func (t *Tracker) forgetGroups(now time.Time) {
	for name, m := range t.groups {
		if now.Sub(m.read) > groupForgotten {
			delete(t.groups, name)
		}
	}
}
