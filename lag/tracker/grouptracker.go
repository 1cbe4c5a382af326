package tracker

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// readUncommittedRetention is how long a group counts as read_uncommitted after it last committed
// above the LSO.
const readUncommittedRetention = 24 * time.Hour

// groupRetention is how long a group's state is kept while its offsets cannot be read.
// The state must survive a coordinator outage.
const groupRetention = time.Hour

// groupTracker is the state of one group.
type groupTracker struct {
	first  time.Time              // when the group's offsets were first read
	read   time.Time              // when they were last read
	quiet  time.Duration          // how long all the group's offsets were observed unchanged
	topics []*topicCommitsTracker // by name

	firstSeen firstSeen
	// lifespan follows from the settings of that generation.
	lifespan   lifespan
	generation int
	successor  *newcomer   // the group that has replaced this group, if any
	inherited  inheritance // from a group that this group has replaced
	stops      timeRange   // the latest series of stops, from when the first commit was late

	active       time.Time     // when the group last had a member or committed
	settled      time.Time     // when the group was last active, or had no record waiting
	emptyAt      time.Time     // when the group was last seen without members
	joined       time.Time     // since when the group has members; zero without members
	emptied      time.Time     // since when the group has no members
	lastRun      run           // the run that ended then
	briefRuns    int           // in a row, up to lastRun; see classifier.countBriefRuns
	commits      int           // the sweeps in which an offset changed
	starts       int           // how often members have joined since then, while records waited
	served       time.Duration // the longest time with members, up to a wait that has not ended
	oldestUnread time.Duration // the greatest age of an unread record that was seen before the group ran
	seemsEmpty   bool          // see GroupView.Empty
	selfAssigned bool          // the group commits without members
	nextOffset   bool          // the group was seen with nothing to read, if only after a reset
	style        commitStyle   // see classifier.learnLastRecord
	shift        lag.Offset    // what was added to each committed offset in topics; see Tracker.positionShift

	committedAfter time.Time            // the last read before an offset changed; zero if none was seen to change
	duty           lag.Duty             // as of the last sweep
	stopped        bool                 // some topic had StateStopped in that sweep
	transactional  bool                 // the group was seen to commit offsets in a transaction
	causes         []*outage.Impairment // what keeps the group from committing in this sweep

	// assignedTopics has the sorted topics of the last known assignment, which is empty without members.
	assignedTopics []string

	shares      map[lag.TopicPartition]sharePosition  // of a share group
	assigned    []lag.TopicAssignment                 // the last assignment, while the group has no committed offset
	pending     map[lag.TopicPartition]pendingTracker // nil without a pending commit
	uncommitted map[lag.TopicPartition]*commitTracker // partitions without a committed offset
}

// topicCommitsTracker is the state of a group's committed offsets on one topic.
type topicCommitsTracker struct {
	topic      string
	id         lag.TopicID
	partitions []commitTracker // by number

	// uncommitted is when a committed offset was last seen above the LSO, or zero.
	uncommitted   time.Time
	readership    lag.Readership
	assignedUntil time.Time // the last sweep that followed one with a member on the topic; zero if none did
	work          timeRange // the sweeps with a commit, or with a member for which nothing waited
	moved         bool      // some offset was seen to change

	waits       cadence.Waits
	rhythm      cadence.Rhythm // of waits, as of the last sweep
	longestWait time.Duration  // of the partitions, as of the last sweep

	schedule   *schedule     // nil until the group leaves the topic
	usualPause time.Duration // of schedule, as of the last sweep
}

// lifespan says whether the configuration lets a group leave for good.
type lifespan uint8

const (
	lasting          lifespan = iota
	perhapsEphemeral          // see Policy.PerhapsEphemeral; it is judged as ephemeral, but gets the ticket on a stop
	ephemeral
)

// matchLifespan matches a group's name once for each configuration, because the search for a UUID is slow.
func (t *Tracker) matchLifespan(name string, m *groupTracker) {
	switch policy := &t.settings.Policy; {
	case m.generation == t.generation:
	case !policy.Ephemeral(name):
		m.lifespan = lasting
	case policy.PerhapsEphemeral(name):
		m.lifespan = perhapsEphemeral
	default:
		m.lifespan = ephemeral
	}
	m.generation = t.generation
}

// trackGroup returns a group's state, with one entry per committed offset in the order
// of the sample.
func (t *Tracker) trackGroup(view *lag.View, s *lag.Sample, g *lag.Group) *groupTracker {
	m := t.groups[g.Name]
	if m == nil {
		m = &groupTracker{first: view.Ended, firstSeen: t.firstSeenOfNew(view)}
		t.groups[g.Name] = m
		t.stopGroup(s, g.Name, m)
	}
	topics := make([]*topicCommitsTracker, 0, len(g.Commits))
	for i := range g.Commits {
		c := &g.Commits[i]
		now := m.commitsOn(c.Topic)
		id := t.records.TopicID(c.Topic)
		if now == nil || lag.Recreated(now.id, id) {
			now = &topicCommitsTracker{topic: c.Topic}
		}
		now.id = cmp.Or(id, now.id)
		now.align(c.Partitions)
		topics = append(topics, now)
	}
	m.topics = topics
	return m
}

// commitsOn returns the group's state on a topic, or nil. m may be nil.
func (m *groupTracker) commitsOn(topic string) *topicCommitsTracker {
	if m == nil {
		return nil
	}
	i, found := slices.BinarySearchFunc(m.topics, topic,
		func(m *topicCommitsTracker, name string) int { return strings.Compare(m.topic, name) })
	if !found {
		return nil
	}
	return m.topics[i]
}

// partitionsOf yields the group's state on each partition of a topic, with or without a committed offset.
func (m *groupTracker) partitionsOf(topic *topicCommitsTracker) iter.Seq[*commitTracker] {
	return func(yield func(*commitTracker) bool) {
		for i := range topic.partitions {
			if !yield(&topic.partitions[i]) {
				return
			}
		}
		for key, baseline := range m.uncommitted {
			if key.Topic == topic.topic && !yield(baseline) {
				return
			}
		}
	}
}

// align makes m.partitions match commits, keeping existing entries.
func (m *topicCommitsTracker) align(commits []lag.Commit) {
	if slices.EqualFunc(m.partitions, commits, func(m commitTracker, c lag.Commit) bool { return m.partition == c.Partition }) {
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

// readUntil returns how far the group has read a partition, for cadence.Waits.Advance.
func (m *topicCommitsTracker) readUntil(partition int32) int64 {
	if p := m.commit(partition); p != nil && p.unread {
		return int64(p.committed)
	}
	return math.MaxInt64 // nothing is left to read
}

// endSweep updates the quiet time. moved means that some offset changed, and complete
// that all were read.
func (m *groupTracker) endSweep(moved, complete bool, at time.Time, period time.Duration) {
	switch {
	case moved:
		m.quiet, m.starts = 0, 0
		m.commits++
	case complete && !m.read.IsZero():
		m.quiet += lag.ObservedTime(m.read, at, period)
	}
	m.read = at
}

// observeMembers applies the number of members. moved means that some offset changed, and waiting
// is the longest present wait.
func (m *groupTracker) observeMembers(members int, moved bool, waiting time.Duration, at time.Time) {
	// The last commit of a member that leaves is seen together with its leaving.
	wasEmpty := !m.emptyAt.IsZero() && m.joined.IsZero()
	m.seemsEmpty = members == 0
	switch {
	case members > 0:
		m.selfAssigned = false
	case moved && wasEmpty:
		m.selfAssigned = true
	}
	switch {
	case members == 0 && !wasEmpty:
		m.lastRun = run{began: m.joined, length: at.Sub(m.joined), cycle: at.Sub(m.emptied)}
		m.emptyAt, m.emptied = at, at
		m.joined = time.Time{}
	case members == 0:
		m.emptyAt = at
	case m.joined.IsZero():
		m.joined = at
		if waiting > 0 || len(m.uncommitted) > 0 {
			m.starts++
		}
	default:
		m.served = max(m.served, at.Sub(m.joined)-waiting)
	}
}

// forgetGroups drops the groups that were not read for groupRetention, unless Kafka is the cause.
func (t *Tracker) forgetGroups(now time.Time) {
	for name, m := range t.groups {
		if now.Sub(m.read) > groupRetention && !t.outages.Clock(outage.Group(name)).Paused() {
			delete(t.groups, name)
		}
	}
}
