package condition

import (
	"fmt"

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

// describeOutcome returns the outcome of a blocker's open records and the next step, or "" if
// it is no hang. It is part of a condition's detail, so learning it starts no new alert.
func describeOutcome(b *lag.Blocker) string {
	committed := b.Evidence != nil && (b.Evidence.Committed || b.Evidence.Suspect)
	if !b.Verdict.NeedsRepair() {
		if committed {
			return "It continues a hang with committed records, which an abort would lose. Save them now with lso-exporter repair --save. "
		}
		return ""
	}
	danger := ""
	switch {
	case b.Verdict == lag.Ownerless:
	case b.Continued || b.State == lag.Ongoing:
		danger = " Its producer is running: its next abort in this partition would lose the records."
	default:
		danger = " If its producer still runs, its next abort in this partition would lose the records."
	}
	switch outcome, reason := b.Outcome(); {
	case outcome == lag.OutcomeCommitted:
		return "Outcome: committed. Do not abort it." + danger + " Write the COMMIT marker with lso-exporter repair. "
	case outcome == lag.OutcomeAborted:
		return "Outcome: aborted. Write the ABORT marker with lso-exporter repair. "
	case outcome == lag.OutcomeMerged:
		return "Outcome: merged, so some records are committed. Do not abort it." + danger + " Let lso-exporter repair produce them again. "
	case committed:
		return fmt.Sprintf("Outcome: unknown (%s), but records appear committed.%s Run lso-exporter diagnose. ", reason, danger)
	case reason == lag.OutcomeNotAuthorized:
		return "Outcome: unknown (not_authorized). Run lso-exporter repair --save soon, with the Read ACL on the topic and on __transaction_state. "
	default:
		return fmt.Sprintf("Outcome: unknown (%s). Run lso-exporter diagnose. ", reason)
	}
}
