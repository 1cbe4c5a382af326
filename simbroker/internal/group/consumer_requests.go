package group

import (
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// AssignedTopic holds one topic's partitions in an assignment.
type AssignedTopic struct {
	TopicID kafka.TopicID
	// Topic is the topic name. It is set in descriptions.
	Topic      string
	Partitions []int32
}

// ConsumerHeartbeatRequest is a heartbeat in the consumer protocol (rule H3). A
// nil or negative field means unchanged.
type ConsumerHeartbeatRequest struct {
	GroupID  string
	MemberID string
	// MemberEpoch is 0 to join, -1 to leave, or -2 for a static member that
	// leaves temporarily.
	MemberEpoch      int32
	InstanceID       *string
	RackID           *string
	ClientID         string
	ClientHost       string // with Java's leading slash
	RebalanceTimeout time.Duration
	SubscribedTopics []string
	SubscribedRegex  *string
	ServerAssignor   *string
	// Owned lists the partitions that the member owns, by topic ID.
	Owned []AssignedTopic
	// RequireMemberID is set for v1+, in which members generate their own IDs.
	RequireMemberID bool
	// MayDescribe reports whether the member is authorized to describe a topic
	// that matches its regular expression. Nil allows all topics.
	MayDescribe func(topic string) bool
}

// ConsumerHeartbeatResult is the response to a consumer heartbeat.
type ConsumerHeartbeatResult struct {
	MemberID    string
	MemberEpoch int32
	// Interval is the time until the next heartbeat.
	Interval time.Duration
	// Assignment lists the partitions that the member may now read, or is nil if
	// unchanged.
	Assignment []AssignedTopic
}

// ConsumerMemberDescription describes a member of a consumer protocol group.
type ConsumerMemberDescription struct {
	MemberID         string
	InstanceID       *string
	RackID           *string
	MemberEpoch      int32
	ClientID         string
	ClientHost       string
	SubscribedTopics []string
	SubscribedRegex  string
	Classic          bool // uses the classic protocol
	// Assignment lists the member's partitions, including those that it must
	// revoke.
	Assignment []AssignedTopic
	Target     []AssignedTopic
}

// ConsumerDescription describes a consumer protocol group.
type ConsumerDescription struct {
	GroupID         string
	State           State
	Epoch           int32
	AssignmentEpoch int32
	Assignor        string
	Members         []ConsumerMemberDescription // sorted by ID
	// Err is nil, NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, INVALID_GROUP_ID,
	// or GROUP_ID_NOT_FOUND.
	Err error
}
