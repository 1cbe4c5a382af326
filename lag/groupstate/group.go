package groupstate

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/sorted"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/activity"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/guess"
)

// readUncommittedRetention is how long a group counts as read_uncommitted after it last committed
// above the LSO.
const readUncommittedRetention = 24 * time.Hour

// groupTracker is the state of one group.
type groupTracker struct {
	seen    activity.Record
	guesses *guess.Group
	topics  []*topicCommitsTracker // by name

	// lifespan follows from the settings of that generation.
	lifespan   lifespan
	generation int
	briefRuns  int        // in a row, up to the last run; see classifier.countBriefRuns
	shift      lag.Offset // what was added to each committed offset in topics; see Tracker.positionShift

	application    string    // as of the last sweep
	committedAfter time.Time // the last read before an offset changed; zero if none was seen to change
	duty           lag.Duty  // as of the last sweep
	stopped        bool      // some topic had StateStopped in that sweep

	// assignedTopics has the sorted topics of the last known assignment, which is empty without members.
	assignedTopics []string

	assigned    []lag.TopicAssignment                 // the last assignment, while the group has no committed offset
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
	moved         bool      // some offset was seen to change

	turn    turn
	guesses guess.Topic
}

// shownReadership returns the readership of the view. Relief hides the topic's own, which goes on.
func (m *topicCommitsTracker) shownReadership() lag.Readership {
	if m.turn.relievedBy != "" {
		return lag.ReadershipRelieved
	}
	return m.readership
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
func (t *Tracker) trackGroup(view *lag.View, g *lag.Group) *groupTracker {
	m := t.groups[g.Name]
	if m == nil {
		m = &groupTracker{seen: activity.Record{First: view.Ended}, guesses: t.guesses.Add(g.Name, view)}
		t.groups[g.Name] = m
	}
	topics := make([]*topicCommitsTracker, 0, len(g.Commits))
	for i := range g.Commits {
		c := &g.Commits[i]
		now := m.commitsOn(c.Topic)
		id := t.records.TopicID(c.Topic)
		if now == nil || lag.Recreated(now.id, id) {
			now = &topicCommitsTracker{topic: c.Topic, guesses: guess.NewTopic(c.Topic)}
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
	return sorted.Partition(m.partitions, partition, func(m *commitTracker) int32 { return m.partition })
}

// readUntil returns how far the group has read a partition, for cadence.Waits.Advance.
func (m *topicCommitsTracker) readUntil(partition int32) int64 {
	if p := m.commit(partition); p != nil && p.unread {
		return int64(p.committed)
	}
	return math.MaxInt64 // nothing is left to read
}

// largestBacklog returns the partition with the most to read, and the offset that the group must reach there.
func (m *topicCommitsTracker) largestBacklog() (backlog cadence.Wait) {
	var largest lag.Offset
	for i := range m.partitions {
		if p := &m.partitions[i]; p.end-p.committed > largest {
			largest = p.end - p.committed
			backlog = cadence.Wait{Partition: p.partition, Until: int64(p.backlogEnd())}
		}
	}
	return backlog
}
