package classic

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// rebalance starts a rebalance or continues the current one.
func (p Protocol) rebalance(g *Group) {
	if mayFollow(group.PreparingRebalance, g.state) {
		p.prepareRebalance(g)
		return
	}
	p.joinedMaybe(g)
}

// prepareRebalance starts waiting for members to join. A group that was Empty
// waits for additional members (group.initial.rebalance.delay.ms).
func (p Protocol) prepareRebalance(g *Group) {
	if g.state == group.CompletingRebalance {
		p.assign(g, nil, kafka.ErrRebalanceInProgress)
	}
	clear(g.pendingSync)
	g.syncTimer.Stop()
	initial := g.state == group.Empty
	g.move(group.PreparingRebalance, p.Now())
	if initial {
		delay := p.Config.InitialRebalanceDelay
		p.delayJoin(g, delay, max(g.rebalanceTimeout()-delay, 0))
		return
	}
	if g.allJoined() {
		p.completeJoin(g)
		return
	}
	p.joinWithin(g, g.rebalanceTimeout())
}

// joinWithin ends the wait for members after a time.
func (p Protocol) joinWithin(g *Group, d time.Duration) {
	g.joinTimer.Stop()
	g.joinTimer = p.Clock.After(d, func() { p.completeJoin(g) })
}

// delayJoin runs the initial delay. It extends the delay while new members
// arrive, up to the rebalance timeout.
func (p Protocol) delayJoin(g *Group, delay, remaining time.Duration) {
	g.joinTimer.Stop()
	g.joinTimer = p.Clock.After(delay, func() {
		if !g.joined || remaining == 0 {
			p.completeJoin(g)
			return
		}
		g.joined = false
		p.delayJoin(g, min(p.Config.InitialRebalanceDelay, remaining), max(remaining-delay, 0))
	})
}

// joinedMaybe completes the join if all members have joined and the initial
// delay is over.
func (p Protocol) joinedMaybe(g *Group) {
	if g.state == group.PreparingRebalance && g.previous != group.Empty && g.allJoined() {
		p.completeJoin(g)
	}
}

// completeJoin starts the next generation with the members that have joined. It
// removes the other dynamic members. Static members stay until their session
// expires.
func (p Protocol) completeJoin(g *Group) {
	g.joinTimer.Stop()
	for _, m := range slices.Clone(g.Members) {
		if m.join == nil && m.InstanceID == nil {
			g.remove(m.ID)
		}
	}
	if !g.electJoined() && len(g.Members) > 0 {
		// Time must advance for their sessions to expire, whatever their rebalance
		// timeout.
		p.joinWithin(g, max(g.rebalanceTimeout(), time.Millisecond))
		return
	}
	g.next(p.Now())
	if g.state == group.Empty {
		// If the write fails, the next load restores the previous generation, whose
		// sessions then expire.
		p.Persist([]group.Record{g.Record(nil)}, func(error) {})
		return
	}
	number := g.Number
	g.syncTimer.Stop()
	g.syncTimer = p.Clock.After(g.rebalanceTimeout(), func() { p.expireSync(g, number) })
	for _, m := range g.Members {
		g.pendingSync[m.ID] = true
	}
	for _, m := range slices.Clone(g.Members) {
		p.expectHeartbeat(g, m, m.SessionTimeout)
		m.fresh = false
		m.respondToJoin(g.joinResult(m), nil)
	}
}

// expireSync removes the members that have joined but not synced.
func (p Protocol) expireSync(g *Group, number int32) {
	if g.Number != number || len(g.pendingSync) == 0 || g.state != group.CompletingRebalance && g.state != group.Stable {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(g.pendingSync)) {
		g.remove(id)
	}
	p.prepareRebalance(g)
}

// assign sends each member its assignment, or clears it and sends an error.
func (p Protocol) assign(g *Group, assignment map[string][]byte, err error) {
	for _, m := range g.Members {
		m.Assignment = assignment[m.ID]
	}
	for _, m := range slices.Clone(g.Members) {
		result := g.syncResult(m)
		if err != nil {
			result = group.SyncResult{}
		}
		if m.sync != nil {
			// Session expiry was ignored while the member waited.
			p.expectHeartbeat(g, m, m.SessionTimeout)
			m.respondToSync(result, err)
		}
	}
}

// expectHeartbeat restarts a member's session timer.
func (p Protocol) expectHeartbeat(g *Group, m *Member, timeout time.Duration) {
	m.session.Stop()
	m.session = p.Clock.After(timeout, func() {
		if !m.excused() {
			p.expel(g, m)
		}
	})
}

// expel removes a member whose session has expired.
func (p Protocol) expel(g *Group, m *Member) {
	p.drop(g, m)
	if g.state == group.Stable || g.state == group.CompletingRebalance {
		p.rebalance(g)
		return
	}
	p.missingNobody(g)
}

// missingNobody completes the join if an expired member was the last one
// outstanding. Unlike a join, this also ends the initial delay.
func (p Protocol) missingNobody(g *Group) {
	if g.state == group.PreparingRebalance && g.allJoined() {
		p.completeJoin(g)
	}
}

// drop removes a member from the group. A member with a pending join may
// rejoin.
func (p Protocol) drop(g *Group, m *Member) {
	g.remove(m.ID)
	m.respondToJoin(group.RefusedJoin(""), kafka.ErrUnknownMemberID)
}

// Resume starts the session timers of a loaded group's members.
func (p Protocol) Resume(g *Group) {
	for _, m := range g.Members {
		p.expectHeartbeat(g, m, m.SessionTimeout)
	}
	if len(g.Members) > p.Config.MaxSize {
		p.prepareRebalance(g)
	}
}

// TakeBack restores the state that a downgraded group's record omits: its
// members' full protocol lists and their sessions.
func (p Protocol) TakeBack(was *Group, rebalance bool) {
	g, ok := p.Groups[was.ID].(*Group)
	if !ok {
		return
	}
	for _, m := range g.Members {
		m.Protocols = was.member(m.ID).Protocols
		p.expectHeartbeat(g, m, m.SessionTimeout)
	}
	if rebalance {
		p.prepareRebalance(g)
	}
}
