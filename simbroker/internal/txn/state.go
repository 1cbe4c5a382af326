package txn

import "slices"

// State is a transaction's state. Its value is the byte stored in the log (rule
// G3).
type State int8

// Transaction states. In Kafka, Dead and PrepareEpochFence occur only as
// pending states. They are neither persisted nor listed, although
// ListTransactions accepts their names. Here, fencing and the following
// PrepareAbort happen in one event, so PrepareEpochFence takes no time.
const (
	Empty             State = 0
	Ongoing           State = 1
	PrepareCommit     State = 2
	PrepareAbort      State = 3
	CompleteCommit    State = 4
	CompleteAbort     State = 5
	Dead              State = 6
	PrepareEpochFence State = 7
)

// notPending is the pending state of a transaction without a transition in
// progress.
const notPending State = -1

var stateNames = [...]string{
	Empty:             "Empty",
	Ongoing:           "Ongoing",
	PrepareCommit:     "PrepareCommit",
	PrepareAbort:      "PrepareAbort",
	CompleteCommit:    "CompleteCommit",
	CompleteAbort:     "CompleteAbort",
	Dead:              "Dead",
	PrepareEpochFence: "PrepareEpochFence",
}

// predecessors lists, for each state, the states from which it may be entered.
// PrepareAbort may follow Empty and the Complete states because transaction
// protocol 2 allows an abort without an open transaction.
var predecessors = [...][]State{
	Empty:             {Empty, CompleteCommit, CompleteAbort},
	Ongoing:           {Ongoing, Empty, CompleteCommit, CompleteAbort},
	PrepareCommit:     {Ongoing},
	PrepareAbort:      {Ongoing, Empty, CompleteCommit, CompleteAbort},
	CompleteCommit:    {PrepareCommit},
	CompleteAbort:     {PrepareAbort},
	Dead:              {Empty, CompleteCommit, CompleteAbort},
	PrepareEpochFence: {},
}

// String returns Kafka's name of the state, as ListTransactions shows it.
func (s State) String() string { return stateNames[s] }

// ParseState returns the state of a name. Names are case-sensitive (rule G21).
func ParseState(name string) (State, bool) {
	i := slices.Index(stateNames[:], name)
	return State(i), i >= 0
}

// preparing reports whether markers are being written.
func (s State) preparing() bool { return s == PrepareCommit || s == PrepareAbort }

// mayFollow reports whether the table allows the transition from a state to s.
func (s State) mayFollow(from State) bool { return slices.Contains(predecessors[s], from) }
