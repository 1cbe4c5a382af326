package application

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// member is the identity that commits a group's offsets.
type member struct {
	group      string
	generation int32
	id         string
	instanceID *string
}

// outsider commits offsets of a group without being a member of it.
func outsider(group string) member { return member{group: group, generation: -1} }

// session is the session timeout. The member sends no heartbeats, so it
// requests the brokers' default maximum.
const session = 30 * time.Minute

// join makes the client the group's only member: a static member (KIP-345) with
// the given partitions of a topic. This fences the previous member.
func (c *client) join(group, topic string, partitions []int32) (member, error) {
	m := member{group: group, instanceID: new(clientID)}
	join := kmsg.NewPtrJoinGroupRequest()
	join.Version, join.Group, join.InstanceID, join.ProtocolType = c.version(join.Key()), group, m.instanceID, "consumer"
	join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = int32(session.Milliseconds()), int32(patience.Milliseconds())
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{topic}}
	join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription.AppendTo(nil)}}
	err := c.retried("JoinGroup", func() (int16, error) {
		response, err := c.toCoordinator(ofGroup, group, join)
		if err != nil {
			return 0, err
		}
		joined := response.(*kmsg.JoinGroupResponse)
		if joined.ErrorCode != 0 {
			return joined.ErrorCode, nil
		}
		m.id, m.generation = joined.MemberID, joined.Generation
		sync := kmsg.NewPtrSyncGroupRequest()
		sync.Version, sync.Group, sync.Generation, sync.MemberID, sync.InstanceID = c.version(sync.Key()), group, m.generation, m.id, m.instanceID
		sync.ProtocolType, sync.Protocol = joined.ProtocolType, joined.Protocol
		all := kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: topic, Partitions: partitions}}}
		sync.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{{MemberID: m.id, MemberAssignment: all.AppendTo(nil)}}
		if response, err = c.toCoordinator(ofGroup, group, sync); err != nil {
			return 0, err
		}
		return response.(*kmsg.SyncGroupResponse).ErrorCode, nil
	})
	return m, err
}

// leave removes a member from its group, if it is still a member.
func (c *client) leave(m member) error {
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Version, req.Group, req.MemberID = c.version(req.Key()), m.group, m.id
	req.Members = []kmsg.LeaveGroupRequestMember{{MemberID: m.id, InstanceID: m.instanceID}}
	return c.retried("LeaveGroup", func() (int16, error) {
		response, err := c.toCoordinator(ofGroup, m.group, req)
		if err != nil {
			return 0, err
		}
		return response.(*kmsg.LeaveGroupResponse).ErrorCode, nil
	})
}
