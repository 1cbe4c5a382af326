package share

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/assignment"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// sharedTopic holds a topic's partitions whose share state is initializing or
// initialized.
type sharedTopic struct {
	name       string
	partitions []int32 // sorted
	since      int64   // when it was recorded, in milliseconds; not persisted
}

// member is one member of a share group. It is immutable.
type member struct {
	id         string
	epoch      int32
	previous   int32
	rackID     *string
	clientID   string
	clientHost string
	topics     []string // sorted
	assigned   assignment.Set
}

// acceptsEpoch validates a member epoch. It accepts the current one, or the
// previous one in case the member missed a response.
func (m *member) acceptsEpoch(epoch int32) error {
	switch {
	case epoch == group.JoinEpoch || epoch == m.epoch || epoch == m.previous:
		return nil
	case epoch > m.epoch:
		return group.Refuse(kafka.ErrFencedMemberEpoch, "The share group member has a greater member epoch (%d) than the one known by the group coordinator (%d). "+
			"The member must abandon all its partitions and rejoin.", epoch, m.epoch)
	}
	return group.Refuse(kafka.ErrFencedMemberEpoch, "The share group member has a smaller member epoch (%d) than the one known by the group coordinator (%d), "+
		"and it does not match the previous member epoch (%d). The member must abandon all its partitions and rejoin.", epoch, m.epoch, m.previous)
}

// update returns the member with a heartbeat applied.
func (m *member) update(req group.ShareHeartbeatRequest) *member {
	n := *m
	if req.RackID != nil {
		n.rackID = req.RackID
	}
	if req.SubscribedTopics != nil {
		n.topics = group.SortedNames(req.SubscribedTopics)
	}
	n.clientID, n.clientHost = req.ClientID, req.ClientHost
	return &n
}
