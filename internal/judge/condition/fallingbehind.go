package condition

import "github.com/lso-exporter/lso-exporter/lag"

// FallingBehind holds while a group commits, but its lag keeps growing on some partition.
// A group that stops again and again has its own alert.
var FallingBehind = &Kind{
	Name: "falling_behind", Alert: "KafkaGroupFallingBehind", Level: GroupTopic,
	Summary:  "is falling behind",
	Impact:   "It reads more slowly than records arrive.",
	NextStep: "Add consumers, or look for a hot key.",
	Meaning:  "A group commits, but its lag has grown in three successive windows of at least 5 minutes.",
	Runbook:  "falling-behind",
	finder: stateless(func(s *sweep) {
		for _, f := range s.set.Forecasts.All {
			var affected []*lag.GroupPartitionView
			c := Condition{Subject: Subject{Group: f.Group, Topic: f.Topic}}
			for _, p := range f.Notable {
				if p.FallingFor > 0 {
					affected, c.For = append(affected, p.Row), max(c.For, p.FallingFor)
				}
			}
			if len(affected) > 0 && !s.set.Holds(Stopped, c.Subject) && !s.set.Holds(NotRecovered, c.Subject) {
				c.Detail = owners(f.GroupView, affected)
				s.add(c)
			}
		}
	}),
}
