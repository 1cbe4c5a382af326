package coordinator

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/share"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// ShareHeartbeat serves ShareGroupHeartbeat (KIP-932). A member uses it to
// join, leave, report its subscription and receive its assignment. It responds
// when its changes are replicated. Errors, in addition to those of an
// unavailable coordinator: INVALID_REQUEST, GROUP_ID_NOT_FOUND,
// UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, GROUP_MAX_SIZE_REACHED.
func (c *Coordinator) ShareHeartbeat(req group.ShareHeartbeatRequest, done func(group.ShareHeartbeatResult, error)) {
	if err := share.Validate(req); err != nil {
		done(group.ShareHeartbeatResult{}, err)
		return
	}
	s, err := c.find(req.GroupID)
	if err != nil {
		done(group.ShareHeartbeatResult{}, err)
		return
	}
	share.Protocol{Shard: s}.Heartbeat(req, done)
}

// DescribeShares describes share groups, in request order.
func (c *Coordinator) DescribeShares(groupIDs []string) []group.ShareDescription {
	descriptions := make([]group.ShareDescription, len(groupIDs))
	for i, id := range groupIDs {
		s, err := c.findNamed(id)
		if err != nil {
			descriptions[i] = group.ShareDescription{GroupID: id, Err: err}
			continue
		}
		descriptions[i] = share.Protocol{Shard: s}.Describe(id)
	}
	return descriptions
}

// SharedPartitions lists a share group's initialized partitions by topic name.
// It returns nothing if the ID is not a share group. It fails only if the
// coordinator is unavailable.
func (c *Coordinator) SharedPartitions(groupID string) ([]group.AssignedTopic, error) {
	s, err := c.find(groupID)
	if err != nil {
		return nil, err
	}
	return share.Protocol{Shard: s}.Partitions(groupID), nil
}

// AlterShareOffsets sets a share group's start offsets. The group must be empty
// and is created if it does not exist. It responds, in request order, when the
// change is stored. An unknown partition fails with UNKNOWN_TOPIC_OR_PARTITION.
// Top-level errors: INVALID_GROUP_ID, NOT_COORDINATOR,
// COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, GROUP_ID_NOT_FOUND
// for a group of another type, and NON_EMPTY_GROUP.
func (c *Coordinator) AlterShareOffsets(req group.AlterShareOffsetsRequest, done func([]group.TopicResult, error)) {
	if req.GroupID == "" {
		done(nil, group.Refuse(kafka.ErrInvalidGroupID, "The group id is invalid."))
		return
	}
	if len(req.Topics) == 0 {
		done(nil, nil)
		return
	}
	s, err := c.find(req.GroupID)
	if err != nil {
		done(nil, err)
		return
	}
	share.Protocol{Shard: s}.Alter(req, done)
}

// DeleteShareOffsets deletes an empty share group's state for topics, so that
// it starts over on them. It responds when the deletion is complete. The
// deleted topics come first, in request order. Topics without state follow,
// with UNKNOWN_TOPIC_OR_PARTITION and no ID. The top-level errors are those of
// AlterShareOffsets, and GROUP_ID_NOT_FOUND.
func (c *Coordinator) DeleteShareOffsets(groupID string, topics []string, done func([]group.ShareTopicResult, error)) {
	if groupID == "" {
		done(nil, group.Refuse(kafka.ErrInvalidGroupID, "The group id is invalid."))
		return
	}
	s, err := c.find(groupID)
	if err != nil {
		done(nil, err)
		return
	}
	share.Protocol{Shard: s}.Forget(groupID, topics, done)
}
