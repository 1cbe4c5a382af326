package lag

import (
	"fmt"
	"slices"
)

// GroupState is the state of a group on a partition or topic (docs/concepts/group-states.md). It is a
// small number, because every committed offset has one. Its text is its name in metrics and JSON.
type GroupState int8

// The states. groupstate/state.go decides that of a partition. A topic has the first state
// in this list that any of its partitions has, but is inactive only if all are.
const (
	// StateUnknown: the sweep lacks an offset on which the state depends. It has no sample and no name.
	StateUnknown GroupState = iota
	// StateAhead: the committed offset was above the HWM in two consecutive sweeps.
	StateAhead
	// StateLost: the committed offset is below the log start offset and does not move.
	StateLost
	// StateInactive: the group has left the topic, or has no members and is not expected to run.
	StateInactive
	// StateBlocked: the group has read everything up to a stalled LSO.
	StateBlocked
	// StateStopped: a record is readable, but the committed offset does not move.
	StateStopped
	// StateUndetermined: the committed offset does not move and no Fetch has shown
	// whether a record is readable, or the group was not observed for long enough.
	StateUndetermined
	// StateConsuming: the group has records to read and its committed offset moves.
	StateConsuming
	// StateCaughtUp: the group has nothing to read.
	StateCaughtUp
)

var stateNames = []string{
	StateAhead: "ahead", StateLost: "lost", StateInactive: "inactive", StateBlocked: "blocked", StateStopped: "stopped",
	StateUndetermined: "undetermined", StateConsuming: "consuming", StateCaughtUp: "caught_up",
}

// GroupStates lists the known states in their order.
func GroupStates() []GroupState {
	return []GroupState{
		StateAhead, StateLost, StateInactive, StateBlocked, StateStopped, StateUndetermined, StateConsuming, StateCaughtUp,
	}
}

// String returns the state's name, or "" for StateUnknown.
func (s GroupState) String() string { return stateNames[s] }

// MarshalText implements encoding.TextMarshaler.
func (s GroupState) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *GroupState) UnmarshalText(name []byte) error {
	i := slices.Index(stateNames, string(name))
	if i < 0 {
		return fmt.Errorf("unknown group state %q", name)
	}
	*s = GroupState(i)
	return nil
}
