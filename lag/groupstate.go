package lag

import "slices"

// GroupState is what a group is doing on a partition, or on a topic as the
// first of its partitions' states (docs/concepts/group-states.md).
type GroupState string

// The states, in the order in which the first that holds is the state.
const (
	// StateAhead: committed above the high watermark, second sweep.
	StateAhead GroupState = "ahead"
	// StateLost: committed below the log start, and still.
	StateLost GroupState = "lost"
	// StateInactive: no members and no commits, and nothing is expected of the group.
	StateInactive GroupState = "inactive"
	// StateBlocked: everything readable was read, and a transaction that stands
	// still holds the rest.
	StateBlocked GroupState = "blocked"
	// StateStopped: a record is there to read, and the commit stands still.
	StateStopped GroupState = "stopped"
	// StateUndetermined: something may be readable and the commit stands still,
	// but nobody could look; or it was not watched for long enough.
	StateUndetermined GroupState = "undetermined"
	// StateConsuming: something to read, and the commit moves.
	StateConsuming GroupState = "consuming"
	// StateCaughtUp: nothing to read.
	StateCaughtUp GroupState = "caught_up"
)

// GroupStates lists all states in their order.
func GroupStates() []GroupState {
	return []GroupState{
		StateAhead, StateLost, StateInactive, StateBlocked, StateStopped, StateUndetermined, StateConsuming, StateCaughtUp,
	}
}

// groupStateOrder is the order of the states.
var groupStateOrder = GroupStates()

// standing holds the inputs of a group's state on one partition.
type standing struct {
	committed                           Offset
	logStart, lastStable, highWatermark Offset

	ahead   bool // committed above the high watermark in two sweeps
	still   bool // the committed offset is unchanged for longer than the group may take
	waited  bool // there was something to read for that long
	works   bool // the committed offset was seen to move, or with nothing to read
	stalled bool // a transaction holds the partition for longer than normal

	idle            bool // the group has no members and does not commit
	expected        bool // the group should be running
	selfAssigned    bool // the group runs without members, as Flink does
	readUncommitted bool // the group reads up to the high watermark

	found         found
	recordAhead   bool // some Fetch found a committed record after the position
	lostNoRecords bool // no record lay between the committed offset and the log start
}

// standingAt returns the offsets of a standing. Those of the partition must be known.
func standingAt(committed Offset, p *PartitionView) standing {
	return standing{committed: committed, logStart: p.LogStart.value, lastStable: p.LastStable.value, highWatermark: p.HighWatermark.value}
}

// position is the next offset that the group would read.
func (s *standing) position() Offset { return max(s.committed, s.logStart) }

// nothingReadable reports whether it is certain that the group has nothing to read.
func (s *standing) nothingReadable() bool {
	if s.readUncommitted {
		end, _ := s.fetchEnd()
		return s.position() >= s.highWatermark || s.found.whole && s.found.all == 0 && end == s.highWatermark
	}
	return s.position() >= s.lastStable || s.found.whole && s.found.committed == 0
}

// recordSeen reports whether it is certain that the group has a record to read.
func (s *standing) recordSeen() bool {
	if s.readUncommitted {
		// An open transaction has its first record at the last stable offset.
		return s.recordAhead || s.found.all > 0 || s.position() < s.lastStable && s.lastStable < s.highWatermark
	}
	return s.recordAhead || s.found.committed > 0
}

// state returns the first state that applies.
func (s *standing) state() GroupState {
	nothing := s.nothingReadable()
	blocked := nothing && s.stalled && s.lastStable < s.highWatermark && !s.readUncommitted
	switch {
	case s.ahead:
		return StateAhead
	case s.committed < s.logStart && s.still && !s.lostNoRecords:
		return StateLost
	case blocked && (!s.idle || s.selfAssigned):
		return StateBlocked
	case s.idle && (!s.expected || nothing && !s.selfAssigned):
		return StateInactive
	case nothing:
		return StateCaughtUp
	case s.waited && s.recordSeen():
		return StateStopped
	case s.waited, !s.works, s.idle && !s.selfAssigned:
		return StateUndetermined
	default:
		return StateConsuming
	}
}

// firstState returns the state of a topic: the first of its partitions' states, and
// inactive only if all are. It is empty if a partition is unknown and no other
// shows a problem.
func firstState(rows []GroupPartitionView) GroupState {
	first, unknown, inactive := len(groupStateOrder), false, false
	for i := range rows {
		switch at := slices.Index(groupStateOrder, rows[i].State); {
		case at < 0:
			unknown = true
		case rows[i].State == StateInactive:
			inactive = true
		case at < first:
			first = at
		}
	}
	if inactive && first == len(groupStateOrder) && !unknown {
		return StateInactive
	}
	if first == len(groupStateOrder) || unknown && first >= slices.Index(groupStateOrder, StateUndetermined) {
		return ""
	}
	return groupStateOrder[first]
}
