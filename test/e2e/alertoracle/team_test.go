package alertoracle

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// team is a group with several members.
type team struct {
	*group
	members []*kmsg.ConsumerGroupHeartbeatRequest
}

// team starts a group whose members read at a pace that depends on the member and the partition.
func (t *topic) team(name string, size int, records func(member, partition int) int64) *team {
	g := &team{group: t.groupNamed(name), members: make([]*kmsg.ConsumerGroupHeartbeatRequest, size)}
	for i := range size {
		g.replace(i)
	}
	t.each(func() {
		for i, m := range g.members {
			g.member = member{m.MemberID, m.MemberEpoch}
			for _, owned := range m.Topics {
				for _, p := range owned.Partitions {
					if n := records(i, int(p)); n > 0 && g.at[p] < t.end[p] {
						g.seek(int(p), g.at[p]+n)
					}
				}
			}
		}
	})
	return g
}

func heartbeatCode(r *kmsg.ConsumerGroupHeartbeatResponse) int16 { return r.ErrorCode }

// replace starts a new member, and ends the one before it.
func (g *team) replace(i int) {
	if old := g.members[i]; old != nil {
		send(g.client, &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: g.name, MemberID: old.MemberID, MemberEpoch: -1}, heartbeatCode)
	}
	g.members[i] = &kmsg.ConsumerGroupHeartbeatRequest{
		Version: 1, Group: g.name, MemberID: fmt.Sprint(pod(i), "-", g.now), RebalanceTimeoutMillis: 600_000,
		SubscribedTopicNames: []string{g.input.name}, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
	}
	g.rebalance()
}

// rebalance sends heartbeats until every member has its partitions.
func (g *team) rebalance() {
	for range 6 {
		for _, m := range g.members {
			if m == nil {
				continue
			}
			resp := send(g.client, m, heartbeatCode)
			m.MemberEpoch = resp.MemberEpoch
			if resp.Assignment != nil {
				m.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
				for _, t := range resp.Assignment.Topics {
					m.Topics = append(m.Topics, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: t.TopicID, Partitions: t.Partitions})
				}
			}
		}
		g.sim.Advance(600 * time.Millisecond) // the coordinator assigns at most once a second
	}
}

// storms starts a member of the classic protocol. In a storm it rejoins every minute, and has an
// assignment only for the last ten seconds.
func (t *topic) storms(name string, from, to time.Duration, p pace) {
	g, synced := t.groupNamed(name), false
	subscription := (&kmsg.ConsumerMemberMetadata{Topics: []string{t.name}}).AppendTo(nil)
	assigned := kmsg.ConsumerMemberAssignmentTopic{Topic: t.name}
	for partition := range t.end {
		assigned.Partitions = append(assigned.Partitions, int32(partition))
	}
	assignment := (&kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{assigned}}).AppendTo(nil)
	t.each(func() {
		if g.member == noMember || t.within(from, to) && t.every(minute) {
			joined := send(t.client, &kmsg.JoinGroupRequest{
				Version: 3, Group: name, MemberID: g.member.id, SessionTimeoutMillis: 864_000_000, RebalanceTimeoutMillis: 300_000,
				ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription}},
			}, func(r *kmsg.JoinGroupResponse) int16 { return r.ErrorCode })
			g.member, synced = member{joined.MemberID, joined.Generation}, false
		}
		if !synced && (!t.within(from, to) || t.now%minute == 50*time.Second) {
			send(t.client, &kmsg.SyncGroupRequest{
				Version: 3, Group: name, MemberID: g.member.id, Generation: g.member.epoch,
				GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{{MemberID: g.member.id, MemberAssignment: assignment}},
			}, func(r *kmsg.SyncGroupResponse) int16 { return r.ErrorCode })
			synced = true
		}
		if n := p(); synced && n > 0 {
			g.read(n)
		}
	})
}
