package alert

import (
	"cmp"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag/identity"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// MaxNextStep is the most bytes of Text.NextStep. The step is a label value, and a command that was
// cut to that limit would be wrong.
const MaxNextStep = 511

// text writes the alert of a condition. A kind without a case gets the texts of its declaration.
func (w *writer) text(a *Alert, c *condition.Condition) Text {
	named := c.Subject
	named.Application = identity.Of(c.Application, c.Cause.TransactionalID)
	t := Text{Title: title(named, c.Summary()), Step: c.NextStep(), Command: w.diagnose(c.Subject), Detail: c.Detail, printedLoss: a.printedLoss}
	switch c.Kind {
	case condition.Unavailable:
		fault := FaultText(&w.view.Outages)
		fault.Command = t.Command
		t = fault
		if c.Affects == outage.Coordinators {
			t.Title += " (coordinators)"
		}
	case condition.Stalled:
		w.writeStall(&t, c)
	case condition.NearTimeout:
		w.writeNearTimeout(&t, c)
	case condition.Hanging, condition.Ownerless:
		w.writeHang(&t, c)
	case condition.TimedOut:
		t.Step = sentences(t.Step, c.Hint)
		t.Detail = strings.TrimSpace(strings.TrimPrefix(t.Detail, c.Hint))
	case condition.Overdue:
		w.writeOverdue(&t, c)
	case condition.Completing:
		t.Title += ofApplication(c.Cause)
		t.Step = w.markerStep(c)
	case condition.FallingBehind:
		t.Step = cmp.Or(c.Hint, t.Step)
	case condition.Undelivered:
		w.writeUndelivered(&t, c)
	case condition.Exposed:
		w.writeExposed(&t, c)
	case condition.Deleted:
		t.warn(endsByItself)
	case condition.Unchecked, condition.Unproven:
		w.writeUnchecked(&t, c)
	case condition.OutageUnchecked:
		w.writeOutageUnchecked(&t, c)
	case condition.ProofUnreadable, condition.ProofUnsaved:
		w.writeProofFault(&t, c)
	case condition.Blocked:
		w.writeBlocked(&t, c)
	case condition.Stopped, condition.NotRecovered:
		w.writeStop(&t, c)
	case condition.MayBeStopped:
		w.writeDoubt(&t, c)
	case condition.PendingCommit:
		t.relate(w.holderOfOffsets(w.view.Group(c.Group), c))
	case condition.Lost:
		w.writeLoss(&t, c)
	case condition.Ahead, condition.Skipped, condition.OffsetsMoved: // a reset of their offsets needs a restart
		w.warnOfRestart(&t, w.view.Group(c.Group))
	case condition.RetentionNear, condition.RetentionImminent:
		w.writeRetention(&t, c)
	}
	t.Detail = sentences(t.Evidence, w.figuresOf(a, c), t.Detail)
	w.nameKafka(&t, a, c)
	w.addSinkStep(&t, c)
	t.Detail = sentences(t.Detail, w.began(a))
	w.shorten(&t, c.Subject)
	return t
}

// shorten makes a text fit into MaxNextStep. A step never stays beside a command that does
// something else.
func (w *writer) shorten(t *Text, s condition.Subject) {
	if !t.fits() && t.Command == w.diagnose(s) {
		t.Command = w.diagnose(condition.Subject{}) // the whole report includes the subject
	}
	if t.fits() {
		return
	}
	t.longStep = t.Step
	t.Step = "Read the detail of this alert first."
	if t.fits() {
		t.Detail = sentences(t.longStep, t.Detail)
		return
	}
	t.Step = "Read the report before you restart or abort anything. It has the next step and its command."
	t.Command = w.diagnose(condition.Subject{})
}

// fits reports whether NextStep is within MaxNextStep.
func (t *Text) fits() bool { return len(t.Step)+len(beforeCommand)+len(t.Command) <= MaxNextStep }

// began says when a problem began. A problem that the exporter found at its start may be older.
func (w *writer) began(a *Alert) string {
	at := a.Since.UTC().Format(dateAndTime)
	switch started := w.view.Ended.Add(-w.conditions.Observed); {
	case a.Kind.Event:
		return "Seen at " + at + "."
	case a.Since.Sub(started).Abs() < sameStart:
		return "Since " + at + " or earlier."
	}
	return "Since " + at + "."
}

// unreadable marks the text of an alert whose subject the last sweep could not read.
const unreadable = "This is its last known state, because the exporter cannot read it now."

func (t Text) lastKnown() Text {
	if !strings.HasPrefix(t.Detail, unreadable) {
		t.Detail = sentences(unreadable, t.Detail)
	}
	return t
}

// sameStart is how far the start of a problem may move before the text follows it. An age comes
// from reads at different moments of a sweep.
const sameStart = 2 * time.Minute
