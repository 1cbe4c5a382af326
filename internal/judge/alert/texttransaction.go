package alert

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/lag"
)

// blocker returns the transaction that holds a partition, or nil.
func (w *writer) blocker(s condition.Subject) *lag.Blocker {
	if p := partitionOf(w.view, s); p != nil {
		return p.Blocker
	}
	return nil
}

// transaction returns the transaction behind a condition, or nil if its kind has none.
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
	return fmt.Sprintf(" of %q", cause.Application)
}

// ofApplication continues a title with the application, if that is known.
func ofApplication(cause condition.Cause) string {
	if cause.Application == "" {
		return ""
	}
	return fmt.Sprintf(" (application %q)", cause.Application)
}

// timesOut says when the coordinator aborts a transaction.
func (w *writer) timesOut(cause condition.Cause) string {
	if left := cause.Deadline.Sub(w.view.Ended); left > 0 {
		return "times out " + within(left)
	}
	return "has passed its timeout"
}

// deadlineIsNear reports whether a transaction's deadline belongs into a title.
func (w *writer) deadlineIsNear(cause condition.Cause) bool {
	return !cause.Deadline.IsZero() && cause.Deadline.Sub(w.view.Ended) <= near
}

func (w *writer) writeStall(t *Text, c *condition.Condition) {
	switch {
	case c.Cause.Verdict == lag.Unknown:
		t.Title = "An unidentified transaction" + of(c.Cause) + " blocks " + place(c.Subject)
		t.Step = "Identify the transaction before you restart or abort anything. The report says what the exporter lacks for that."
	case w.deadlineIsNear(c.Cause):
		w.writeNearTimeout(t, c)
	default:
		t.Title = "An open transaction" + of(c.Cause) + " blocks " + place(c.Subject)
		t.Step = "Check whether its producer still works. " + t.Step
	}
	w.warnOfCommitted(t, c)
}

func (w *writer) writeNearTimeout(t *Text, c *condition.Condition) {
	t.Title = "A transaction" + of(c.Cause) + " " + w.timesOut(c.Cause) + ", and blocks " + place(c.Subject)
	t.Step = "Check whether its producer still works. " + c.Kind.NextStep
	t.Deadline = c.Cause.Deadline
	w.warnOfCommitted(t, c)
}

// warnOfCommitted replaces the step if a live transaction will also end the records of a committed one.
func (w *writer) warnOfCommitted(t *Text, c *condition.Condition) {
	if b := w.blocker(c.Subject); b != nil && b.Evidence != nil && (b.Evidence.Committed || b.Evidence.Suspect) {
		t.Step = "Save its records now, as the report describes. An abort, a restart or the timeout would also lose earlier, committed records."
	}
}

func (w *writer) writeHang(t *Text, c *condition.Condition) {
	b := w.blocker(c.Subject)
	if b == nil {
		return
	}
	const plan = " The command first prints its plan."
	outcome, reason := b.Outcome()
	var what string
	switch outcome {
	case lag.OutcomeCommitted:
		what, t.Step = "A committed transaction", "Do not abort it, and do not restart its producer: either loses committed records. Write its COMMIT marker."+plan
	case lag.OutcomeAborted:
		what, t.Step = "An aborted transaction", "Write its ABORT marker, before its producer commits again and exposes the records."+plan
	case lag.OutcomeMerged:
		what, t.Step = "A partly committed transaction", "Do not abort it yourself, which loses committed records. Let repair produce them again."+plan
	default:
		what, t.Step = "A transaction", "Do not abort it: its records may have been acknowledged as committed. Let repair look for its outcome."+plan
	}
	t.Title = what + of(c.Cause) + " hangs, and blocks " + place(c.Subject)
	t.Detail = sentences(describeOutcome(outcome, reason), describeProducer(b), "No timeout ends it.")
	if b.Continued && (outcome == lag.OutcomeMerged || outcome == lag.OutcomeUnknown) {
		t.Step = "Do not abort it, and do not restart its producer, whose next transaction has begun in this partition. Save the records as the report describes."
		return
	}
	t.Command = w.repair(c.Subject, b)
}

func describeOutcome(outcome lag.Outcome, reason lag.OutcomeReason) string {
	switch {
	case outcome != lag.OutcomeUnknown:
		return fmt.Sprintf("Outcome: %s.", outcome)
	case reason == lag.OutcomeNotAuthorized:
		return "Outcome: unknown (not_authorized). Reading it needs the Read ACL on the topic and on __transaction_state."
	}
	return fmt.Sprintf("Outcome: unknown (%s).", reason)
}

// describeProducer gives the values that Kafka's own tools need for a hang.
func describeProducer(b *lag.Blocker) string {
	p, known := b.Producer.Get()
	if !known {
		return ""
	}
	return fmt.Sprintf("Its producer ID is %d, and its producer epoch %d.", p.ID, p.Epoch)
}

// repair returns the dry run that repairs a hang. It takes the proof from this exporter, because Kafka
// may have compacted the evidence by then.
func (w *writer) repair(s condition.Subject, b *lag.Blocker) string {
	words := slices.Concat([]string{"lso-exporter repair"}, w.Connection, []string{"--topic=" + quote.Shell(s.Topic), "--partition=" + s.Partition})
	producer, _ := b.Producer.Get()
	if start, known := producer.Start.Get(); known {
		words = append(words, fmt.Sprint("--start-offset=", start))
	}
	if w.Address != "" && b.Evidence != nil {
		words = append(words, w.exporter("--proof")...)
	}
	return strings.Join(words, " ")
}

func (w *writer) writeBlocked(t *Text, c *condition.Condition) {
	t.Title = title(c.Subject, c.Kind.Summary+of(c.Cause))
	waits := "It waits for an unknown application."
	if c.Cause.Application != "" {
		waits = fmt.Sprintf("It waits for the application %q.", c.Cause.Application)
	}
	t.Detail = sentences(waits, t.Detail)
	t.Step += " The producer must end its transaction."
}
