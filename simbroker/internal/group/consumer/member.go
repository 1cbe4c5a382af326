package consumer

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/assignment"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// member is one member of a consumer protocol group. It is immutable.
type member struct {
	id string
	assignment.Holding[assignment.Partition]
	instanceID *string
	rackID     *string
	// rebalanceTimeout is the time that the member has to revoke partitions.
	rebalanceTimeout time.Duration
	clientID         string
	clientHost       string
	topics           []string // subscribed topic names, sorted
	regex            string   // subscribed pattern; "" for none
	assignor         *string
	// classic is set for a member that speaks the classic protocol.
	classic *classicMembership
}

// classicMembership holds the fields specific to a classic protocol member.
type classicMembership struct {
	sessionTimeout time.Duration
	protocols      []group.Protocol
}

// newMember returns a member with default values.
func newMember(id string) *member {
	return &member{id: id, Holding: assignment.Holding[assignment.Partition]{Previous: -1}, rebalanceTimeout: -time.Millisecond}
}

// update returns the member with a heartbeat applied. Omitted fields keep their
// values.
func (m *member) update(req group.ConsumerHeartbeatRequest) *member {
	n := *m
	if req.InstanceID != nil {
		n.instanceID = req.InstanceID
	}
	if req.RackID != nil {
		n.rackID = req.RackID
	}
	if req.RebalanceTimeout >= 0 {
		n.rebalanceTimeout = req.RebalanceTimeout
	}
	if req.ServerAssignor != nil {
		n.assignor = req.ServerAssignor
	}
	if req.SubscribedTopics != nil {
		n.topics = slices.Compact(slices.Sorted(slices.Values(req.SubscribedTopics)))
	}
	if req.SubscribedRegex != nil {
		n.regex = *req.SubscribedRegex
	}
	n.clientID, n.clientHost, n.classic = req.ClientID, req.ClientHost, nil
	return &n
}

// epochName returns the name that the member's protocol uses for its epoch.
func (m *member) epochName() string {
	if m.classic != nil {
		return "generation id"
	}
	return "member epoch"
}

// stale returns the stale epoch error of the member's protocol.
func (m *member) stale(format string, args ...any) error {
	if m.classic != nil {
		return group.Refuse(kafka.ErrIllegalGeneration, format, args...)
	}
	return group.Refuse(kafka.ErrStaleMemberEpoch, format, args...)
}
