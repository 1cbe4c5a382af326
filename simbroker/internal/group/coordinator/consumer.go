package coordinator

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/consumer"
)

// ConsumerHeartbeat serves ConsumerGroupHeartbeat (KIP-848, rule H3). A member
// uses it to join, leave, report its subscription and owned partitions, and
// receive its assignment. It responds when its changes are replicated. Errors,
// in addition to those of an unavailable coordinator: INVALID_REQUEST,
// GROUP_ID_NOT_FOUND, UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH,
// UNRELEASED_INSTANCE_ID, FENCED_INSTANCE_ID, UNSUPPORTED_ASSIGNOR,
// INVALID_REGULAR_EXPRESSION, GROUP_MAX_SIZE_REACHED.
func (c *Coordinator) ConsumerHeartbeat(req group.ConsumerHeartbeatRequest, done func(group.ConsumerHeartbeatResult, error)) {
	if err := consumer.Validate(req, c.broker.Config.ConsumerAssignors); err != nil {
		done(group.ConsumerHeartbeatResult{}, err)
		return
	}
	s, err := c.find(req.GroupID)
	if err != nil {
		done(group.ConsumerHeartbeatResult{}, err)
		return
	}
	consumer.Protocol{Shard: s}.Heartbeat(req, done)
}

// DescribeConsumers describes consumer protocol groups, in request order.
func (c *Coordinator) DescribeConsumers(groupIDs []string) []group.ConsumerDescription {
	descriptions := make([]group.ConsumerDescription, len(groupIDs))
	for i, id := range groupIDs {
		s, err := c.findNamed(id)
		if err != nil {
			descriptions[i] = group.ConsumerDescription{GroupID: id, Err: err}
			continue
		}
		descriptions[i] = consumer.Protocol{Shard: s}.Describe(id)
	}
	return descriptions
}
