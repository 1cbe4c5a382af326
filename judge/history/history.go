// Package history keeps one bounded history for each group on each topic. It holds the group's
// progress, and the skips and removals that show only between two views.
//
// A subject's history starts again if its topic is re-created, and a partition's history if the
// partition leaves the scope. The package is pure: it has no clock, goroutine or I/O.
package history

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// maxSkips limits Subject.Skips.
const maxSkips = 200

// Key names a group on a topic.
type Key struct {
	Group string `json:"group"`
	Topic string `json:"topic"`
}

// Subject is the history of a group on a topic. It is valid until the next view.
type Subject struct {
	Key
	// GroupView, TopicView and Log are the subject and its topic in the last view that had the subject.
	GroupView *lag.GroupView
	TopicView *lag.GroupTopicView
	Log       *lag.TopicView
	// UsualTransaction is the longest usual transaction duration on that topic, or 0.
	UsualTransaction time.Duration

	// Readings are the group's progress since the group fell behind, oldest first. The last reading is the
	// present.
	Readings []Reading
	// Skips holds the most recent skips, oldest first. It is only appended to. Deleted, Reset and Moved
	// count the offsets of all.
	Skips                 []Skip
	Deleted, Reset, Moved lag.Count
	// Deletion lasts until the group commits after the deleted records, which is then a skip.
	Deletion  Deletion
	deletedAt Seconds
	// Recreated means that the topic ID changed during this history.
	Recreated bool

	id      lag.TopicID
	now     Seconds  // of the last view that had the subject
	running bool     // the group was more than a test, which outlasts the view
	states  stateSet // of the rows of TopicView
	// transactional means that some view had a sign of transactions on the topic.
	transactional bool
	// expected comes from the previous view, because the wait that a commit ends must not excuse that
	// commit.
	expected lag.Expectation
	readers  []reader // by partition number
	stops    map[int32]Stops
	previous previousView
	purgedAt Seconds // when deletion last followed a commit closely; 0 for never
	// committedAt is when an offset last advanced, or 0. lastPause is the latest time between two runs.
	committedAt, lastPause Seconds
	// paged holds, by partition, the committed offset for whose gap a page was due; see NotePage.
	paged      map[int32]lag.Offset
	joining    joining
	membership membership
	// postponed holds, by partition, the skips that may have been ordinary commits.
	postponed map[int32]postponedLoss
	// suspended holds the Readings while the topic has no member; see suspendReadings.
	suspended []Reading
}

// Stops is the latest series of stops on a partition since the group last caught up there. A stop
// is a long time without work for the partition, or a rewind.
type Stops struct {
	// From is when the first stop began, and To when the last stop was last seen. To is 0 without a stop.
	From, To Seconds
}

// noteCommit applies a view in which an offset has advanced.
func (s *Subject) noteCommit() {
	pause := s.now - s.committedAt
	betweenRuns := pause.Duration() > s.expected.Usual/2 // the commits of one run are much closer
	if betweenRuns && s.committedAt > 0 {
		s.lastPause = pause
	}
	s.committedAt = s.now
}

// BeyondLastPause returns by how much the time since the last commit exceeds the previous pause between two
// runs. It is unknown until a commit was seen.
func (s *Subject) BeyondLastPause() (unknown lag.OptionalInt[time.Duration]) {
	if s.committedAt == 0 {
		return unknown
	}
	return lag.KnownInt((s.now - s.committedAt - s.lastPause).Duration())
}

// InState returns the subject's partitions that have a state, with or without a committed offset.
func (s *Subject) InState(state lag.GroupState) (rows []*lag.GroupPartitionView) {
	if s.states&setOf(state) == 0 {
		return nil // the usual case, which reads no row
	}
	for row := range s.TopicView.AllPartitions {
		if row.State == state {
			rows = append(rows, row)
		}
	}
	return rows
}

// A stateSet has one bit for each lag.GroupState.
type stateSet uint16

func setOf(state lag.GroupState) stateSet { return 1 << state }
