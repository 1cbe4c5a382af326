package share

import (
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/assignment"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/record"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/shard"
)

// fence removes a member from a share group.
func (p Protocol) fence(d *draft, m *member) {
	for _, kind := range []int16{record.ShareCurrent, record.ShareTarget, record.ShareMember} {
		d.emit(group.Record{Key: record.MemberKey(kind, d.id, m.id)})
	}
	d.emit(epochRecord(d.id, d.epoch+1, assignment.Hash(d.allTopics(), p.Env.Topics)))
	p.Timers.StopMember(d.id, m.id)
}

// expel removes a member that has timed out, if it still exists.
func (p Protocol) expel(groupID, memberID string) {
	g, ok := p.Groups[groupID].(*Group)
	if !ok || g.members[memberID] == nil || !p.Owned() {
		return
	}
	d := &draft{Group: g, now: p.Now()}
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

// Resume starts the session timers of a loaded group's members.
func (p Protocol) Resume(g *Group) {
	for _, m := range g.sorted() {
		p.expectMember(g.id, m.id, p.Env.Settings(g.id).ShareSessionTimeout)
	}
}
