package lag

import "time"

// Rhythm is what a tracker has learned about how long a group's records wait for a commit
// (docs/concepts/paging.md).
type Rhythm struct {
	// Declared means that the operator has set the commit interval, so nothing is learned.
	Declared bool
	// WithMembers and WithoutMembers are the usual waits. Each is known if it extends Settings.StillAfter
	// and rests on more than one wait. In a learned rhythm, one wait of that length is enough, even an
	// unusual wait.
	WithMembers, WithoutMembers OptionalInt[time.Duration]
}

// Expectation is how long records may wait for a group's commit on one topic.
type Expectation struct {
	// Usual is the usual wait, or 0. A longer wait than LateAfter makes the group stopped.
	Usual, LateAfter time.Duration
	Basis            Basis
	// Provisional means that the group has not been seen working for long enough to call a
	// longer wait abnormal.
	Provisional bool
	// Unmeasured refines Provisional: the group has not even shown twice how soon it commits.
	Unmeasured bool
}

// Basis is where an Expectation comes from.
type Basis uint8

// The bases.
const (
	BasisWithoutMembers Basis = iota // the group's waits without members
	BasisWithMembers                 // the group's waits with members
	BasisTopic                       // the topic's own waits, which are short although the group's are long
	BasisConfigured
)

// Waits holds what a tracker has learned about a group's waits on one topic. An Expectation has only the
// usual wait that applies now.
type Waits struct {
	// WithMembers and WithoutMembers are the usual waits, or 0.
	WithMembers, WithoutMembers time.Duration
	// HadMembers means that WithMembers applies, because the group has had members throughout its present wait.
	HadMembers bool
}
