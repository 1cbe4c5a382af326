package groupstate

import (
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/readable"
)

// stateInputs holds the inputs of a group's state on one partition.
type stateInputs struct {
	readable.Range

	ahead            bool // committed above the high watermark in two sweeps
	unchangedTooLong bool // the committed offset is unchanged for longer than the group may take
	waitedTooLong    bool // there was something to read for that long
	works            bool // the committed offset was seen to move, or with nothing to read
	stalled          bool // there is nothing to read, and a transaction holds the partition for longer than normal

	empty        bool // the group has no members
	left         bool // the group has left the topic
	unattended   bool // nobody reads the topic, and the last commit was Settings.StillAfter ago
	idle         bool // the group has no members and does not commit
	awaited      bool // see Duty.Awaited; a page needs more evidence
	selfAssigned bool // the group runs without members, as Flink does

	// gapHeldRecord means that the deleted offsets from the committed offset up to the log start probably
	// held a record; see observeDeletion.
	gapHeldRecord bool
}

// gapAwaitsCommit reports whether deletion has passed more than a marker that the group has not
// committed. The group may have read those records, so they still wait for its commit.
func (s *stateInputs) gapAwaitsCommit() bool { return s.LogStart-s.Committed > 1 && !s.GapWasEmpty }

// lost reports whether deletion has passed records that the group cannot be about to commit. A running
// consumer may have read them, so it has until its commit is late.
func (s *stateInputs) lost() bool {
	if s.Committed >= s.LogStart || s.GapWasEmpty {
		return false
	}
	if s.unchangedTooLong {
		return true // even if the gap is one marker; the alert checks that before it pages
	}
	return s.unattended && s.gapHeldRecord
}

// waitsForTransaction reports whether a running read_committed group has read everything up to an open
// transaction. A group whose members have left does not wait, however long ago they left,
// so the result does not depend on the age of this process.
func (s *stateInputs) waitsForTransaction() bool {
	withoutMembers := s.empty || s.idle
	switch {
	case s.left, s.ReadUncommitted, withoutMembers && !s.selfAssigned:
		return false
	default:
		return s.LastStable < s.HighWatermark && s.NothingReadable()
	}
}

// state returns the first state that applies.
func (s *stateInputs) state() lag.GroupState {
	nothingToRead := s.NothingReadable()
	outsideLog := s.ahead || s.Committed < s.LogStart
	drained := nothingToRead && !outsideLog && !s.stalled
	membersLeft := s.idle && !s.selfAssigned
	switch {
	case s.left && !drained:
		return lag.StateInactive
	case s.ahead:
		return lag.StateAhead
	case s.lost():
		return lag.StateLost
	case s.stalled && s.waitsForTransaction():
		return lag.StateBlocked
	case s.idle && !s.awaited, membersLeft && nothingToRead:
		return lag.StateInactive
	case nothingToRead:
		return lag.StateCaughtUp
	case s.waitedTooLong && s.HasRecord():
		return lag.StateStopped
	case s.waitedTooLong, !s.works, membersLeft:
		return lag.StateUndetermined
	default:
		return lag.StateConsuming
	}
}

// firstState returns the state of a topic: the first of its partitions' states, and
// inactive only if all are. It is unknown if a partition is unknown and no other
// shows a problem.
func firstState(rows []lag.GroupPartitionView) lag.GroupState {
	first, unknown, inactive := lag.StateUnknown, false, false
	for i := range rows {
		switch state := rows[i].State; {
		case state == lag.StateUnknown:
			unknown = true
		case state == lag.StateInactive:
			inactive = true
		case first == lag.StateUnknown || state < first:
			first = state
		}
	}
	switch {
	case first == lag.StateUnknown && inactive && !unknown:
		return lag.StateInactive
	case unknown && first >= lag.StateUndetermined: // the unknown partition may be worse
		return lag.StateUnknown
	}
	return first
}
