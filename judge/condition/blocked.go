package condition

import (
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Blocked holds while a group has read everything up to a stalled LSO. It takes its
// duration and cause from the oldest such stall.
var Blocked = &Kind{
	Name: "blocked", Alert: "KafkaGroupBlockedByTransaction", Level: GroupTopic, OfTransaction: true,
	Setting: "alerts.group_blocked", Relaxed: true,
	Summary:  "is blocked by an open transaction",
	Impact:   "The group has read everything up to the last stable offset.",
	NextStep: "Do not restart its consumers, which have read all that is readable.",
	Meaning:  "A group waits at the last stable offset for a transaction that is open for too long.",
	Runbook:  "group-blocked",
	finder:   stateless(findBlocked),
}

func findBlocked(s *evaluation) {
	stalled := make(map[string]bool) // by topic
	for i := range s.set.All {
		stalled[s.set.All[i].Topic] = true
	}
	for _, h := range s.history.Subjects {
		g, t := h.GroupView, h.TopicView
		if !stalled[t.Topic] {
			continue
		}
		var oldest *Condition
		blocked := rows(t, func(row *lag.GroupPartitionView) bool {
			if !row.Waits && row.State != lag.StateBlocked {
				return false
			}
			stall := s.set.Find(Stalled, OfPartition(t.Topic, row.Partition))
			if stall == nil {
				return false
			}
			if oldest == nil || outranks(stall, oldest) {
				oldest = stall
			}
			return !stall.Excused
		})
		if oldest == nil {
			continue
		}
		c := *oldest
		c.Subject, c.Episode = Subject{Group: g.Name, Topic: t.Topic}, oldest.Partition+"@"+oldest.Episode
		c.Delays = oldest.Delays.Only(delay.UsualTransaction)
		c.Handover.Unlearned = handover.Blocked.OfStall(oldest.Handover.Unlearned)
		c.Rows = blocked
		if len(blocked) > 0 {
			c.Detail = owners(g, blocked) + " " + oldest.Detail
		}
		s.add(c)
	}
}

// outranks reports whether stall a represents a group's wait better than b. The partitions
// of one transaction differ in age by the time between their reads, which must not change
// the choice from sweep to sweep.
func outranks(a, b *Condition) bool {
	if a.Excused != b.Excused {
		return b.Excused
	}
	if a.Concern != b.Concern {
		return a.Concern < b.Concern
	}
	return a.For > b.For+b.For/10
}
