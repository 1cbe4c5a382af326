package groups

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// applyScope determines the partitions that the scope's members own in each group.
func (s *session) applyScope(assigned func(lag.Member) bool) {
	if assigned == nil {
		return
	}
	for name, e := range s.entries {
		e.owned = ownedPartitions(&e.Group, assigned, s.known[name].owned)
		e.outside = len(e.owned) == 0
	}
}

// ownedPartitions gives every partition one owner at any time. A partition in transit
// belongs to its next owner. The previous result stays while the assignment is
// unknown. After the scope's members have left, it stays until others take over, so
// that a consumer that was expelled can still be reported as stopped.
func ownedPartitions(g *lag.Group, assigned func(lag.Member) bool, previous []lag.TopicPartitions) []lag.TopicPartitions {
	assignment, known := g.Assignment.Get()
	if !known {
		return previous
	}
	ours := make([]bool, len(g.MemberList))
	for i, m := range g.MemberList {
		ours[i] = assigned(m)
	}
	if !slices.Contains(ours, true) {
		return unassigned(previous, assignment)
	}
	var owned []lag.TopicPartitions
	for _, t := range assignment {
		var partitions []int32
		for _, p := range t.Partitions {
			if ours[max(p.Member, inTransit(p.Member))] {
				partitions = append(partitions, p.Partition)
			}
		}
		if len(partitions) > 0 {
			owned = append(owned, lag.TopicPartitions{Topic: t.Topic, Partitions: partitions})
		}
	}
	return owned
}

// unassigned returns those of the partitions that no member is assigned.
func unassigned(partitions []lag.TopicPartitions, assignment []lag.TopicAssignment) (left []lag.TopicPartitions) {
	for _, t := range partitions {
		if i := slices.IndexFunc(assignment, func(a lag.TopicAssignment) bool { return a.Topic == t.Topic }); i >= 0 {
			t.Partitions = slices.DeleteFunc(slices.Clone(t.Partitions), func(n int32) bool {
				return slices.ContainsFunc(assignment[i].Partitions, func(p lag.AssignedPartition) bool { return p.Partition == n })
			})
		}
		if len(t.Partitions) > 0 {
			left = append(left, t)
		}
	}
	return left
}
