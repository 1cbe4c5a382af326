package alertoracle

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// member is a member of a group, with the partitions that its last heartbeat returned.
type member struct {
	id, clientID string
	epoch        int32
	topicID      [16]byte
	partitions   []int32
}

// noMember commits for a consumer that assigns partitions itself.
var noMember = member{epoch: -1}

func pod(n int) string { return fmt.Sprint("pod-", n) }

func (g *group) hasMembers() bool { return len(g.members) > 0 }

// addMember returns a new member, which joins with its first heartbeat.
func (g *group) addMember(id, clientID string) *member {
	m := &member{id: id, clientID: clientID}
	g.members = append(g.members, m)
	return m
}

// heartbeat reports a member's partitions, and applies the assignment in the response.
func (g *group) heartbeat(m *member) {
	req := &kmsg.ConsumerGroupHeartbeatRequest{
		Version: 1, Group: g.name, MemberID: m.id, MemberEpoch: m.epoch, RebalanceTimeoutMillis: 600_000,
		SubscribedTopicNames: []string{g.input.name}, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
	}
	if len(m.partitions) > 0 {
		req.Topics = append(req.Topics, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: m.topicID, Partitions: m.partitions})
	}
	sender := g.client
	sender.id = m.clientID
	resp := send(sender, req, heartbeatCode)
	m.epoch = resp.MemberEpoch
	if resp.Assignment == nil {
		return
	}
	m.partitions = nil
	for _, assigned := range resp.Assignment.Topics { // at most the group's input
		m.topicID = assigned.TopicID
		m.partitions = assigned.Partitions
	}
}

func heartbeatCode(r *kmsg.ConsumerGroupHeartbeatResponse) int16 { return r.ErrorCode }

// settle sends rounds of heartbeats, so that every member gets its partitions. The coordinator
// assigns at most once a second.
func (g *group) settle(rounds int, pause time.Duration) {
	for range rounds {
		for _, m := range g.members {
			g.heartbeat(m)
		}
		g.sim.Advance(pause)
	}
}

func (g *group) leave(m *member) {
	send(g.client, &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: g.name, MemberID: m.id, MemberEpoch: -1}, heartbeatCode)
	g.members = slices.DeleteFunc(g.members, func(other *member) bool { return other == m })
}

func (g *group) leaveAll() {
	for g.hasMembers() {
		g.leave(g.members[0])
	}
}

// attend lets a single member join or leave.
func (g *group) attend(present bool) {
	switch {
	case !present:
		g.leaveAll()
	case !g.hasMembers():
		g.heartbeat(g.addMember(pod(int(g.now.Seconds())), ""))
	}
}

// attendInPods is attend for a group with one member per partition. Each member can have a sidecar.
func (g *group) attendInPods(present bool) {
	switch {
	case !present:
		g.leaveAll()
	case !g.hasMembers():
		for n := range partitions {
			g.addMember(pod(n), pod(n))
		}
		g.settle(5, time.Second)
	}
}

// committer returns the member that commits on a partition: its owner, or else the first member.
func (g *group) committer(partition int) member {
	for _, m := range g.members {
		if slices.Contains(m.partitions, int32(partition)) {
			return *m
		}
	}
	if g.hasMembers() {
		return *g.members[0]
	}
	return noMember
}
