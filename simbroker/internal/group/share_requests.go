package group

import (
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// ShareHeartbeatRequest is a heartbeat of a share group member. A nil field
// means unchanged.
type ShareHeartbeatRequest struct {
	GroupID          string
	MemberID         string
	MemberEpoch      int32 // 0 to join, -1 to leave
	RackID           *string
	ClientID         string
	ClientHost       string
	SubscribedTopics []string
}

// ShareHeartbeatResult is the response to a share group heartbeat.
type ShareHeartbeatResult struct {
	MemberID    string
	MemberEpoch int32
	Interval    time.Duration
	Assignment  []AssignedTopic // nil if nothing changed
}

// ShareMemberDescription describes a member of a share group.
type ShareMemberDescription struct {
	MemberID         string
	RackID           *string
	MemberEpoch      int32
	ClientID         string
	ClientHost       string
	SubscribedTopics []string
	Assignment       []AssignedTopic
}

// ShareDescription describes a share group.
type ShareDescription struct {
	GroupID         string
	State           State // Empty or Stable
	Epoch           int32
	AssignmentEpoch int32
	Assignor        string
	Members         []ShareMemberDescription // sorted by ID
	// Err is as in ConsumerDescription.
	Err error
}

// ShareStart holds a share group's start offsets for one topic.
type ShareStart struct {
	Topic      string
	Partitions []ShareStartPartition
}

// ShareStartPartition is one partition of a ShareStart.
type ShareStartPartition struct {
	Partition int32
	Start     kafka.Offset // NoOffset uses the group's reset setting
}

// AlterShareOffsetsRequest sets the offsets of a share group without members.
type AlterShareOffsetsRequest struct {
	GroupID string
	Topics  []ShareStart
}

// ShareTopicResult is the result for one topic of a share group.
type ShareTopicResult struct {
	Topic   string
	TopicID kafka.TopicID // zero if the group had no state for the topic
	Err     error
}
