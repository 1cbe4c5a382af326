package lag

// Outcome is the coordinator's decision on a transaction that is still open in
// a partition.
type Outcome string

// The outcomes.
const (
	OutcomeCommitted Outcome = "committed"
	OutcomeAborted   Outcome = "aborted"
	OutcomeUnknown   Outcome = "unknown"
	// OutcomeMerged is only a summary: some open records are committed and others aborted.
	OutcomeMerged Outcome = "merged"
)

// OutcomeReason says why an outcome is unknown. docs/concepts/transaction-outcome.md lists
// what to do about each.
type OutcomeReason string

// The reasons for an unknown outcome.
const (
	// OutcomeKnown stands for no reason, where one must be named.
	OutcomeKnown OutcomeReason = "none"
	// OutcomeNotRead: the evidence has not been read yet, or reading it is turned off.
	OutcomeNotRead OutcomeReason = "not_read"
	// OutcomeNotAuthorized: the Read ACL on the topic or on __transaction_state is missing.
	OutcomeNotAuthorized OutcomeReason = "not_authorized"
	// OutcomeReadFailed: a read failed, and another attempt may succeed.
	OutcomeReadFailed OutcomeReason = "read_failed"
	// OutcomeStoppedEarly: a read reached its limit of bytes or time.
	OutcomeStoppedEarly OutcomeReason = "stopped_early"
	// OutcomeCompacted: __transaction_state no longer has the transaction.
	OutcomeCompacted OutcomeReason = "compacted"
	// OutcomeAmbiguous: transactions with different outcomes can have written the records.
	OutcomeAmbiguous OutcomeReason = "ambiguous"
	// OutcomeUnfinished: a transaction that can have written some records has not completed.
	OutcomeUnfinished OutcomeReason = "unfinished"
	// OutcomeStale: the producer has written more since the proof was taken.
	OutcomeStale OutcomeReason = "stale"
	// OutcomeContradictory: two sources disagree.
	OutcomeContradictory OutcomeReason = "contradictory"
	// OutcomeDeleted: retention has deleted all open records.
	OutcomeDeleted OutcomeReason = "deleted"
)

// Evidence is what is known about the records that a hanging transaction left
// open in one partition. They can belong to several transactions, because a
// producer's next transaction in the partition merges with the open one. The
// zero value means that nothing is known.
type Evidence struct {
	// Committed and Aborted report whether some open records are proven to have
	// that outcome.
	Committed, Aborted bool
	// Incomplete reports whether some open records have no known outcome.
	Incomplete bool
	// Reason says why, if Incomplete is set.
	Reason OutcomeReason
	// Facts are the supporting observations, as sentences.
	Facts []string
	// Suspect reports that a committed transaction appears to have lost its marker
	// here. It justifies a warning, but proves nothing.
	Suspect bool
	// Boundary is the probable last offset of that transaction, if later records follow.
	Boundary Optional[Offset]
	// Behind lists the partition's other hanging transactions, oldest first.
	Behind []Hang
}

// Hang is a hanging transaction that will hold the LSO once those before it have ended.
type Hang struct {
	Blocker  *Blocker
	Evidence Evidence
}

// Merged reports whether committed and aborted transactions are open together.
// No single marker is correct for them.
func (e Evidence) Merged() bool { return e.Committed && e.Aborted }

// Outcome returns the outcome that all open records share.
func (e Evidence) Outcome() Outcome {
	switch {
	case e.Incomplete || e.Committed == e.Aborted:
		return OutcomeUnknown
	case e.Committed:
		return OutcomeCommitted
	}
	return OutcomeAborted
}

// Summary returns the outcome that all open records share, or OutcomeMerged.
func (e Evidence) Summary() Outcome {
	if e.Merged() {
		return OutcomeMerged
	}
	return e.Outcome()
}

// Outcome returns the summary of the blocker's evidence, and why it is unknown.
func (b *Blocker) Outcome() (Outcome, OutcomeReason) {
	switch {
	case b.Evidence == nil:
		return OutcomeUnknown, OutcomeNotRead
	case b.Evidence.Summary() == OutcomeUnknown:
		return OutcomeUnknown, b.Evidence.Reason
	}
	return b.Evidence.Summary(), OutcomeKnown
}

// NeedsRepair reports whether no coordinator will ever end the transaction.
func (v Verdict) NeedsRepair() bool { return v == Hanging || v == Ownerless }
