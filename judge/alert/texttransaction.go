package alert

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// blocker returns the transaction that holds a partition, or nil.
func (w *writer) blocker(s condition.Subject) *lag.Blocker {
	if p := partitionOf(w.view, s); p != nil {
		return p.Blocker
	}
	return nil
}

// transaction returns the transaction behind a condition, or nil if no transaction causes that kind.
func (w *writer) transaction(c *condition.Condition) *Transaction {
	if !c.Kind.OfTransaction {
		return nil
	}
	t := &Transaction{Cause: c.Cause, Partial: c.Cause.Verdict == lag.Unknown}
	if c.Group != "" {
		return t
	}
	t.LastStable = c.Episode
	t.Blocked = w.blocked[c.Topic]
	if b := w.blocker(c.Subject); b != nil && b.Verdict.NeedsRepair() {
		outcome, _ := b.Outcome()
		t.Partial = outcome == lag.OutcomeUnknown
	}
	t.Writes = w.written[c.Topic] && c.Cause.Verdict != lag.Unknown
	return t
}

// of continues "a transaction" with its application, if that is known.
func of(cause condition.Cause) string {
	if cause.Application == "" {
		return ""
	}
	return fmt.Sprintf(" of %q", cause.Producer())
}

// ofApplication continues a title with the application, if that is known.
func ofApplication(cause condition.Cause) string {
	if cause.Application == "" {
		return ""
	}
	return fmt.Sprintf(" (application %q)", cause.Producer())
}

// timesOut says when the coordinator aborts a transaction. It gives a time, because a notification is read
// minutes after it is written. The seconds are cut off, so that time is never too late.
func (w *writer) timesOut(cause condition.Cause) string {
	if cause.Deadline.After(w.view.Ended) {
		return "times out at " + cause.Deadline.UTC().Format(timeOfDay)
	}
	return "has passed its timeout"
}

// deadlineIsNear reports whether a transaction's deadline belongs into a title.
func (w *writer) deadlineIsNear(cause condition.Cause) bool {
	return !cause.Deadline.IsZero() && cause.Deadline.Sub(w.view.Ended) <= near
}

// unidentified reports whether a transaction has neither a verdict nor a deadline.
func unidentified(cause condition.Cause) bool {
	return cause.Verdict == lag.Unknown && cause.Deadline.IsZero()
}

// sinkStep returns the step for a two-phase sink if a condition is the stall of an unidentified transaction.
func (w *writer) sinkStep(c *condition.Condition) string {
	if c.Kind != condition.Stalled || !unidentified(c.Cause) {
		return ""
	}
	var evidence *lag.Evidence
	if b := w.blocker(c.Subject); b != nil {
		evidence = b.Evidence
	}
	return advice.IfUnidentified(w.view, c.Cause.TransactionalID, evidence)
}

// addSinkStep puts sinkStep first. It does so even during a Kafka fault, because the timeout keeps running.
// Only saving committed records comes earlier, because a restore can abort them.
func (w *writer) addSinkStep(t *Text, c *condition.Condition) {
	switch step := w.sinkStep(c); {
	case step == "":
	case w.endsCommitted(c.Subject):
		t.Step = sentences(t.Step, step)
	default:
		t.Step = sentences(step, t.Step)
	}
}

func (w *writer) writeStall(t *Text, c *condition.Condition) {
	switch {
	case unidentified(c.Cause):
		t.Title = "An unidentified transaction" + of(c.Cause) + " blocks " + place(c.Subject)
		t.Step = "Identify the transaction before you restart or abort anything. The report says what the exporter lacks for that."
		if w.sinkStep(c) != "" {
			t.Step = sentences(advice.RestartNoOther, "The report has the next steps.")
		}
	case c.Cause.Verdict == lag.Completing:
		t.Title = "A finished transaction" + of(c.Cause) + " lacks its marker, and blocks " + place(c.Subject)
		t.Step = w.markerStep(c)
	case w.deadlineIsNear(c.Cause):
		w.writeNearTimeout(t, c)
	default:
		t.Title = "An open transaction" + of(c.Cause) + " blocks " + place(c.Subject)
		t.Step = w.checkProducer(c.Cause)
	}
	w.warnOfCommitted(t, c)
}

func (w *writer) writeNearTimeout(t *Text, c *condition.Condition) {
	t.Title = "A transaction" + of(c.Cause) + " " + w.timesOut(c.Cause) + ", and blocks " + place(c.Subject)
	t.Step = w.checkProducer(c.Cause)
	t.Deadline = c.Cause.Deadline
	// Each partition has its own title, so Alertmanager's CommonAnnotations have only the description.
	t.Detail = sentences("The transaction's deadline is "+t.Deadline.UTC().Format(dateAndTime)+".", t.Detail)
	w.warnOfCommitted(t, c)
}

// markerStep returns the first step for a transaction that lacks its marker on a partition.
func (w *writer) markerStep(c *condition.Condition) string {
	step := condition.Completing.NextStep
	if p := partitionOf(w.view, c.Subject); p != nil && p.Blocker != nil && p.Blocker.Verdict == lag.Completing {
		producer, _ := p.Blocker.Producer.Get()
		step = advice.MissingMarkerOf(producer.Start.IsKnown(), p.InSync, p.Replicas).Step()
	}
	return step + " Do not abort the transaction, which can lose committed records."
}

// reportSaves follows a step that saves records. Only the report has room for the choices after it.
const reportSaves = "The report has the command."

// checkProducer returns the first step for an open transaction.
func (w *writer) checkProducer(cause condition.Cause) string {
	return sentences("Check whether its producer still works.", advice.IfTwoPhase(w.view, cause.TransactionalID, advice.RestoreFirst))
}

func (w *writer) writeOverdue(t *Text, c *condition.Condition) {
	t.Title += ofApplication(c.Cause)
	t.Step = sentences(advice.IfTwoPhase(w.view, c.Cause.TransactionalID, t.Step), "Check the replicas of __transaction_state and the coordinator's log.")
}

// endsCommitted reports whether the transaction that holds a partition will also end the records of a committed
// transaction.
func (w *writer) endsCommitted(s condition.Subject) bool {
	b := w.blocker(s)
	return b != nil && advice.EndsCommitted(b.Evidence)
}

// warnOfCommitted replaces the step for such a live transaction.
func (w *writer) warnOfCommitted(t *Text, c *condition.Condition) {
	if w.endsCommitted(c.Subject) {
		t.Step = advice.SaveCommitted + " " + reportSaves
	}
}

// hangTitles has the start of a hang's title for each outcome.
var hangTitles = map[lag.Outcome]string{
	lag.OutcomeCommitted: "A committed transaction",
	lag.OutcomeAborted:   "An aborted transaction",
	lag.OutcomeMerged:    "A partly committed transaction",
	lag.OutcomeUnknown:   "A transaction",
}

func (w *writer) writeHang(t *Text, c *condition.Condition) {
	p := partitionOf(w.view, c.Subject)
	if p == nil || p.Blocker == nil {
		return
	}
	hang := advice.HangOf(p.Blocker)
	t.Title = hangTitles[hang.Outcome] + of(c.Cause) + " hangs, and blocks " + place(c.Subject)
	t.Detail = sentences(advice.Outcome(p.Blocker.Outcome()), describeProducer(p.Blocker))
	if !hang.Repairable() {
		t.Step = sentences(hang.Step(), reportSaves)
		return
	}
	t.Step = sentences(hang.Step(), advice.PrintsPlan)
	t.Command = w.commands().Repair(advice.Locate(advice.TransactionOf(c.Topic, p.Number, p.Blocker))...)
}

// describeProducer gives the values that Kafka's own tools need for a hang.
func describeProducer(b *lag.Blocker) string {
	p, known := b.Producer.Get()
	if !known {
		return ""
	}
	return fmt.Sprintf("Its producer ID is %d, and its producer epoch %d.", p.ID, p.Epoch)
}

func (w *writer) writeBlocked(t *Text, c *condition.Condition) {
	t.Title = title(c.Subject, c.Kind.Summary+of(c.Cause))
	waits := "It waits for an unknown application."
	if c.Cause.Application != "" {
		waits = fmt.Sprintf("It waits for the application %q.", c.Cause.Producer())
	}
	t.Detail = sentences(waits, t.Detail)
	switch {
	case beyondProducer(c.Cause.Verdict):
		t.Step += " The producer cannot end the transaction either. The report says what can."
	case unidentified(c.Cause):
		t.Step = sentences(t.Step, "Read the report now: it says what to do about the transaction.")
	default:
		t.Step += " The producer must end its transaction."
	}
}

// beyondProducer reports whether nothing that its application does ends a transaction well.
func beyondProducer(v lag.Verdict) bool {
	return v == lag.Completing || v == lag.Overdue || v.NeedsRepair()
}
