package lag

// Familiarity says whether a tracker knows how long a group's records usually wait
// (docs/concepts/paging.md). Only a change of the configuration, or eight days without a commit,
// lead back to Learning.
type Familiarity uint8

// The familiarities.
const (
	// Learning: the group has not been seen working for long enough. Only in this state can an
	// Expectation be Provisional.
	Learning Familiarity = iota
	// Learned: the group's usual waits rest on about ten minutes of work, or on two long waits.
	Learned
	// Declared: the configuration says when a commit is late. Every Expectation has BasisConfigured.
	Declared
)

// Duty is the evidence that a group should be running (docs/concepts/paging.md).
//
// A group with members has DutyTrying or DutyExpected. Every other duty implies that the group has no
// members. From DutyUnproven on, the tracker has seen the group run or appear with committed offsets, or the
// group is declared and has records to read.
//
// A stop pages from DutyTrying on. With DutyLikely, DutyUnproven and DutyReplaced, it gets a ticket.
// groupstate/declared.go decides the duty of a declared group, and guess/duty.go that of the others.
type Duty uint8

// The duties, from the least evidence to the most.
const (
	// DutyUnknown: the group is older than the tracker, which has not seen enough of the group. The group
	// may be abandoned, a rare job, or a service that has just died.
	DutyUnknown Duty = iota
	// DutyNone: the group is ephemeral by configuration, or it came and went over Policy.GroupSeen ago.
	DutyNone
	// DutyReplaced: the group left when a group with a similar name began to read its topics.
	DutyReplaced
	// DutyLapsed: the group is not declared, and had DutyExpected until its records had waited for Policy.GroupSeen.
	DutyLapsed
	// DutyUnproven: the group ran recently, but is new and ran briefly, as a test does, or has not
	// committed. Unlike DutyLikely, it gets no ticket on retention or on the deletion of its offsets.
	DutyUnproven
	// DutyLikely: the group was seen working and is no test, but has not worked for as long as a service.
	// Or it is declared, and Policy.PerhapsEphemeral applies.
	DutyLikely
	// DutyTrying: the group has members, or they keep joining and leaving without a commit.
	DutyTrying
	// DutyExpected: the group ran when the tracker started, has worked for two hours, keeps returning
	// after its pauses, or is declared. Or it has replaced such a group, and then stayed away for too long.
	DutyExpected
)

// Awaited reports whether the group's next commit is awaited, so that it can be stopped.
func (d Duty) Awaited() bool { return d >= DutyUnproven }
