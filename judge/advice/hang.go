// Package advice writes the next step for a hanging transaction and for the records that it leaves
// behind, and the commands that carry the step out. Conditions, alerts, reports and the status page
// all take their advice from here.
//
// The package is pure: it has no clock, goroutine or I/O.
package advice

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Hang is what is known about open records that have missed their marker.
type Hang struct {
	Outcome lag.Outcome
	// Continued means that the producer's next transaction has begun in the partition.
	Continued bool
	// Compacted means that the topic is compacted.
	Compacted bool
}

// HangOf returns what a blocker shows.
func HangOf(b *lag.Blocker) Hang {
	outcome, _ := b.Outcome()
	return Hang{Outcome: outcome, Continued: b.Continued, Compacted: b.Evidence != nil && b.Evidence.TopicCompacted}
}

// Repairable reports whether the step is a repair. Otherwise the records can only be saved.
func (h Hang) Repairable() bool {
	outcomeKnown := h.Outcome == lag.OutcomeCommitted || h.Outcome == lag.OutcomeAborted
	return !h.Continued || outcomeKnown
}

// SuggestsCommit reports whether open records are, or appear to be, those of a committed transaction
// that has lost its marker. The evidence may be nil.
func SuggestsCommit(e *lag.Evidence) bool {
	if e == nil {
		return false
	}
	return e.Committed || e.Suspect
}

// EndsCommitted is like SuggestsCommit, but includes the other partitions of a live transaction. An abort, a
// restart and the timeout end it in all of them.
func EndsCommitted(e *lag.Evidence) bool {
	return SuggestsCommit(e) || e != nil && len(e.Elsewhere) > 0
}

// Step returns the first thing to do.
func (h Hang) Step() string {
	var step string
	switch {
	case !h.Repairable():
		return "Do not abort it, and do not restart its producer, whose next transaction has begun in this partition. Save the records now."
	case h.Outcome == lag.OutcomeAborted:
		return "Write its ABORT marker, before its producer commits again and exposes the records."
	case h.Outcome == lag.OutcomeCommitted:
		step = "Do not abort it, and do not restart its producer: either can lose committed records. Write its COMMIT marker."
	case h.Outcome == lag.OutcomeMerged:
		step = "Do not abort it yourself, which loses committed records. Let repair produce them again."
	default:
		step = "Do not abort it: its records may have been acknowledged as committed. Let repair look for its outcome."
	}
	if h.Compacted {
		step += " If that must wait, use --save now: compaction deletes aborted records."
	}
	return step
}

// SaveCommitted is the step for a live transaction whose marker will also end committed records.
const SaveCommitted = "An abort, a restart or the timeout would also lose earlier, committed records. Save the records now."

// PrintsPlan follows a step whose command is a dry run.
const PrintsPlan = "The command first prints its plan."

// Outcome states the outcome of a hang, or why it is unknown.
func Outcome(outcome lag.Outcome, reason lag.OutcomeReason) string {
	switch {
	case outcome != lag.OutcomeUnknown:
		return fmt.Sprintf("Outcome: %s.", outcome)
	case reason == lag.OutcomeNotAuthorized:
		return "Outcome: unknown (not_authorized). Reading it needs the Read ACL on the topic and on __transaction_state."
	}
	return fmt.Sprintf("Outcome: unknown (%s).", reason)
}
