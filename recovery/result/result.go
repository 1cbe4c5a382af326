// Package result decides what a repair or a restore may claim.
//
// A command lists an [Entry] for each partition that its transactions are known to have. [Conclude]
// turns that list into the [Conclusion], which the text, the JSON and the exit status only present.
package result

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// State is what a command knows of a transaction's records in one partition.
// docs/reference/recovery.md documents the values.
type State string

// The settled states, which leave nothing to do.
const (
	// Delivered: read_committed consumers receive the committed records, or their copies.
	Delivered State = "delivered"
	// Aborted: the command has withheld the records, as the evidence or the operator says.
	Aborted State = "aborted"
	// LossAccepted: the operator has given the records up.
	LossAccepted State = "loss_accepted"
	// Settled: a check has found that the partition needs nothing from this command.
	Settled State = "settled"
)

// The states of an action that has not ended the matter.
const (
	Ready   State = "ready"
	Saved   State = "saved"
	Refused State = "refused"
	Failed  State = "failed"
)

// The states of known damage.
const (
	// Undelivered: consumers lack committed records.
	Undelivered State = "undelivered"
	// Exposed: aborted records got a COMMIT marker.
	Exposed State = "exposed"
	// Contradicted: the operator has called the records aborted, and others of their transaction committed.
	Contradicted State = "contradicted"
)

// The states of doubt.
const (
	// Hanging: the transaction hangs in a partition that the command does not select.
	Hanging State = "hanging"
	// Open: the records wait for the marker of a live transaction.
	Open State = "open"
	// Undecided: only the operator can know what the records need.
	Undecided State = "undecided"
	// OffsetsAborted: offset commits got an ABORT marker, and nobody has decided on their output.
	OffsetsAborted State = "offsets_aborted"
	// Purged: Kafka has deleted records, and nothing shows what became of them.
	Purged State = "purged"
	// Unchecked: ended records could not be judged.
	Unchecked State = "unchecked"
	// Unread: it is unknown whether a transaction is open.
	Unread State = "unread"
)

// IsSettled reports whether a state leaves nothing to do. A new state is unsettled by default.
func (s State) IsSettled() bool { return s.isOwnResult() || s == Settled }

func (s State) isOwnResult() bool { return s == Delivered || s == Aborted || s == LossAccepted }

// IsDamage reports whether consumers are known to receive the wrong records.
func (s State) IsDamage() bool { return s == Undelivered || s == Exposed || s == Contradicted }

// An Entry is the state of a transaction in one partition.
type Entry struct {
	Place
	State State `json:"state"`
	// Detail names the records, and says why they are not settled.
	Detail string `json:"detail,omitempty"`
	// Required means that the command was asked to settle or to check these records.
	Required bool `json:"-"`
	// AtRisk means that the command has found damage or a doubt of its own accord, and has no action for it.
	AtRisk bool `json:"at_risk,omitempty"`
	// HiddenTopic is set if a search has failed because an ACL denies reading that topic. Texts give
	// all such entries one line.
	HiddenTopic string `json:"-"`
	// Excused means that the command's transactions are proven not to have written to HiddenTopic.
	Excused bool `json:"-"`
	// Hypothetical means that nothing shows whether the transaction has such records.
	Hypothetical bool `json:"-"`
	// Doubt qualifies the state Undecided in the text.
	Doubt Doubt `json:"-"`
	// Brief replaces Detail in the command's error, if it is set.
	Brief string `json:"-"`
}

// Doubt says what the output offers for undecided records.
type Doubt int

// The doubts.
const (
	// MarkerInDoubt: no command can change what consumers receive.
	MarkerInDoubt Doubt = iota
	// LeftInBackup: the command has skipped the records, and its plan says why.
	LeftInBackup
	// Asked: a command for each answer follows the conclusion.
	Asked
)

// Duty is what the exit status of a command vouches for.
type Duty int

// The duties. Each includes the previous ones.
const (
	// Exporting: a backup has the records that the plan needs.
	Exporting Duty = iota - 1
	// Planning: a plan could be made, and it leaves out no records at risk. It can have refusals.
	Planning
	// Checking: the required records that have ended are right, or the plan puts them right.
	Checking
	// SettlingSelection: nothing required is left. It is the duty of a save, and of a command on exact offsets.
	SettlingSelection
	// SettlingTransactions: the transactions have no known damage in any partition.
	SettlingTransactions
)

// fails reports whether an entry gives the exit status 1.
func (e Entry) fails(duty Duty) bool {
	switch {
	case e.State.IsSettled(), e.State == Ready, e.State == Saved:
		return false
	case e.State == Failed:
		return true
	case e.AtRisk:
		return duty >= Planning
	case !e.Required:
		return e.State.IsDamage() && duty == SettlingTransactions
	case e.State == Refused, e.State == Unread:
		return duty >= SettlingSelection
	}
	return duty >= Checking
}

// A Conclusion is the result of a command.
type Conclusion struct {
	// Entries has several for one transaction and partition only if none of them is settled.
	Entries []Entry
	// Complete means that the command has acted, and that every entry is settled.
	Complete bool
	// Err is nil for the exit status 0.
	Err error
}

// Conclude decides on a command from its entries alone.
func Conclude(duty Duty, entries []Entry) Conclusion {
	var c Conclusion
	var failed []Entry
	unsettled := slices.DeleteFunc(slices.Clone(entries), func(e Entry) bool { return e.State.IsSettled() })
	for _, e := range entries {
		if e.fails(duty) {
			failed = append(failed, e)
		}
		if !e.State.IsSettled() || !(e.isAmong(unsettled) || e.isAmong(c.Entries)) {
			c.Entries = append(c.Entries, e)
		}
	}
	acted := slices.ContainsFunc(entries, func(e Entry) bool { return e.State.isOwnResult() })
	c.Complete = acted && len(unsettled) == 0
	c.Err = errorOf(failed)
	return c
}

// errorOf sums up the entries that fail a command. The hidden topics are one problem, and come last.
func errorOf(failed []Entry) error {
	var problems []string
	for _, e := range failed {
		if e.HiddenTopic == "" {
			problems = append(problems, cmp.Or(e.Brief, e.Detail))
		}
	}
	if hidden := HiddenTopics(failed); hidden != "" {
		problems = append(problems, hidden)
	}
	switch len(problems) {
	case 0:
		return nil
	case 1:
		return errors.New(problems[0])
	}
	return fmt.Errorf("%d problems remain, which are listed above; the first: %s", len(problems), problems[0])
}

func (e Entry) isAmong(others []Entry) bool {
	return slices.ContainsFunc(others, func(other Entry) bool { return e.Includes(other.Place) })
}
