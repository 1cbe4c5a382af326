package group

import "github.com/lso-exporter/lso-exporter/simbroker/kafka"

// SharePartition is a partition, identified by topic ID, to initialize for a
// share group.
type SharePartition struct {
	TopicID   kafka.TopicID
	Partition int32
	// Start is the start offset. NoOffset uses the group's reset setting.
	Start kafka.Offset
}

// ShareStates stores the delivery state of share groups, like the share
// coordinator (KIP-932). done is called once, before the call returns or from a
// later event. On error the state is unchanged.
type ShareStates interface {
	// Initialize creates the partitions' state, replacing any existing state.
	// epoch is the group epoch.
	Initialize(groupID string, partitions []SharePartition, epoch int32, done func(error))
	// Delete deletes all state of a group.
	Delete(groupID string, done func(error))
	// DeleteTopics deletes a group's state for the given topics.
	DeleteTopics(groupID string, topics []kafka.TopicID, done func(error))
}
