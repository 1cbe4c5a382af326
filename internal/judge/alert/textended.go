package alert

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/lag"
)

func (w *writer) writeUndelivered(t *Text, c *condition.Condition) {
	ends := condition.EndedIn(w.view, c.Subject, lag.HangUndelivered)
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
	t.Step = "Deliver them. The command produces them again at new offsets, so read_uncommitted consumers get them twice. To give them up instead, add --accept-loss."
	words := slices.Concat([]string{"lso-exporter repair"}, w.Connection, []string{"--execute"})
	for _, flag := range condition.DeliveryFlags(ends) {
		words = append(words, flag[0]+"="+quote.Shell(flag[1]))
	}
	switch {
	case !slices.ContainsFunc(ends, func(e lag.EndedHang) bool { return !e.Announced }):
	case w.Address != "":
		words = append(words, w.exporter("--proof")...)
	default:
		t.Step += " Add --proof with this exporter's HOST:PORT."
	}
	t.Command = strings.Join(words, " ")
}

func (w *writer) writeExposed(t *Text, c *condition.Condition) {
	e := condition.EndedIn(w.view, c.Subject, lag.HangExposed)[0]
	t.Title = "Aborted records in " + place(c.Subject) + " were committed"
	t.Command = strings.Join(slices.Concat([]string{"lso-exporter inspect"}, w.Connection, []string{
		"--topic=" + quote.Shell(e.Topic), fmt.Sprintf("--partition=%d --producer-id=%d --from=%d --to=%d --records", e.Partition, e.ProducerID, e.First, e.Last),
	}), " ")
}
