package groupstate

import (
	"github.com/lso-exporter/lso-exporter/internal/sorted"
	"github.com/lso-exporter/lso-exporter/lag"
)

// setOwners fills in who reads each topic, and the assigned member of each partition with a committed offset.
func (c *classifier) setOwners(g *lag.GroupView) {
	assignment, known := c.assignment()
	for i := range g.Topics {
		t, tracked := &g.Topics[i], c.tracked.commitsOn(g.Topics[i].Topic)
		t.Readership, t.RelievedBy = tracked.shownReadership(), tracked.turn.relievedBy
		t.Left = t.Readership.Left()
		tracked.guesses.Describe(t)
		t.Attendance = c.guesser.Attendance(t)
		assigned := assignedOn(assignment, t.Topic)
		for k := 0; known && k < len(t.Partitions); k++ {
			setOwner(&t.Partitions[k], assigned, g.MemberList)
		}
	}
}

// assignedOn returns the assigned partitions of a topic.
func assignedOn(assignment []lag.TopicAssignment, topic string) []lag.AssignedPartition {
	if t := sorted.Find(assignment, topic, func(a *lag.TopicAssignment) string { return a.Topic }); t != nil {
		return t.Partitions
	}
	return nil
}

// setOwner sets Owner or Unassigned. A partition that moves between members has neither.
func setOwner(r *lag.GroupPartitionView, assigned []lag.AssignedPartition, members []lag.Member) {
	switch a := sorted.Partition(assigned, r.Partition, func(a *lag.AssignedPartition) int32 { return a.Partition }); {
	case a == nil:
		r.Unassigned = len(members) > 0
	case a.Member >= 0 && a.Member < len(members):
		r.Owner = &members[a.Member]
	}
}
