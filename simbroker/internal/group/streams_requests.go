package group

import "time"

// TaskIDs lists tasks of one subtopology of a streams group.
type TaskIDs struct {
	Subtopology string
	Partitions  []int32
}

// StreamsStatus is a condition that prevents a streams group from working.
type StreamsStatus struct {
	Code   int8
	Detail string
}

// The statuses of streams groups, by Kafka's codes.
const (
	StatusStaleTopology         int8 = 0
	StatusMissingSourceTopics   int8 = 1
	StatusIncorrectPartitions   int8 = 2
	StatusMissingInternalTopics int8 = 3
	StatusShutdownApplication   int8 = 4
	StatusAssignmentDelayed     int8 = 5
)

// StreamsHeartbeatRequest is a heartbeat of a streams group member. A nil or
// negative field means unchanged.
type StreamsHeartbeatRequest struct {
	GroupID          string
	MemberID         string
	MemberEpoch      int32 // 0 to join, -1 to leave
	InstanceID       *string
	RackID           *string
	ClientID         string
	ClientHost       string
	RebalanceTimeout time.Duration
	// Topology is the application's topology. A member sends it when it joins.
	Topology *Topology
	// Whether the request includes the tasks' changelog offsets and end offsets.
	TaskOffsets, TaskEndOffsets bool
	// The tasks that the member has.
	Active, Standby, Warmup []TaskIDs
	ProcessID               *string
	Endpoint                *Endpoint
	// EndpointEpoch is the epoch of the endpoints that the member last received.
	EndpointEpoch int32
	Tags          []KeyValue
}

// StreamsHeartbeatResult is the response to a streams group heartbeat.
type StreamsHeartbeatResult struct {
	MemberID    string
	MemberEpoch int32
	Interval    time.Duration
	Status      []StreamsStatus
	Active      []TaskIDs // nil if unchanged, and so is Standby
	Standby     []TaskIDs
	// Endpoints lists the endpoints of all members at EndpointEpoch. It is nil if
	// the member already has them.
	Endpoints     []EndpointPartitions
	EndpointEpoch int32
	// Create lists the internal topics that the broker must create.
	Create []InternalTopic
}

// EndpointPartitions lists the partitions that can be queried at a member's
// endpoint: those from which its tasks build their state, by topic name.
type EndpointPartitions struct {
	Endpoint
	Active, Standby []AssignedTopic
}

// StreamsMemberDescription describes a member of a streams group.
type StreamsMemberDescription struct {
	MemberID      string
	RackID        *string
	MemberEpoch   int32
	ClientID      string
	ClientHost    string
	TopologyEpoch int32
	ProcessID     string
	Endpoint      *Endpoint
	Tags          []KeyValue
	Active        []TaskIDs
	Standby       []TaskIDs
	Target        []TaskIDs
	TargetStandby []TaskIDs
}

// StreamsDescription describes a streams group.
type StreamsDescription struct {
	GroupID         string
	State           State
	Epoch           int32
	AssignmentEpoch int32
	Topology        *Topology
	Members         []StreamsMemberDescription // sorted by ID
	// Err is as in ConsumerDescription.
	Err error
}
