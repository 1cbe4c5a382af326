package diagnose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Investigate calls gather with the last view and uses the result in reports on
// that view. Without it, every transaction outcome is unknown.
func (w *Watch) Investigate(gather func(*lag.View) map[*lag.Blocker]lag.Evidence) {
	w.evidence = gather(w.last)
}

// addEvidence adds the evidence from one of the transaction's partitions.
func (r *reporter) addEvidence(t *Transaction, b *lag.Blocker) {
	e, gathered := r.evidence[b]
	if !b.Verdict.NeedsRepair() && !hidesCommitted(b, e) {
		return
	}
	if !gathered {
		e.Facts = []string{"Not read. The diagnose and repair commands look for it in " + stateTopic + "."}
	}
	t.Outcome, t.Merged = e.Outcome(), e.Merged() || hidesCommitted(b, e)
	for _, fact := range e.Facts {
		if fact = printable(fact); !slices.Contains(t.Evidence, fact) {
			t.Evidence = append(t.Evidence, fact)
		}
	}
}

// hidesCommitted reports whether a live transaction continues the open records of a
// committed one. Committed alone means that it has just committed itself.
func hidesCommitted(b *lag.Blocker, e lag.Evidence) bool {
	return !b.Verdict.NeedsRepair() && e.Committed && e.Incomplete
}

// warnOfCommitted replaces the advice to abort a live transaction that hides a committed one.
func (r *reporter) warnOfCommitted(t *Transaction) {
	t.meaning("The open records appear to begin in an earlier transaction that was committed but has no marker here. They will share the outcome of the current transaction.")
	t.remedy("Let the transaction commit if you can. An abort, a restart or a timeout also loses the earlier committed records. Save them now, so that you can produce them again:")
	r.addCommands(t, "inspect", saveFlags)
}

const saveFlags = "--records --output json --from"

// explainOutcome gives the advice for a hanging or ownerless transaction.
func (r *reporter) explainOutcome(t *Transaction) {
	t.remedy("If the producer is a two-phase sink such as Flink, stop it only with a savepoint. If it is already down, restore it from its checkpoint before the deadline of its other open transactions, or their records are lost.")
	if t.Verdict == lag.Hanging {
		t.remedy("Stop %s. Its next transaction in the partition would commit or abort these records along with its own.", t.owner())
	} else {
		t.remedy("Stop %s, if it is still running.", t.owner())
	}
	const dryRun = "This dry run prints the plan and the flags that apply it:"
	command, flags := "repair", "--start-offset"
	switch {
	case t.Merged:
		t.meaning("Committed and aborted transactions have merged in the partition. A COMMIT marker would expose aborted records, and an ABORT marker would lose committed ones.")
		t.remedy("Save the records, abort with Kafka's tool, then produce the committed records again. This command lists them with their epochs:")
		command, flags = "inspect", saveFlags
	case t.Outcome == lag.OutcomeCommitted:
		t.meaning("The transaction was committed, but its marker is missing here. Do not abort it: that loses records that were acknowledged as committed.")
		t.remedy("Write the missing COMMIT marker. " + dryRun)
	case t.Outcome == lag.OutcomeAborted:
		t.meaning("The transaction was aborted. Its marker is missing here, or the records arrived after it.")
		t.remedy("Write the missing ABORT marker. " + dryRun)
	default:
		t.meaning("The outcome is unknown. The records may have been acknowledged as committed, in which case an abort loses them.")
		t.remedy("Write the missing marker. If repair cannot prove the outcome, check the application's log and the transaction's other partitions, then pass --commit or --abort. " + dryRun)
	}
	r.addCommands(t, command, flags)
}

// addCommands adds a command for each partition. The start offset follows the flags.
func (r *reporter) addCommands(t *Transaction, command, flags string) {
	for _, p := range t.Partitions {
		if p.StartOffset != nil {
			t.Commands = append(t.Commands, fmt.Sprintf("lso-exporter %s %s %s %s %d", command, r.connection(), p.flags(), flags, *p.StartOffset))
		}
	}
}

// connection returns the flags with which lso-exporter's own commands connect.
func (r *reporter) connection() string {
	if len(r.Connection) == 0 {
		return "--kafka.brokers " + shell(r.Bootstrap) + r.clientConfig("--command-config")
	}
	flags := make([]string, len(r.Connection))
	for i, flag := range r.Connection {
		if flags[i] = option(flag[0], flag[1]); flag[1] == "true" || flag[1] == "false" {
			flags[i] = flag[0] + "=" + flag[1] // a boolean takes no separate value
		}
	}
	return strings.Join(flags, " ")
}
