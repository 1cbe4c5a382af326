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
	// OutcomeKnown: the outcome is known. It is the value for outputs that always have a reason.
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
	// OutcomeTruncated: an unclean election has removed records or markers, or may have.
	OutcomeTruncated OutcomeReason = "truncated"
)
