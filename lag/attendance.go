package lag

import "github.com/lso-exporter/lso-exporter/lag/cadence"

// Attendance says whether a consumer may be reading a topic ahead of its committed offsets. It decides
// what a deletion of uncommitted records means.
//
// For example, a sink and a job both commit every hour. The sink has read the deleted records, and will
// commit after them. The job was not running, so it has lost them.
type Attendance uint8

// The attendances.
const (
	// Attended: the topic has a member, or the group checkpoints without members, as Flink does. It is also
	// the value for an ephemeral group, and if nothing shows whether there are members.
	Attended Attendance = iota
	// PerhapsAttended: the group commits rarely, and no sweep sees a member. It may run all the time, or be a
	// job that assigns its partitions itself or finishes between two sweeps.
	PerhapsAttended
	// Unattended: the group's members have left, or none is assigned the topic.
	Unattended
)

// attendance returns the attendance of a topic whose readership and expectation are set.
func (c *classifier) attendance(t *GroupTopicView) Attendance {
	neverHadMembers := c.group.ProtocolType == ""
	switch usual := t.Expectation.Usual; {
	case c.ephemeral:
		return Attended
	case t.Readership != ReadershipAssigned:
		return Unattended
	case !c.result.Empty():
		return Attended
	case !c.selfAssigned():
		return Unattended
	case usual <= cadence.ShortWait, neverHadMembers && usual <= rareJob:
		return Attended
	}
	return PerhapsAttended
}
