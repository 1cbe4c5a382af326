package coordinator

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/streams"
)

// StreamsHeartbeat serves StreamsGroupHeartbeat (KIP-1071). A member uses it to
// join with its topology, leave, report its tasks and receive its assignment.
// It responds when its changes are replicated. Errors, in addition to those of
// an unavailable coordinator: INVALID_REQUEST, STREAMS_INVALID_TOPOLOGY,
// GROUP_ID_NOT_FOUND, UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH,
// GROUP_MAX_SIZE_REACHED.
func (c *Coordinator) StreamsHeartbeat(req group.StreamsHeartbeatRequest, done func(group.StreamsHeartbeatResult, error)) {
	if err := streams.Validate(req); err != nil {
		done(group.StreamsHeartbeatResult{}, err)
		return
	}
	s, err := c.find(req.GroupID)
	if err != nil {
		done(group.StreamsHeartbeatResult{}, err)
		return
	}
	streams.Protocol{Shard: s}.Heartbeat(req, done)
}

// DescribeStreams describes streams groups, in request order.
func (c *Coordinator) DescribeStreams(groupIDs []string) []group.StreamsDescription {
	descriptions := make([]group.StreamsDescription, len(groupIDs))
	for i, id := range groupIDs {
		s, err := c.findNamed(id)
		if err != nil {
			descriptions[i] = group.StreamsDescription{GroupID: id, Err: err}
			continue
		}
		descriptions[i] = streams.Protocol{Shard: s}.Describe(id)
	}
	return descriptions
}
