package alert

import (
	"cmp"

	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// These alerts can end although nothing was repaired.
const (
	endsWithProof   = `This alert also ends if the exporter loses its proof, so "resolved" does not mean delivered.`
	endsWithRestart = `A restart of the exporter can end this alert, so "resolved" does not mean delivered.`
	endsByItself    = `This alert ends after 10 minutes, so "resolved" does not mean delivered.`
)

// warn adds a sentence to the detail. It comes first if the limit of a label would cut it off.
func (t *Text) warn(sentence string) {
	if appended := sentences(t.Detail, sentence); len(appended) <= MaxNextStep {
		t.Detail = appended
	} else {
		t.Detail = sentences(sentence, t.Detail)
	}
}

func (w *writer) writeUndelivered(t *Text, c *condition.Condition) {
	ends := condition.EndedBehind(w.view, c)
	t.Title = "Committed records in " + place(c.Subject) + " were aborted"
	compacted := false
	for _, e := range ends {
		remains, _ := e.Remains.Get()
		compacted = compacted || remains.Compacted
		if remains.Until.IsZero() {
			continue // retention.ms sets no deadline
		}
		if t.Deadline.IsZero() || remains.Until.Before(t.Deadline) {
			t.Deadline = remains.Until
		}
	}
	switch left := t.Deadline.Sub(w.view.Ended); {
	case compacted, !t.Deadline.IsZero() && left <= 0:
		t.Title += ", and Kafka can delete them at any time"
	case !t.Deadline.IsZero() && left <= near:
		t.Title += ", and Kafka can delete them from " + t.Deadline.UTC().Format(timeOfDay)
	}
	t.Step, t.Command = w.commands().Deliver(ends)
	t.warn(endsWithProof)
	if k := w.Container; k != nil && k.ProofTarget != k.Target {
		t.Detail = sentences(t.Detail, "If Kafka has compacted the evidence, run the command in the pod "+k.ProofTarget+".")
	}
}

func (w *writer) writeUnchecked(t *Text, c *condition.Condition) {
	t.Command = w.commands().CheckHangs(condition.EndedBehind(w.view, c))
	if c.Kind.Event {
		t.warn(endsByItself)
	} else {
		t.warn(endsWithRestart)
	}
}

func (w *writer) writeOutageUnchecked(t *Text, c *condition.Condition) {
	summary, _ := condition.DescribeOutage(w.view, c.Subject)
	step, command := w.commands().CheckOutage(condition.DoubtsBehind(w.view, c.Subject))
	t.Title, t.Step = title(c.Subject, summary), step
	t.Command = cmp.Or(command, t.Command)
	t.warn(endsByItself)
}

func (w *writer) writeExposed(t *Text, c *condition.Condition) {
	e := condition.EndedBehind(w.view, c)[0]
	t.Title = "Aborted records in " + place(c.Subject) + " were committed"
	t.Command = w.commands().Inspect(e)
}

func (w *writer) writeProofFault(t *Text, c *condition.Condition) {
	t.Title = "The exporter " + c.Summary()
	if hangs := condition.NamedHangs(w.view.Proof.Unreadable); c.Kind == condition.ProofUnreadable && len(hangs) > 0 {
		t.Command = w.commands().CheckHangs(hangs[:1]) // the report has a command for each
	}
}
