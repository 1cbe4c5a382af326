package alertoracle

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// group is a consumer group, and member is the member that commits.
type group struct {
	*world
	name   string
	input  *topic
	member member
	at     []int64
	stuck  int // the number of partitions that it cannot read
}

// group returns a group that has the name of its topic.
func (t *topic) group() *group { return t.groupNamed(t.name) }

func (t *topic) groupNamed(name string) *group {
	return &group{world: t.world, name: name, input: t, member: noMember, at: make([]int64, len(t.end))}
}

// attend lets the member join or leave.
func (g *group) attend(present bool) {
	code := func(r *kmsg.ConsumerGroupHeartbeatResponse) int16 { return r.ErrorCode }
	switch {
	case present == (g.member != noMember):
	case present:
		req := &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: g.name, MemberID: pod(int(g.now.Seconds())), RebalanceTimeoutMillis: 60_000,
			SubscribedTopicNames: []string{g.input.name}, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{}}
		req.MemberEpoch = send(g.client, req, code).MemberEpoch
		g.member = member{req.MemberID, req.MemberEpoch}
	default:
		send(g.client, &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: g.name, MemberID: g.member.id, MemberEpoch: -1}, code)
		g.member = noMember
	}
}

// seek commits an offset on a partition.
func (g *group) seek(partition int, offset int64) {
	g.at[partition] = min(offset, g.input.end[partition])
	g.commit(g.name, g.member, g.input.name, int32(partition), g.at[partition])
}

// seekAll commits one offset on every partition.
func (g *group) seekAll(offset int64) {
	for partition := range g.at {
		g.seek(partition, offset)
	}
}

// attendInPods is attend for a group with one member per partition. Each member can have a sidecar.
func (g *group) attendInPods(present bool) {
	switch {
	case present == (g.member != noMember):
	case present:
		g.member = g.join(g.name, g.input.name)
	default:
		for n := range partitions {
			send(g.client, &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: g.name, MemberID: pod(n), MemberEpoch: -1}, heartbeatCode)
		}
		g.member = noMember
	}
}

// read commits up to n more records of each partition.
func (g *group) read(n int64) {
	for p, at := range g.at {
		if at < g.input.end[p] && p >= g.stuck || g.now == 0 {
			g.seek(p, at+n)
		}
	}
}

// serves has a member while up holds, which reads at most n records per tick.
func (g *group) serves(n int64, up func() bool) *group {
	g.each(func() {
		g.attend(up())
		if up() {
			g.read(n)
		}
	})
	return g
}

// until makes the group a healthy service until a time, and calls then in every tick afterwards.
func (g *group) until(at time.Duration, then func(*group)) {
	g.each(func() {
		if g.now >= at {
			then(g)
			return
		}
		g.attend(true)
		g.read(plenty)
	})
}

func (g *group) delete() {
	send(g.client, &kmsg.DeleteGroupsRequest{Version: 2, Groups: []string{g.name}}, func(r *kmsg.DeleteGroupsResponse) int16 { return r.Groups[0].ErrorCode })
}
