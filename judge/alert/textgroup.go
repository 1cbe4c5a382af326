package alert

import (
	"time"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/forecast"
	"github.com/lso-exporter/lso-exporter/lag"
)

// This file writes what the alerts on a group say about lost records, and about the deadlines before a loss.

// retentionMatters is the time from which a stop names the retention. A later deadline would only
// suggest that there is no hurry.
const retentionMatters = 12 * time.Hour

// writeLoss gives the page on a committed offset below the log start its steps.
func (w *writer) writeLoss(t *Text, c *condition.Condition) {
	g := w.view.Group(c.Group)
	t.Step = StepAfterLoss(g, c)
	if other := w.standIn(g, c.Topic); other != "" {
		t.Step = sentences(advice.IfReplaced(quote.Name(other)), "Otherwise, the report has the steps after this loss.")
	}
	w.warnOfRestart(t, g)
}

// StepAfterLoss returns the steps for a group below the log start, for its alert and its report. The group and
// the condition may be nil.
func StepAfterLoss(g *lag.GroupView, lost *condition.Condition) string {
	stopLoss := advice.ExtendRetention
	if lost != nil && lost.Deadline.Backdated > 0 {
		stopLoss = advice.FixTimestamps
	}
	hasMembers := g != nil && g.Members.OrZero() > 0
	return advice.AfterLoss(hasMembers, stopLoss)
}

// addDeadline adds the nearest deadline of a stopped group to a text, and returns its part of the title.
func (w *writer) addDeadline(t *Text, g *lag.GroupView, c *condition.Condition) string {
	own := w.ownTransaction(g, c)
	if own == nil {
		w.warnOfLaterTransaction(t, g)
		return w.addRetention(t, c)
	}
	t.Step = sentences(advice.IfTwoPhase(w.view, own.Cause.TransactionalID, advice.RestoreFirst), t.Step)
	if timeout := w.addTimeout(t, own); timeout != "" {
		return ", and an open transaction " + timeout
	}
	return ""
}

// addRetention is addDeadline for a group without a transaction.
func (w *writer) addRetention(t *Text, c *condition.Condition) string {
	f := w.conditions.Forecasts.Of(c.Group, c.Topic)
	if f == nil {
		return ""
	}
	left, known := f.Headroom.Get()
	if !known || left > retentionMatters {
		return ""
	}
	loss := w.addLoss(t, f.Nearest.Limit, left)
	t.Detail = sentences("It "+loss+".", t.Detail)
	if left <= near {
		return ", and " + loss
	}
	return ""
}

// addLoss sets the deadline of a text, and says what a limit can cost the group then. It gives a time,
// because a notification is read later than it is written.
func (w *writer) addLoss(t *Text, limit forecast.Limit, left time.Duration) string {
	t.Deadline = w.view.Ended.Add(left)
	what := "unread records"
	if limit == forecast.OffsetExpiry {
		what = "its committed offsets"
	}
	if left <= 0 {
		return "can lose " + what + " at any moment"
	}
	if !closeEnough(t.printedLoss.Sub(w.view.Ended), left) {
		t.printedLoss = t.Deadline.Truncate(time.Minute)
	}
	format := dateAndTime
	if left <= near {
		format = timeOfDay
	}
	return "can lose " + what + " from about " + t.printedLoss.UTC().Format(format)
}

// closeEnough reports whether a text may keep the time that it gives. A forecast moves with every commit,
// and each text is a series. A time that is too early does less harm than one that is too late.
func closeEnough(printed, left time.Duration) bool {
	const early, late = 2, 20 // a half and a twentieth of the time left
	return printed >= left-left/early && printed <= left+left/late
}

func (w *writer) writeRetention(t *Text, c *condition.Condition) {
	d := c.Deadline
	if d.Limit == "" {
		return
	}
	t.Title = title(c.Subject, w.addLoss(t, d.Limit, d.Left))
	t.Step = "Increase " + string(d.Limit) + " of the topic, then find out why the group is behind."
	if d.Limit == forecast.OffsetExpiry {
		t.Step = "Start a consumer of the group, or note its committed offsets, which the report lists."
		if other := w.standIn(w.view.Group(c.Group), c.Topic); other != "" {
			t.Step = sentences(advice.IfReplaced(quote.Name(other)), "To keep its committed offsets, note them from the report.")
		}
		w.warnOfRestart(t, w.view.Group(c.Group))
	}
}
