package condition

import (
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// FallingBehind holds while a group commits, but its lag keeps growing on some partition.
// A group that stops again and again has its own alert.
var FallingBehind = &Kind{
	Name: "falling_behind", Alert: "KafkaGroupFallingBehind", Level: GroupTopic,
	Summary:  "is falling behind",
	Impact:   "It reads more slowly than records arrive.",
	NextStep: "Add consumers, or look for a hot key.",
	Meaning:  "A group commits, but its lag has grown in three successive windows of at least 5 minutes.",
	Runbook:  "falling-behind",
	finder: ofEachSubject(func(s *evaluation, h *history.Subject) {
		var affected []*lag.GroupPartitionView
		var longest time.Duration
		for _, p := range s.notable(h) {
			if p.FallingFor > 0 {
				affected, longest = append(affected, p.Row), max(longest, p.FallingFor)
			}
		}
		subject := Subject{Group: h.Group, Topic: h.Topic}
		if len(affected) > 0 && !s.set.Holds(Stopped, subject) && !s.set.Holds(NotRecovered, subject) {
			c := ofRows(h, affected)
			c.For = longest
			s.put(c)
		}
	}),
}
