package alertoracle

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// team starts a group whose members read at a pace that depends on the member and the partition.
func (t *topic) team(name string, size int, records func(member, partition int) int64) *group {
	g := t.groupNamed(name)
	for i := range size {
		g.insertMember(i)
	}
	t.each(func() {
		for i, m := range g.members {
			g.readAs(m, func(partition int) int64 { return records(i, partition) })
		}
	})
	return g
}

// insertMember starts the member of a team that has an index.
func (g *group) insertMember(i int) {
	g.members = slices.Insert(g.members, i, &member{id: fmt.Sprint(pod(i), "-", g.now)})
	g.rebalance()
}

// replace ends a member of a team, and starts its successor.
func (g *group) replace(i int) {
	g.leave(g.members[i])
	g.insertMember(i)
}

// rebalance sends heartbeats until every member of a team has its partitions.
func (g *group) rebalance() { g.settle(6, 600*time.Millisecond) }

// storms starts a member of the classic protocol. In a storm the member rejoins every minute, and has
// an assignment only for the last ten seconds.
func (t *topic) storms(name string, from, to time.Duration, p pace) {
	g, synced := t.groupNamed(name), false
	m := g.addMember("", "") // the coordinator chooses the ID
	subscription := (&kmsg.ConsumerMemberMetadata{Topics: []string{t.name}}).AppendTo(nil)
	assigned := kmsg.ConsumerMemberAssignmentTopic{Topic: t.name}
	for partition := range t.end {
		assigned.Partitions = append(assigned.Partitions, int32(partition))
	}
	assignment := (&kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{assigned}}).AppendTo(nil)
	t.each(func() {
		rejoins := t.within(from, to) && t.every(minute)
		if m.id == "" || rejoins {
			joined := send(t.client, &kmsg.JoinGroupRequest{
				Version: 3, Group: name, MemberID: m.id, SessionTimeoutMillis: 864_000_000, RebalanceTimeoutMillis: 300_000,
				ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription}},
			}, func(r *kmsg.JoinGroupResponse) int16 { return r.ErrorCode })
			m.id = joined.MemberID
			m.epoch = joined.Generation
			synced = false
		}
		if !synced && (!t.within(from, to) || t.now%minute == 50*time.Second) {
			send(t.client, &kmsg.SyncGroupRequest{
				Version: 3, Group: name, MemberID: m.id, Generation: m.epoch,
				GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{{MemberID: m.id, MemberAssignment: assignment}},
			}, func(r *kmsg.SyncGroupResponse) int16 { return r.ErrorCode })
			synced = true
		}
		if n := p(); synced && n > 0 {
			g.read(n)
		}
	})
}
