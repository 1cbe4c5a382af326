package lag

// GroupState is the state of a group on a partition or topic
// (docs/concepts/group-states.md).
type GroupState string

// The states. stateInputs.state in groupstate.go decides that of a partition. A topic has the first state
// in this list that any of its partitions has, but is inactive only if all are.
const (
	// StateAhead: the committed offset was above the HWM in two consecutive sweeps.
	StateAhead GroupState = "ahead"
	// StateLost: the committed offset is below the log start offset and does not move.
	StateLost GroupState = "lost"
	// StateInactive: the group has left the topic, or has no members and is not expected to run.
	StateInactive GroupState = "inactive"
	// StateBlocked: the group has read everything up to a stalled LSO.
	StateBlocked GroupState = "blocked"
	// StateStopped: a record is readable, but the committed offset does not move.
	StateStopped GroupState = "stopped"
	// StateUndetermined: the committed offset does not move and no Fetch has shown
	// whether a record is readable, or the group was not observed for long enough.
	StateUndetermined GroupState = "undetermined"
	// StateConsuming: the group has records to read and its committed offset moves.
	StateConsuming GroupState = "consuming"
	// StateCaughtUp: the group has nothing to read.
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
