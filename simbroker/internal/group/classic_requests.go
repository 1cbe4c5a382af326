package group

import "time"

// ConsumerProtocol is the protocol type of consumers, whose subscriptions the
// coordinator can read.
const ConsumerProtocol = "consumer"

// Protocol is one assignment protocol a member supports.
type Protocol struct {
	Name     string
	Metadata []byte
}

// JoinRequest is a request to join a classic group (rule H2).
type JoinRequest struct {
	GroupID          string
	MemberID         string // "" for a new member
	InstanceID       *string
	ClientID         string
	ClientHost       string // with Java's leading slash: /127.0.0.1
	ProtocolType     string
	Protocols        []Protocol // in the member's order of preference
	SessionTimeout   time.Duration
	RebalanceTimeout time.Duration
	Reason           string // informational only
	// RequireKnownMemberID is set for v4+. A new dynamic member then first
	// receives its ID with MEMBER_ID_REQUIRED.
	RequireKnownMemberID bool
	// SupportsSkipAssignment is set for v9+. A leader that rejoins a stable group
	// is then instructed to keep the current assignment.
	SupportsSkipAssignment bool
}

// JoinMember describes a member to the group leader.
type JoinMember struct {
	MemberID   string
	InstanceID *string
	Metadata   []byte
}

// JoinResult is the response to JoinGroup. On error, GenerationID is -1 and
// MemberID is copied from the request. With MEMBER_ID_REQUIRED, MemberID is the
// ID that the client must rejoin with.
type JoinResult struct {
	GenerationID   int32
	ProtocolType   *string
	ProtocolName   *string
	Leader         string
	SkipAssignment bool
	MemberID       string
	Members        []JoinMember // only for the leader
}

// RefusedJoin returns the response for a member that is not admitted to a
// generation.
func RefusedJoin(memberID string) JoinResult { return JoinResult{GenerationID: -1, MemberID: memberID} }

// MemberAssignment is the leader's assignment for one member.
type MemberAssignment struct {
	MemberID   string
	Assignment []byte
}

// SyncRequest delivers the leader's assignments and requests the member's own.
type SyncRequest struct {
	GroupID      string
	GenerationID int32
	MemberID     string
	InstanceID   *string
	ProtocolType *string // v5+, otherwise nil
	ProtocolName *string // v5+, otherwise nil
	Assignments  []MemberAssignment
}

// SyncResult is the response to SyncGroup.
type SyncResult struct {
	ProtocolType *string
	ProtocolName *string
	Assignment   []byte
}

// HeartbeatRequest keeps a member's session alive.
type HeartbeatRequest struct {
	GroupID      string
	GenerationID int32
	MemberID     string
	InstanceID   *string
}

// LeavingMember names a member that leaves, by member ID or instance ID.
type LeavingMember struct {
	MemberID   string
	InstanceID *string
	Reason     string // informational only
}

// LeaveRequest removes members from a group.
type LeaveRequest struct {
	GroupID string
	Members []LeavingMember
}

// LeftMember is the result for one leaving member.
type LeftMember struct {
	MemberID   string
	InstanceID *string
	Err        error
}

// MemberDescription describes one member.
type MemberDescription struct {
	MemberID   string
	InstanceID *string
	ClientID   string
	ClientHost string
	Metadata   []byte // empty unless the group is Stable
	Assignment []byte // the most recent assignment; a rebalance does not clear it
}

// Description describes one classic group.
type Description struct {
	GroupID      string
	State        State
	ProtocolType string
	Protocol     string // empty unless the group is Stable
	Members      []MemberDescription
	// Err is nil, NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS,
	// INVALID_GROUP_ID, or GROUP_ID_NOT_FOUND with state Dead. Versions below 6
	// omit that last error. A Refusal carries a message.
	Err error
}
