package alert

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/lag"
)

// MaxNextStep is the most bytes of Text.NextStep. It is a label value, and a command that was cut to
// the limit of those would be wrong.
const MaxNextStep = 511

// A writer writes the texts of one view.
type writer struct {
	view       *lag.View
	conditions *condition.Set
	*Options

	blocked map[string][]string    // the groups that wait, by topic
	stalls  []*condition.Condition // those whose transaction has a deadline
	written map[string]bool        // the topics that this sidecar's application writes to
}

func newWriter(view *lag.View, conditions *condition.Set, o *Options) *writer {
	w := &writer{view: view, conditions: conditions, Options: o, blocked: make(map[string][]string), written: make(map[string]bool)}
	for i := range conditions.All {
		switch c := &conditions.All[i]; {
		case c.Kind == condition.Blocked:
			w.blocked[c.Topic] = append(w.blocked[c.Topic], c.Group)
		case c.Kind == condition.Stalled && !c.Cause.Deadline.IsZero():
			w.stalls = append(w.stalls, c)
		}
	}
	watches, _ := view.Scope.Get()
	for _, watch := range watches {
		if watch.Reason == lag.WatchTopic || watch.Reason == lag.WatchTransactionalID {
			w.written[watch.Topic] = true
		}
	}
	return w
}

// text writes the alert of a condition. A kind without a case says what it declares.
func (w *writer) text(a *Alert, c *condition.Condition) Text {
	t := Text{Title: title(c.Subject, c.Kind.Summary), Step: c.Kind.NextStep, Command: w.diagnose(c.Subject), Detail: c.Detail}
	switch c.Kind {
	case condition.Stalled:
		w.writeStall(&t, c)
	case condition.NearTimeout:
		w.writeNearTimeout(&t, c)
	case condition.Hanging, condition.Ownerless:
		w.writeHang(&t, c)
	case condition.Overdue, condition.Completing:
		t.Title += ofApplication(c.Cause)
	case condition.Blocked:
		w.writeBlocked(&t, c)
	case condition.Stopped, condition.NotRecovered:
		w.writeStop(&t, c)
	case condition.RetentionNear, condition.RetentionImminent:
		w.writeRetention(&t, c)
	case condition.LagOffsets, condition.LagSeconds:
		t.Detail = sentences("Its objective is "+strconv.Quote(c.Objective)+".", t.Detail)
	}
	t.Detail = sentences(t.Detail, w.began(a))
	if len(t.NextStep()) > MaxNextStep {
		t.Command = w.diagnose(condition.Subject{})
	}
	if len(t.NextStep()) > MaxNextStep {
		t.Detail = sentences(t.Step, t.Detail)
		t.Step = "Read the detail of this alert."
	}
	return t
}

// began says when a problem began. One that the exporter found at its start may be older.
func (w *writer) began(a *Alert) string {
	at := a.Since.UTC().Format("2006-01-02 15:04 MST")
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

// title joins a subject and what is wrong with it. A group's topic comes last, because pagers cut a
// long title, and generated topics have long names.
func title(s condition.Subject, wrong string) string {
	switch {
	case s.Group != "":
		return fmt.Sprintf("Group %q %s, on %s", s.Group, wrong, place(s))
	case s.Topic != "":
		return place(s) + " " + wrong
	case s.Broker != "":
		return "Broker " + s.Broker + " " + wrong
	}
	return fmt.Sprintf("Application %q %s", s.Application, wrong)
}

// place names the topic or partition of a subject.
func place(s condition.Subject) string {
	if s.Partition == "" {
		return quote.Name(s.Topic)
	}
	return quote.Name(s.Topic) + "-" + s.Partition
}

// sentences joins the texts that are not empty.
func sentences(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), " ")
}

// near is the time from which a title has the time left until a deadline.
const near = time.Hour

// within rounds the time until a deadline up to a few steps, because each text is a series.
func within(left time.Duration) string {
	for _, minutes := range []time.Duration{3, 6, 10, 15, 30, 60} {
		if left <= minutes*time.Minute {
			return fmt.Sprintf("within %d minutes", minutes)
		}
	}
	for _, hours := range []time.Duration{2, 4, 8, 12, 24} {
		if left <= hours*time.Hour {
			return fmt.Sprintf("within %d hours", hours)
		}
	}
	const day = 24 * time.Hour
	return fmt.Sprintf("within %d days", (left+day-1)/day)
}

// diagnose returns the command for the report on a subject. It asks this exporter, because the alert
// rests on what that has learned and on the proof that it keeps.
func (w *writer) diagnose(s condition.Subject) string {
	words := []string{"lso-exporter diagnose"}
	if w.Address != "" {
		words = append(words, w.exporter("--exporter")...)
	} else {
		words = append(words, w.Connection...)
	}
	switch {
	case s.Group != "":
		words = append(words, "--group="+quote.Shell(s.Group))
	case s.Topic != "":
		words = append(words, "--topic="+quote.Shell(s.Topic))
	case s.Application != "" && w.Address != "":
		words = append(words, "--application="+quote.Shell(s.Application))
	}
	return strings.Join(words, " ")
}

// exporter returns a flag with this exporter's address, and the one that selects its cluster.
func (w *writer) exporter(flag string) []string {
	words := []string{flag + "=" + quote.Shell(w.Address)}
	if w.Cluster != "" {
		words = append(words, "--cluster="+quote.Shell(w.Cluster))
	}
	return words
}
