package groupstate

import (
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/lag"
)

// setOwners fills in who reads each topic, and the assigned member of each partition with a committed offset.
func (c *classifier) setOwners(g *lag.GroupView) {
	assignment, known := c.assignment()
	for i := range g.Topics {
		t, tracked := &g.Topics[i], c.tracked.commitsOn(g.Topics[i].Topic)
		t.Readership, t.Left = tracked.readership, tracked.readership.Left()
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
	at, found := slices.BinarySearchFunc(assignment, topic, func(a lag.TopicAssignment, name string) int { return strings.Compare(a.Topic, name) })
	if !found {
		return nil
	}
	return assignment[at].Partitions
}

// setOwner sets Owner or Unassigned. A partition that moves between members has neither.
func setOwner(r *lag.GroupPartitionView, assigned []lag.AssignedPartition, members []lag.Member) {
	at, found := int(r.Partition), true
	if at < 0 || at >= len(assigned) || assigned[at].Partition != r.Partition { // usually, all are assigned
		at, found = slices.BinarySearchFunc(assigned, r.Partition, func(a lag.AssignedPartition, number int32) int { return int(a.Partition) - int(number) })
	}
	switch {
	case !found:
		r.Unassigned = len(members) > 0
	case assigned[at].Member >= 0 && assigned[at].Member < len(members):
		r.Owner = &members[assigned[at].Member]
	}
}
