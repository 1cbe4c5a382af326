package guess

import (
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// Topic is what was learned about a group's work on one topic.
type Topic struct {
	name string
	left bool      // see lag.GroupTopicView.Left
	work timeRange // the sweeps with a commit, or with a member for which nothing waited

	waits       cadence.Waits
	rhythm      cadence.Rhythm // of waits, as of the last sweep
	longestWait time.Duration  // of the partitions, as of the last sweep

	schedule   *schedule     // nil until the group leaves the topic
	usualPause time.Duration // of schedule, as of the last sweep
}

// NewTopic returns a topic on which nothing was learned.
func NewTopic(name string) Topic { return Topic{name: name} }

// Commits is what one sweep shows of a group's committed offsets on a topic.
type Commits struct {
	At          time.Time
	Moved       bool          // some offset has changed
	Ended       cadence.Wait  // the longest wait that a commit has ended
	LongestWait time.Duration // the longest that goes on
	Left        bool          // the group has left the topic
	Paused      bool          // Kafka cannot serve the group
}

// Learn applies a sweep on one of the group's topics, before Tracker.Observe. readUntil returns how far
// the group has read a partition.
func (m *Group) Learn(topic *Topic, c Commits, readUntil func(partition int32) int64) {
	topic.left, topic.longestWait = c.Left, c.LongestWait
	if c.Moved {
		topic.noteWork(c.At)
	}
	if c.Paused {
		topic.Interrupt()
	}
	c.Ended.Presence, c.Ended.LastEmpty = m.presence(c.At.Add(-c.Ended.Length)), m.seen.EmptyAt
	topic.waits.Add(c.Ended)
	topic.waits.Advance(c.At, readUntil)
	topic.rhythm = topic.waits.Rhythm()
	if s := topic.schedule; s != nil {
		s.pauses.Advance(c.At, readUntil)
		topic.usualPause = s.pauses.UsualPause()
	}
}

// Interrupt applies a time from which nothing may be learned.
func (m *Topic) Interrupt() { m.waits.Interrupt() }

// Describe fills in what was learned about the topic, apart from its expectation.
func (m *Topic) Describe(v *lag.GroupTopicView) {
	v.Slowed, v.WorkedFor, v.UsualPause = m.waits.Slowed(), m.work.length(), m.usualPause
}

// commitsOn reports whether the group has committed offsets on a topic.
func (m *Group) commitsOn(topic string) bool {
	_, found := slices.BinarySearchFunc(m.topics, topic, func(t *Topic, name string) int { return strings.Compare(t.name, name) })
	return found
}
