package history

import "github.com/lso-exporter/lso-exporter/lag"

// joining is whether a topic's consumers join their group.
type joining uint8

const (
	joiningUnknown joining = iota
	// commitsFromOutside: the group has committed on the topic without members, and no member was ever assigned it.
	commitsFromOutside
	// joins: a member was assigned the topic.
	joins
)

func (s *Subject) noteOwner(row *lag.GroupPartitionView) {
	if row.Owner != nil {
		s.joining = joins
	}
}

// noteCommitter applies a view in which an offset has advanced.
func (s *Subject) noteCommitter() {
	if s.joining == joiningUnknown && s.GroupView.Members == lag.KnownInt(0) {
		s.joining = commitsFromOutside
	}
}

// LockedOutBy returns the members because of which Kafka refuses the commits of the topic's consumer, or none.
// A consumer that assigns its partitions itself can commit only while its group is empty.
func (s *Subject) LockedOutBy() []lag.Member {
	if s.joining != commitsFromOutside {
		return nil
	}
	return s.GroupView.MemberList
}
