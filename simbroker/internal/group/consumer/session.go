package consumer

import (
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/assignment"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/shard"
)

// fence removes members from a group. It downgrades the group if all remaining
// members use the classic protocol.
func (p Protocol) fence(d *draft, members ...*member) {
	if len(members) == 0 {
		return
	}
	if p.downgrades(d.Group, members) {
		p.downgrade(d, members, true)
		return
	}
	for _, m := range members {
		d.removeMember(m.id)
		p.Timers.StopMember(d.id, m.id)
	}
	d.dropUnusedRegexes()
	d.emit(epochRecord(d.id, d.epoch+1, assignment.Hash(d.allTopics(), p.Env.Topics)))
}

// expel removes a member that has timed out, if it still exists.
func (p Protocol) expel(groupID, memberID string) {
	g, ok := p.Groups[groupID].(*Group)
	if !ok || g.members[memberID] == nil || !p.Owned() {
		return
	}
	d := &draft{Group: g}
	p.fence(d, g.members[memberID])
	p.WriteChanges(d.Changes, func(err error) {
		if err != nil {
			p.expectMember(groupID, memberID, shard.ExpulsionBackoff) // unless it joins again
		}
	})
}

// expectMember restarts a member's session timer.
func (p Protocol) expectMember(groupID, memberID string, timeout time.Duration) {
	p.Timers.Set(shard.Timer{Group: groupID, Member: memberID, Kind: shard.SessionTimer}, p.Clock.After(timeout, func() { p.expel(groupID, memberID) }))
}

// expectRevocation removes a member if it does not revoke its partitions in
// time.
func (p Protocol) expectRevocation(groupID string, m *member) {
	p.Timers.Set(shard.Timer{Group: groupID, Member: m.id, Kind: shard.RebalanceTimer}, p.Clock.After(m.rebalanceTimeout, func() {
		g, ok := p.Groups[groupID].(*Group)
		if ok && g.members[m.id] != nil && g.members[m.id].Epoch == m.Epoch {
			p.expel(groupID, m.id)
		}
	}))
}

// expectClassic removes a classic member if it does not rejoin or sync within
// its rebalance timeout.
func (p Protocol) expectClassic(groupID string, m *member, kind shard.TimerKind) {
	p.Timers.Set(shard.Timer{Group: groupID, Member: m.id, Kind: kind}, p.Clock.After(m.rebalanceTimeout, func() { p.expel(groupID, m.id) }))
}

// Resume starts the session timers of a loaded group's members.
func (p Protocol) Resume(g *Group) {
	for _, m := range g.sorted() {
		p.expectMember(g.id, m.id, p.Env.Settings(g.id).ConsumerSessionTimeout)
		if m.State == assignment.Unrevoked {
			p.expectRevocation(g.id, m)
		}
	}
}
