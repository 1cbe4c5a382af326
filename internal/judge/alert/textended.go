package alert

import "github.com/lso-exporter/lso-exporter/internal/judge/condition"

func (w *writer) writeUndelivered(t *Text, c *condition.Condition) {
	ends := condition.EndedBehind(w.view, c)
	t.Title = "Committed records in " + place(c.Subject) + " were aborted"
	compacted := false
	for _, e := range ends {
		remains, _ := e.Remains.Get()
		compacted = compacted || remains.Compacted
		if !remains.Until.IsZero() && (t.Deadline.IsZero() || remains.Until.Before(t.Deadline)) {
			t.Deadline = remains.Until
		}
	}
	switch left := t.Deadline.Sub(w.view.Ended); {
	case compacted, !t.Deadline.IsZero() && left <= 0:
		t.Title += ", and Kafka can delete them at any time"
	case !t.Deadline.IsZero() && left <= near:
		t.Title += ", and Kafka can delete them " + within(left)
	}
	t.Step, t.Command = w.commands().Deliver(ends)
}

func (w *writer) writeExposed(t *Text, c *condition.Condition) {
	e := condition.EndedBehind(w.view, c)[0]
	t.Title = "Aborted records in " + place(c.Subject) + " were committed"
	t.Command = w.commands().Inspect(e)
}
