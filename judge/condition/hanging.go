package condition

import (
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/lag"
)

// keepRecords precedes any advice on a transaction that no timeout ends.
const keepRecords = "Do not abort it unless its outcome is aborted: its records may have been acknowledged as committed."

// Hanging holds while the blocking transaction has the verdict hanging.
var Hanging = &Kind{
	Name: "hanging", Alert: "KafkaTransactionHanging", Level: Partition, Critical: true, OfTransaction: true,
	Summary:  "is held by a hanging transaction",
	Impact:   "Its coordinator no longer tracks it here, so it will never time out. The producer's next transaction on this partition would end it with its own outcome.",
	NextStep: keepRecords,
	Meaning:  "A transaction is open on a partition, but its coordinator no longer tracks it there.",
	Runbook:  "hanging-transaction",
	finder:   ofVerdict(lag.Hanging),
}

// describeOutcome returns the outcome of a blocker's open records and the next step, or "" if the
// blocker is no hang. The text is part of a condition's detail, so learning the outcome starts no new
// alert.
func describeOutcome(b *lag.Blocker) string {
	switch {
	case b.Verdict.NeedsRepair():
		return advice.Outcome(b.Outcome()) + " " + advice.HangOf(b).Step() + " "
	case advice.EndsCommitted(b.Evidence):
		return advice.SaveCommitted + " "
	}
	return ""
}
