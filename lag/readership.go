package lag

// Readership says whether a group's members are assigned a topic on which the group has committed
// offsets, and otherwise what the tracker saw before the topic lost its last member.
//
// For example, a service has one listener for orders and one for refunds, both in one group. If refunds
// disappears from the assignment, its listener has died or a deployment has removed it. Kafka shows the
// same in both cases, so only the time before tells them apart.
//
// Only an assignment of other topics takes a topic out of ReadershipAssigned, and only an assignment of
// the topic or a commit brings it back. A rebalance changes nothing. Nor does a time without members,
// unless the group is declared; see groupstate/recall.go.
type Readership uint8

// The readerships.
const (
	// ReadershipAssigned: the group's last assignment included the topic, or none is known. Or a declared
	// group without members has recalled it.
	ReadershipAssigned Readership = iota
	// ReadershipStuck: a partition was stopped while the topic had a member, and has had no commit since.
	// The topic is judged as if it were still assigned.
	ReadershipStuck
	// ReadershipDropped: the topic was being read until it lost its member.
	ReadershipDropped
	// ReadershipUnwitnessed: the tracker has never seen the topic assigned or committed on.
	ReadershipUnwitnessed
	// ReadershipAbandoned: records have waited without a member for Policy.GroupSeen, or the group is
	// ephemeral by configuration.
	ReadershipAbandoned
	// ReadershipRelieved: the group has no members, and it is the turn of another group of its application.
	ReadershipRelieved
)

// Left is the value of GroupTopicView.Left.
func (r Readership) Left() bool { return r != ReadershipAssigned && r != ReadershipStuck }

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
