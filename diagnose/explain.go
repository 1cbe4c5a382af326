package diagnose

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/manual"
	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Internal topics.
const (
	offsetsTopic = "__consumer_offsets"
	stateTopic   = "__transaction_state"
)

// Runbooks.
var (
	hangingRunbook    = runbookOf(condition.Hanging)
	ownerlessRunbook  = runbookOf(condition.Ownerless)
	overdueRunbook    = runbookOf(condition.Overdue)
	completingRunbook = runbookOf(condition.Completing)
	blockedRunbook    = runbookOf(condition.Blocked)
	stoppedRunbook    = runbookOf(condition.Stopped)
	pendingRunbook    = runbookOf(condition.PendingCommit)
	unknownRunbook    = manual.URL("concepts/blocking-transactions.md#reasons")
)

// Runbooks lists the pages that reports point to.
func Runbooks() []string {
	return []string{
		hangingRunbook, ownerlessRunbook, overdueRunbook, completingRunbook, blockedRunbook, stoppedRunbook, pendingRunbook, unknownRunbook,
	}
}

// explain fills in a transaction's explanation and advice.
func (r *reporter) explain(t *transactionDraft) {
	switch t.Verdict {
	case lag.OngoingTransaction:
		t.Runbook = blockedRunbook
		r.explainOngoing(t)
	case lag.Overdue:
		t.Runbook = overdueRunbook
		r.explainOverdue(t)
	case lag.Completing:
		t.Runbook = completingRunbook
		r.explainCompleting(t)
	case lag.Hanging:
		t.Runbook = hangingRunbook
		t.meaning("The transaction is open in the partition, but its coordinator has finished with it. It will never time out. The coordinator's state describes the ID's latest transaction, which may be a different one.")
		r.explainOutcome(t)
	case lag.Ownerless:
		t.Runbook = ownerlessRunbook
		t.meaning("No coordinator knows the producer, so the transaction will never time out. Its transactional ID may have expired, been reassigned or been lost.")
		r.explainOutcome(t)
	default:
		t.Runbook = unknownRunbook
		r.explainUnknown(t)
	}
	if t.mayHoldCommitted && !t.Verdict.NeedsRepair() && t.Verdict != lag.Unknown {
		r.warnOfCommitted(t)
	}
	if slices.ContainsFunc(t.Partitions, func(p HeldPartition) bool { return p.Topic == offsetsTopic }) {
		t.meaning("It blocks a partition of %s%s. Consumers that require stable offsets cannot start while their offsets are pending, and compaction of the partition stops.", offsetsTopic, t.storedGroups())
	}
}

// storedGroups is a clause that names the groups whose offsets the blocked partitions of
// __consumer_offsets store. It is empty if no group is known.
func (t *Transaction) storedGroups() string {
	groups := t.groupNames(func(p HeldPartition) []string { return p.Keeps })
	if len(groups) == 0 {
		return ""
	}
	return ", which stores the offsets of " + enumerate(groups)
}

// meaning adds a paragraph of explanation.
func (t *transactionDraft) meaning(format string, a ...any) {
	t.Meaning = append(t.Meaning, fmt.Sprintf(format, a...))
}

// remedy adds a step for the operator.
func (t *transactionDraft) remedy(format string, a ...any) {
	t.Remedy = append(t.Remedy, fmt.Sprintf(format, a...))
}

// owner names the application in a sentence.
func (t *Transaction) owner() string {
	if t.TransactionalID == "" {
		return "the application that wrote the records"
	}
	return "the application that uses " + quote.Name(t.TransactionalID)
}

// remedyIfTwoPhase adds a step that only a two-phase sink needs.
func (r *reporter) remedyIfTwoPhase(t *transactionDraft, step string) {
	if advice.MayBeTwoPhase(r.view, t.TransactionalID) {
		t.remedy("%s", step)
	}
}

func (r *reporter) explainOngoing(t *transactionDraft) {
	const impact = "read_committed consumers cannot read past it until it ends."
	switch {
	case t.Deadline == nil:
		t.meaning("The transaction is open. " + impact)
	case t.Deadline.After(r.view.Ended):
		t.meaning("The transaction is open and within its timeout. The coordinator aborts it after %s. "+impact, clock(*t.Deadline))
	default:
		t.meaning("The transaction reached its deadline at %s. A working coordinator aborts it within seconds.", clock(*t.Deadline))
		r.remedyIfTwoPhase(t, advice.RestoreTooLate)
		return
	}
	r.adviseOnOwner(t)
	r.remedyIfTwoPhase(t, advice.RestoreFirst)
	if t.mayHoldCommitted {
		return
	}
	t.remedy("Before any abort, save the records, so that the restore command can produce them again. If a partition was offline when the stall began, they can include a committed transaction that lost its marker. %s\n%s",
		stopIfCommitted, r.saveCommand(t.Transaction))
	if other := cmp.Or(r.lostMarkers[t.TransactionalID], r.lostMarkers[t.Application]); other != "" {
		t.Remedy = slices.Insert(t.Remedy, 0, advice.BeforeRestart(other))
		return
	}
	if r.awaitsEvidence(t.TransactionalID) {
		t.Remedy = slices.Insert(t.Remedy, 0, doNotEndYet)
		return
	}
	t.remedy("If the application is stuck or dead, restart it with the same transactional ID, which aborts the transaction.")
	if t.TransactionalID != "" {
		t.remedy("Abort the transaction only if the application will not be restored from its checkpoint. This discards its records in every partition and fences the producer.%s It needs the tools of Kafka 4.1 or later:", r.whoseFile())
		t.Commands = append(t.Commands, fmt.Sprintf("%s forceTerminateTransaction %s", r.changingTool("kafka-transactions.sh"), quote.Option("--transactionalId", t.TransactionalID)))
	}
}

func (r *reporter) explainOverdue(t *transactionDraft) {
	t.meaning("The transaction is past its deadline, but the coordinator has not aborted it. The coordinator may be stuck, or unable to write to %s.", stateTopic)
	fix := "Check the coordinator's log."
	if weak := r.outOfSync(stateTopic); len(weak) > 0 {
		fix = "Bring " + stateTopic + " back to min.insync.replicas and check the coordinator's log."
		t.meaning("Under-replicated: %s.", enumerate(weak))
	}
	r.remedyIfTwoPhase(t, advice.RestoreTooLate)
	if !t.mayHoldCommitted { // otherwise warnOfCommitted prints the command
		t.remedy("Save the records first. After the abort, restore --include unknown can produce them again:\n%s", r.saveCommand(t.Transaction))
	}
	t.remedy("%s The coordinator aborts the transaction as soon as it can write.", fix)
	t.remedy("Do not abort it manually. That affects one partition only, so a later commit would expose part of the transaction.")
}

// outOfSync lists a topic's leaderless and under-replicated partitions.
func (r *reporter) outOfSync(topic string) []string {
	var list []string
	if t := r.view.Topic(topic); t != nil {
		for i := range t.Partitions {
			switch p := &t.Partitions[i]; {
			case p.Leader == lag.NoBroker:
				list = append(list, fmt.Sprintf("%s-%d (no leader)", topic, p.Number))
			case p.InSync < p.Replicas:
				list = append(list, fmt.Sprintf("%s-%d (%d of %d)", topic, p.Number, p.InSync, p.Replicas))
			}
		}
	}
	return list
}

func (r *reporter) explainCompleting(t *transactionDraft) {
	outcome := "decided"
	switch t.State {
	case lag.PrepareCommit:
		outcome = "committed"
	case lag.PrepareAbort:
		outcome = "aborted"
	}
	if !t.HeldBack {
		t.meaning("The transaction is %s and its marker has not taken effect here yet. This is normal for a moment.", outcome)
		return
	}
	var cause advice.MissingMarker
	for _, p := range t.Partitions {
		cause = max(cause, advice.MissingMarkerOf(p.StartOffset != nil, p.InSync, p.Replicas))
	}
	missing, fix := "written", cause.Step()
	switch cause {
	case advice.NotReplicated:
		missing = "replicated"
	case advice.Refused:
		fix += " Lowering min.insync.replicas also works, but data can be lost if the remaining replica fails."
	}
	t.meaning("The transaction is %s, but its marker is not %s. read_committed consumers cannot read past it until then.", outcome, missing)
	var weak []string
	for _, p := range t.Partitions {
		if p.InSync < p.Replicas || p.Replicas == 1 {
			weak = append(weak, fmt.Sprintf("%s (%d of %d)", p.name(), p.InSync, p.Replicas))
		}
	}
	if len(weak) > 0 {
		t.meaning("In-sync replicas: %s.", enumerate(weak))
	}
	if t.Reason == lag.ReasonAmbiguous {
		t.meaning("Several transactions are waiting for their markers. This one started first.")
	}
	t.remedy("%s", fix)
	if t.State != lag.PrepareAbort {
		t.remedy("Do not abort it manually. That would lose committed records in this partition.")
	}
}

// adviseOnOwner adds the first step for an open transaction.
func (r *reporter) adviseOnOwner(t *transactionDraft) {
	failing := r.judged.OfProducer(condition.NotCommitting, t.Application, t.TransactionalID)
	if failing == nil || !failing.Holds() || !t.mayBeAmong(failing.Failed) {
		t.remedy("Check %s. If it is meant to take this long, do nothing.", t.owner())
		return
	}
	hint := "Look for an exception that repeats."
	if t.mayBeAmong(failing.Failed.Only(failing.Cause.TransactionalID)) {
		hint = cmp.Or(failing.Hint, hint)
	}
	t.remedy("Check the log of %s. It commits none of its transactions. %s", t.owner(), hint)
}
