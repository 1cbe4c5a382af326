package condition

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Lost holds while a committed offset stays below the log start offset.
var Lost = &Kind{
	Name: "lost", Alert: "KafkaGroupCommitsLost", Level: GroupTopic, Critical: true,
	Setting:  "alerts.commits",
	Summary:  "has lost records: they were deleted before it read them",
	Impact:   "Retention or DeleteRecords was faster than the group.",
	NextStep: "Increase retention.ms before more is lost, and get the group running. Only the source can restore the deleted records.",
	Meaning:  "A committed offset stays below the log start offset.",
	Runbook:  "commits-lost",
	finder:   stateless(findLost),
}

func findLost(s *sweep) {
	for g, t := range s.groupTopics() {
		// Only a process that saw the offsets knows that they held no record.
		harmless := rows(t, func(row *lag.GroupPartitionView) bool { return row.LostNoRecords })
		lost := rows(t, inState(lag.StateLost))
		if len(lost) == 0 {
			if len(harmless) > 0 {
				s.set.Allowances[lossKey(g, t, harmless)] = Always
			}
			continue
		}
		c := ofGroup(g, t, lost)
		if onlyMarkers(lost) && !s.wasStopped(c) {
			continue
		}
		c.Allowance, c.Dormant = lossKey(g, t, lost), Dormant(g)
		s.add(c)
	}
}

// lossKey identifies the deleted offsets of a group on a topic.
func lossKey(g *lag.GroupView, t *lag.GroupTopicView, lost []*lag.GroupPartitionView) string {
	var deleted lag.Count
	for _, row := range lost {
		deleted += value(row.Lost)
	}
	return fmt.Sprintf("lost/%s/%s/%d@%d+%d", g.Name, t.Topic, lost[0].Partition, value(lost[0].Committed), deleted)
}

// onlyMarkers reports whether each partition lost a single offset. That is what remains of
// the last transaction marker on an idle topic.
func onlyMarkers(lost []*lag.GroupPartitionView) bool {
	for _, row := range lost {
		if value(row.Lost) != 1 {
			return false
		}
	}
	return true
}

// wasStopped reports whether a record was seen at the offset that is now deleted.
func (s *sweep) wasStopped(c Condition) bool {
	for _, kind := range []*Kind{Stopped, s.kind} {
		if e := s.episodes[key{kind, c.Subject}]; e != nil && e.id == c.Episode {
			return true
		}
	}
	return false
}
