package alert

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// figures are a group's lag on a topic at one moment.
//
// The lag changes in every sweep, and each text is a series. So a text keeps its figures, and says when they were
// taken. They are taken again when the alert becomes due, because that sends the notification, and whenever
// the problem's age has doubled. A stop that lasts for a day thus has about ten texts.
type figures struct {
	condition.Unread
	at  time.Time
	due bool // the alert was due then
}

// shortestKept is the least time for which a text keeps its figures. It is the default threshold of a stop.
const shortestKept = 5 * time.Minute

// withFigures are the kinds whose alerts give the lag.
var withFigures = []*condition.Kind{
	condition.Stopped, condition.NotRecovered, condition.MayBeStopped, condition.LagOffsets, condition.LagSeconds,
	condition.FallingBehind, condition.RetentionNear, condition.RetentionImminent,
}

// figuresOf updates the figures of an alert, and words them. It returns "" if the lag is unknown.
func (w *writer) figuresOf(a *Alert, c *condition.Condition) string {
	topic := groupTopicOf(w.view.Group(c.Group), c.Topic)
	if topic == nil || !slices.Contains(withFigures, c.Kind) {
		return ""
	}
	f, due := &a.figures, a.State == Due
	now := figures{Unread: condition.BacklogOf(topic.Partitions), at: w.view.Ended, due: due}
	outdated := now.at.Sub(f.at) >= max(shortestKept, f.at.Sub(a.Since)) || due && !f.due
	if outdated || !f.hasLag() || !f.hasAge() && now.hasAge() {
		*f = now
	}
	if !f.hasLag() {
		return ""
	}
	said := "Lag at " + f.at.UTC().Format(dateAndTime) + ": " + text.Count(f.Offsets.OrZero(), "offset")
	if f.hasAge() {
		said += ", oldest unread record " + text.Span(f.Age.OrZero()) + " old"
	}
	return said + "."
}

func (f *figures) hasLag() bool { return f.Offsets.OrZero() > 0 }

func (f *figures) hasAge() bool { return f.Age.OrZero() > 0 }
