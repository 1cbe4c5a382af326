package lag

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/cadence"
)

// readUncommittedRetention is how long a group counts as read_uncommitted after it last committed
// above the LSO.
const readUncommittedRetention = 24 * time.Hour

// groupRetention is how long a group's state is kept while its offsets cannot be read.
// The state must survive a coordinator outage.
const groupRetention = time.Hour

// groupTracker is the state of one group.
type groupTracker struct {
	read   time.Time             // when its offsets were last read
	quiet  time.Duration         // how long all its offsets were observed unchanged
	topics []topicCommitsTracker // by name

	active       time.Time // when it last had a member or committed
	empty        bool      // it had no members when it was last described
	selfAssigned bool      // it commits without members
	lastRecord   bool      // it was seen to commit its last record's offset instead of the next
	runs         cadence.Runs

	pending     map[topicPartition]pendingTracker // nil while there is none
	uncommitted map[topicPartition]*commitTracker // assigned partitions without a committed offset
}

// topicPartition names a partition.
type topicPartition struct {
	topic     string
	partition int32
}

// topicCommitsTracker is the state of a group's committed offsets on one topic.
type topicCommitsTracker struct {
	topic      string
	id         TopicID
	partitions []commitTracker // by number

	// uncommitted is when a committed offset was last seen above the LSO, or zero.
	uncommitted time.Time
}

// commitTracker is the state of one committed offset. A cluster can have millions, so what
// only a few of them need is behind a pointer.
type commitTracker struct {
	committed Offset
	read      *time.Time    // the end of the sweep that last read it; nil: never
	watched   time.Duration // how long it was observed unchanged
	waited    time.Duration // the last part of watched in which there was something to read
	blocked   *time.Time    // since when the group is blocked here; nil if it is not
	fetches   *fetched      // nil before the first Fetch
	// end is the LSO of the previous sweep. left is how much the last commit left unread.
	end          Offset
	left         Count
	partition    int32
	interval     cadence.Cycles
	unread       bool // the previous sweep saw something to read
	cycled       bool // the start of the current cycle was seen
	works        bool // it was seen to move, or with nothing to read
	oneLeft      bool // it is stopped with exactly one record to read
	oneLeftAgain bool // so it was before its last commit, and it has not caught up since
}

// fetched is what fetches have found after a committed offset.
type fetched struct {
	fetchTracker
	// emptyUntil is the end of a range after the offset that is known to hold no record.
	emptyUntil Offset
	// readableFrom is the first offset that may hold a committed record, or 0.
	readableFrom Offset
}

// fetched returns a copy of what fetches have found.
func (m *commitTracker) fetched() fetched {
	if m.fetches == nil {
		return fetched{}
	}
	return *m.fetches
}

// observe applies the committed offset that a sweep read. Only observed time counts: a
// gap of more than three periods does not. A wait of outageAfter is not learned, unless
// that is 0. It modifies nothing that a copy of m shares.
func (m *commitTracker) observe(committed Offset, at *time.Time, s *Settings, outageAfter time.Duration) (moved bool) {
	switch {
	case m.read == nil:
	case committed != m.committed:
		left, progress := Count(max(0, m.end-committed)), Count(max(0, committed-m.committed))
		// A tenth of the progress and one marker are noise.
		grew := left > m.left+progress/10+1
		if m.cycled && (outageAfter == 0 || m.waited < outageAfter) {
			m.learn(observedTime(*m.read, *at, s.Period), grew, s.StillAfter)
		}
		// A commit that reads almost nothing does not make a grown backlog normal. A crash
		// loop would otherwise be learned between two bursts of input.
		if !grew || progress >= left/10 {
			m.left = left
		}
		m.oneLeft, m.oneLeftAgain = false, m.oneLeft
		moved, m.works, m.cycled = true, true, true
		m.watched, m.waited = 0, 0
		if f := m.fetches; f != nil && (f.emptyUntil != 0 || f.readableFrom != 0) {
			m.fetches = &fetched{fetchTracker: f.fetchTracker}
		}
	default:
		elapsed := observedTime(*m.read, *at, s.Period)
		m.watched += elapsed
		if m.unread {
			m.waited += elapsed
		}
	}
	m.committed, m.read = committed, at
	return moved
}

// learn records the commit cycle that ends now, unless it is no evidence of a healthy
// rhythm. grew means that it left a larger backlog than the previous one.
func (m *commitTracker) learn(elapsed time.Duration, grew bool, prompt time.Duration) {
	cycle := m.cycle(prompt)
	if grew && cadence.LateAfter(prompt, cycle+elapsed) > prompt {
		return // it would excuse a consumer that does not keep up
	}
	// After a long idle time, a short wait says little: the record may have come just
	// before a rare commit. It must not become the only sample.
	if m.interval.Count() <= 1 && m.watched >= cadence.LongestCycle && m.waited < 5*prompt {
		return
	}
	if m.interval.Count() == 0 {
		// It kept a record waiting, after an idle time that may be part of the cycle.
		m.interval.ShortStart = cycle > 0 && m.watched-cycle >= prompt
	}
	m.interval.Learn(cycle + elapsed)
}

// cycle returns the length of the commit cycle that ends now. A consumer that
// commits promptly after a rare record is not slow, so its idle time does not count.
func (m *commitTracker) cycle(prompt time.Duration) time.Duration {
	if m.waited >= prompt && m.watched < cadence.LongestCycle {
		return m.watched
	}
	return m.waited
}

// setUnread records whether there is something to read.
func (m *commitTracker) setUnread(unread bool) {
	m.unread = unread
	if !unread {
		m.works, m.waited, m.oneLeftAgain = true, 0, false
	}
}

// commitInterval returns the usual commit interval of the group's slowest partition,
// or 0. A single cycle may be an outage, so it counts only while no partition has more.
func (m *groupTracker) commitInterval() (usual time.Duration, established bool) {
	var confirmed, first time.Duration
	for i := range m.topics {
		for j := range m.topics[i].partitions {
			if c := &m.topics[i].partitions[j].interval; c.Count() > 1 {
				confirmed, established = max(confirmed, c.Usual()), established || c.Established()
			} else {
				first = max(first, c.Usual())
			}
		}
	}
	return cmp.Or(confirmed, first), established
}

// skipped returns how many offsets after its committed one a group has processed.
func (t *Tracker) skipped(group string) Offset {
	if m := t.groups[group]; m != nil && m.lastRecord || t.settings.Policy.CommitsLastRecord(group) {
		return 1
	}
	return 0
}

// observedTime returns the time between two sweeps, or 0 if it exceeds intervalPeriods.
func observedTime(from, to time.Time, period time.Duration) time.Duration {
	if d := to.Sub(from); d > 0 && d <= intervalPeriods*period {
		return d
	}
	return 0
}

// trackGroup returns a group's state, with one entry per committed offset in the order
// of the sample.
func (t *Tracker) trackGroup(g *Group) *groupTracker {
	m := t.groups[g.Name]
	if m == nil {
		m = &groupTracker{}
		t.groups[g.Name] = m
	}
	topics := make([]topicCommitsTracker, 0, len(g.Commits))
	for i := range g.Commits {
		c := &g.Commits[i]
		var now topicCommitsTracker
		if before := m.commitsOn(c.Topic); before != nil {
			now = *before
		} else {
			now.topic = c.Topic
		}
		if topic := t.topics[c.Topic]; topic != nil {
			if recreated(now.id, topic.id) {
				now = topicCommitsTracker{topic: c.Topic}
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

// commitsOn returns the group's state on a topic, or nil.
func (m *groupTracker) commitsOn(topic string) *topicCommitsTracker {
	i, found := slices.BinarySearchFunc(m.topics, topic,
		func(m topicCommitsTracker, name string) int { return strings.Compare(m.topic, name) })
	if !found {
		return nil
	}
	return &m.topics[i]
}

// align makes m.partitions match commits, keeping existing entries.
func (m *topicCommitsTracker) align(commits []Commit) {
	if slices.EqualFunc(m.partitions, commits, func(m commitTracker, c Commit) bool { return m.partition == c.Partition }) {
		return
	}
	aligned := make([]commitTracker, len(commits))
	for i, c := range commits {
		aligned[i].partition = c.Partition
		if before := m.commit(c.Partition); before != nil {
			aligned[i] = *before
		}
	}
	m.partitions = aligned
}

// commit returns the state of a partition's committed offset, or nil.
func (m *topicCommitsTracker) commit(partition int32) *commitTracker {
	if i := int(partition); i >= 0 && i < len(m.partitions) && m.partitions[i].partition == partition {
		return &m.partitions[i]
	}
	i, found := slices.BinarySearchFunc(m.partitions, partition,
		func(m commitTracker, number int32) int { return int(m.partition) - int(number) })
	if !found {
		return nil
	}
	return &m.partitions[i]
}

// endSweep updates the quiet time. moved means that some offset changed, and complete
// that all were read.
func (m *groupTracker) endSweep(moved, complete bool, at time.Time, period time.Duration) {
	switch {
	case moved:
		m.quiet = 0
	case complete && !m.read.IsZero():
		m.quiet += observedTime(m.read, at, period)
	}
	m.read = at
}

// forgetGroups drops the groups that were not read for groupRetention.
func (t *Tracker) forgetGroups(now time.Time) {
	for name, m := range t.groups {
		if now.Sub(m.read) > groupRetention {
			delete(t.groups, name)
		}
	}
}
