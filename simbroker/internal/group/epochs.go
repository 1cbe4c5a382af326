package group

// Special member epochs in heartbeats.
const (
	JoinEpoch        int32 = 0  // the member wants to (re)join without partitions
	LeaveEpoch       int32 = -1 // the member leaves
	StaticLeaveEpoch int32 = -2 // a static member leaves temporarily
)

// InitialEpoch is the epoch of a new group and of its empty target assignment.
// The first member raises it to 2.
const InitialEpoch int32 = 1
