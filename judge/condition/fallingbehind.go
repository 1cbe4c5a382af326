package condition

import (
	"time"

	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// FallingBehind holds while a group commits, but its lag keeps growing on some partition.
// A group that stops again and again has its own alert.
var FallingBehind = &Kind{
	Name: "falling_behind", Alert: "KafkaGroupFallingBehind", Level: GroupTopic,
	Summary:  "is falling behind",
	Impact:   "It reads more slowly than records arrive.",
	NextStep: "Add consumers, or look for a hot key.",
	Meaning:  "A group commits, but its lag has grown for about 20 minutes or more.",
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
			if OneMemberPerPartition(h.TopicView) {
				c.Hint = SpeedUp
			}
			s.put(c)
		}
	}),
}

// SpeedUp is the step for a slow group that has OneMemberPerPartition.
const SpeedUp = "Each partition has its own member, so more would be idle. Speed up the processing, or look for a hot key."

// OneMemberPerPartition reports whether each of a group's partitions of a topic has a different member.
func OneMemberPerPartition(t *lag.GroupTopicView) bool {
	members := make(map[string]bool)
	for row := range t.AllPartitions {
		if row.Owner == nil || members[row.Owner.ID] {
			return false
		}
		members[row.Owner.ID] = true
	}
	return true
}
