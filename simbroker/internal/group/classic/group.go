// Package classic implements the classic group protocol (KIP-62, 345, 394). Members
// join in generations, and the group leader computes the assignment (rule H2). The
// package also implements simple groups, which only store offsets. Members are kept in
// memory. The log records each generation that received an assignment.
//
//	Empty ──► PreparingRebalance ──► CompletingRebalance ──► Stable
//	  ▲          │  ▲    ▲                    │                │
//	  └──────────┘  │    └────────────────────┘                │
//	                └──────────────────────────────────────────┘
package classic

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Group is a classic group, or a simple group, which has no protocol type and
// only stores offsets. It holds the members and the membership rules. Protocol
// drives the sessions and rebalances.
type Group struct {
	ID       string
	state    group.State
	previous group.State
	since    int64 // time of the last state change, in milliseconds; group.NoTime in very old records

	protocolType string // "" for a simple group
	Protocol     *string
	Number       int32 // generation ID
	leader       string
	Members      []*Member // in the order in which they joined
	// subscribed is the topics that members subscribe to; nil if unknown.
	subscribed map[string]bool

	// pendingJoin holds the unused IDs issued with MEMBER_ID_REQUIRED, each with
	// its session timer.
	pendingJoin map[string]*clock.Timer
	// pendingSync has the members that have joined the generation and not synced.
	pendingSync map[string]bool
	// joined is set if a member joined during the initial delay, which may then
	// be extended.
	joined    bool
	joinTimer *clock.Timer
	syncTimer *clock.Timer
}

// New returns an Empty group without members.
func New(id string, now int64) *Group {
	return &Group{
		ID:          id,
		state:       group.Empty,
		previous:    group.Dead,
		since:       now,
		pendingJoin: make(map[string]*clock.Timer),
		pendingSync: make(map[string]bool),
	}
}

// Restored returns a Stable group at the given generation, for members
// converted from another group protocol. It selects the assignment protocol by
// their votes.
func Restored(id string, number int32, members []*Member, now int64) *Group {
	c := New(id, now)
	c.state, c.Number = group.Stable, number
	for _, m := range members {
		c.add(m)
	}
	chosen := c.vote()
	c.Protocol = &chosen
	return c
}

// move performs every state transition.
func (g *Group) move(to group.State, now int64) {
	if !mayFollow(to, g.state) {
		panic(fmt.Sprintf("group %s: step to %s from %s", g.ID, to, g.state))
	}
	g.previous, g.state, g.since = g.state, to, now
}

// Kill ends the group in memory and cancels its pending operations and timers.
func (g *Group) Kill(now int64) {
	g.move(group.Dead, now)
	g.joinTimer.Stop()
	g.syncTimer.Stop()
	for _, t := range g.pendingJoin {
		t.Stop()
	}
	for _, m := range g.Members {
		m.session.Stop()
	}
	g.SendAway(kafka.ErrNotCoordinator)
}

// SendAway fails the pending requests with err.
func (g *Group) SendAway(err error) {
	for _, m := range slices.Clone(g.Members) {
		m.respondToJoin(group.RefusedJoin(m.ID), err)
		m.respondToSync(group.SyncResult{}, err)
	}
}

// member returns the member of an ID, nil if there is none.
func (g *Group) member(id string) *Member {
	for _, m := range g.Members {
		if m.ID == id {
			return m
		}
	}
	return nil
}

// static returns the static member of an instance ID, nil if there is none.
func (g *Group) static(instanceID string) *Member {
	for _, m := range g.Members {
		if m.InstanceID != nil && *m.InstanceID == instanceID {
			return m
		}
	}
	return nil
}

// waiting returns how many members wait for the generation.
func (g *Group) waiting() int {
	n := 0
	for _, m := range g.Members {
		if m.join != nil {
			n++
		}
	}
	return n
}

// allJoined reports whether no member's join is outstanding.
func (g *Group) allJoined() bool { return g.waiting() == len(g.Members) && len(g.pendingJoin) == 0 }

// rebalanceTimeout returns the longest of the members' rebalance timeouts.
func (g *Group) rebalanceTimeout() time.Duration {
	var longest time.Duration
	for _, m := range g.Members {
		longest = max(longest, m.RebalanceTimeout)
	}
	return longest
}

// IsConsumer reports whether the members are consumers.
func (g *Group) IsConsumer() bool { return g.protocolType == group.ConsumerProtocol }

// add adds a member. The first one becomes the leader.
func (g *Group) add(m *Member) {
	if len(g.Members) == 0 {
		g.protocolType = m.ProtocolType
	}
	if g.leader == "" {
		g.leader = m.ID
	}
	g.Members = append(g.Members, m)
	g.dropPending(m.ID)
}

// remove removes a member, or a pending ID that was never used. If it was the
// leader, another member takes over.
func (g *Group) remove(id string) {
	if m := g.member(id); m != nil {
		m.session.Stop()
		g.Members = slices.DeleteFunc(g.Members, func(other *Member) bool { return other == m })
	}
	if g.leader == id {
		g.leader = ""
		if len(g.Members) > 0 {
			g.leader = g.Members[0].ID
		}
	}
	g.dropPending(id)
	delete(g.pendingSync, id)
}

// dropPending removes a pending member ID.
func (g *Group) dropPending(id string) {
	g.pendingJoin[id].Stop()
	delete(g.pendingJoin, id)
}

// replaceStatic gives a static member a new ID, and thus a new client. Pending
// requests with the old ID are fenced.
func (g *Group) replaceStatic(m *Member, id string) {
	if g.leader == m.ID {
		g.leader = id
	}
	m.respondToJoin(group.RefusedJoin(m.ID), kafka.ErrFencedInstanceID)
	m.respondToSync(group.SyncResult{}, kafka.ErrFencedInstanceID)
	m.ID = id
}

// electJoined ensures that the leader is a member that has joined. It returns
// false if none has.
func (g *Group) electJoined() bool {
	leader := g.member(g.leader)
	if leader == nil {
		return false
	}
	if leader.join != nil {
		return true
	}
	for _, m := range g.Members {
		if m.join != nil {
			g.leader = m.ID
			return true
		}
	}
	return false
}

// next begins the next generation with the members that are there.
func (g *Group) next(now int64) {
	g.Number++
	clear(g.pendingSync)
	if len(g.Members) == 0 {
		g.Protocol = nil
		g.subscribed = g.subscriptions()
		g.move(group.Empty, now)
		return
	}
	chosen := g.vote()
	g.Protocol = &chosen
	g.subscribed = g.subscriptions()
	g.move(group.CompletingRebalance, now)
}

// Kind is Classic.
func (g *Group) Kind() group.Kind { return group.Classic }

// Listing returns the group's entry for ListGroups.
func (g *Group) Listing() group.Listing {
	return group.Listing{GroupID: g.ID, ProtocolType: g.protocolType, State: g.state, Kind: group.Classic}
}

// accepts reports whether the size limit allows a member to join.
func (g *Group) accepts(id string, limit int) bool {
	m := g.member(id)
	switch g.state {
	case group.Empty, group.Dead:
		return true
	case group.PreparingRebalance:
		return m != nil && m.join != nil || g.waiting() < limit
	}
	return m != nil || len(g.Members) < limit
}

// joinResult returns a member's JoinGroup response. The leader's includes the
// members.
func (g *Group) joinResult(m *Member) group.JoinResult {
	r := group.JoinResult{
		GenerationID: g.Number, ProtocolType: &g.protocolType, ProtocolName: g.Protocol,
		Leader: g.leader, MemberID: m.ID,
	}
	if g.leader == m.ID {
		r.Members = g.joinMembers()
	}
	return r
}

func (g *Group) joinMembers() []group.JoinMember {
	var members []group.JoinMember
	for _, m := range g.Members {
		members = append(members, group.JoinMember{MemberID: m.ID, InstanceID: m.InstanceID, Metadata: *m.Metadata(*g.Protocol)})
	}
	return members
}

// syncResult returns a member's SyncGroup response.
func (g *Group) syncResult(m *Member) group.SyncResult {
	return group.SyncResult{ProtocolType: &g.protocolType, ProtocolName: g.Protocol, Assignment: m.Assignment}
}

// String returns the group on one line: G1 Stable gen 3 [a b].
func (g *Group) String() string {
	var ids []string
	for _, m := range g.Members {
		ids = append(ids, m.ID)
	}
	slices.Sort(ids)
	return fmt.Sprintf("%s %s gen %d [%s]", g.ID, g.state, g.Number, strings.Join(ids, " "))
}
