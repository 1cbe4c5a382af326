package groupstate

import (
	"cmp"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// The groups billing-blue and billing-green take turns. After a switch to green, blue has no members and a growing
// lag, as a dead service has. So blue is relieved on each topic on which it is green's turn: nothing waits for blue
// there. The turn stays with the group that ran last, so that group pages if none runs.
//
// The turn passes only when the next group is seen to read. A switch thus has as much time as the restart of a single
// group. A release that only joins, or a copy of offsets, neither ends the old group's page nor starts its wait again.
//
// Only a group that this tracker sees can relieve another, and that group is itself judged on the topic. An exporter
// that sees only blue therefore pages for blue.

// unreadTurn is how long a group that cannot be read keeps its turn, unless Kafka is the cause. It spans a few failed
// requests and their backoff. A deleted group, or one that an ACL hides, must not keep the others from paging.
const unreadTurn = 2 * time.Minute

// A rota has the groups of one application that take turns.
type rota []rotaGroup

type rotaGroup struct {
	name string
	*groupTracker
}

// A turn is what a group has done on a topic, as far as that decides whose turn it is.
type turn struct {
	// ran is when the group was last seen to read; zero if it never was.
	ran time.Time
	// position is the sum of its committed offsets. It decides between groups that were not seen to read,
	// because the application has got that far.
	position lag.Offset
	// movedAlone means that the offsets have moved without members, and that the group has had none since.
	movedAlone bool
	// relievedBy is lag.GroupTopicView.RelievedBy.
	relievedBy string
}

func (t *turn) compare(other *turn) int {
	return cmp.Or(t.ran.Compare(other.ran), cmp.Compare(t.position, other.position))
}

// rotas returns the rota of each application among those of some groups.
func (t *Tracker) rotas(view *lag.View, takingTurns []*classifier) map[string]rota {
	if len(takingTurns) == 0 {
		return nil
	}
	rotas := make(map[string]rota)
	for _, c := range takingTurns {
		rotas[c.result.Application] = nil
	}
	for name, m := range t.groups {
		r, wanted := rotas[m.application]
		if wanted && (view.Ended.Sub(m.seen.Read) <= unreadTurn || view.Outages.Clock(outage.Group(name)).Paused()) {
			rotas[m.application] = append(r, rotaGroup{name, m})
		}
	}
	return rotas
}

// followTurn applies a sweep to a group's turn on a topic. It runs for all groups, because a reload can make them take
// turns. moved means that some offset has changed, and hadMembers that the group had members in this sweep or the last.
//
// One commit without members can be an operator's reset. A program that reads commits again.
func (m *topicCommitsTracker) followTurn(at time.Time, moved, hadMembers bool) {
	caughtUp := !m.readership.Left() && !slices.ContainsFunc(m.partitions, func(p commitTracker) bool { return p.unread || !p.works })
	if moved && m.turn.movedAlone || hadMembers && (moved || caughtUp) {
		m.turn.ran = at
	}
	m.turn.movedAlone = !hadMembers && (moved || m.turn.movedAlone)
}

// advancePositions updates the group's positions, and returns the topics on which they have changed.
func (m *groupTracker) advancePositions() (changed []*topicCommitsTracker) {
	for _, topic := range m.topics {
		var position lag.Offset
		for i := range topic.partitions {
			position += topic.partitions[i].committed
		}
		if position != topic.turn.position {
			topic.turn.position, changed = position, append(changed, topic)
		}
	}
	return changed
}

// passTurns gives a turn to each group that never has members, such as a Flink job, and has committed beyond all
// others. Its second checkpoint would come too late for that.
func passTurns(takingTurns []*classifier, rotas map[string]rota) {
	changed := make([][]*topicCommitsTracker, len(takingTurns))
	for i, c := range takingTurns {
		changed[i] = c.tracked.advancePositions()
	}
	for i, c := range takingTurns {
		for _, topic := range changed[i] {
			if c.group.ProtocolType == "" && rotas[c.result.Application].leads(topic) {
				topic.turn.ran = c.sample.Ended
			}
		}
	}
}

// leads reports whether one group's position on a topic is beyond that of all others.
func (r rota) leads(own *topicCommitsTracker) bool {
	return !slices.ContainsFunc(r, func(g rotaGroup) bool {
		other := g.commitsOn(own.topic)
		return other != nil && other != own && other.turn.position >= own.turn.position
	})
}

// relieve decides on which topics it is another group's turn. The rota is nil unless the group takes turns.
func (c *classifier) relieve(r rota) {
	c.rota = r
	for _, topic := range c.tracked.topics {
		if topic.turn.relievedBy = c.relieverOn(topic); topic.turn.relievedBy == "" {
			continue
		}
		topic.guesses.Interrupt()
		for p := range c.tracked.partitionsOf(topic) {
			p.endWait()
			p.cycled = false
		}
	}
}

// relieverOn returns the other group whose turn it is on one of the group's topics, or "".
func (c *classifier) relieverOn(topic *topicCommitsTracker) string {
	if !c.result.Empty() {
		return ""
	}
	holder, latest := rotaGroup{}, &topic.turn
	for _, g := range c.rota {
		other := g.commitsOn(topic.topic)
		// The death of a group that may be ephemeral is only a ticket, which must not replace a page.
		if other == nil || g.lifespan > c.tracked.lifespan && !g.seen.HasMembers() {
			continue
		}
		if order := other.turn.compare(latest); order > 0 || order == 0 && g.name < holder.name { // the name only makes it stable
			holder, latest = g, &other.turn
		}
	}
	// Two jobs without members can run side by side, and then commit one after the other.
	if holder.name != "" && !holder.seen.HasMembers() && c.selfAssigned && !c.idle && !topic.turn.ran.IsZero() {
		return ""
	}
	return holder.name
}

// hasRead reports whether some group of the rota has committed an offset of a partition, or a later one. The
// records before that offset are then not lost to the application, whichever group returns.
func (r rota) hasRead(topic string, partition int32, offset lag.Offset) bool {
	return slices.ContainsFunc(r, func(g rotaGroup) bool {
		commits := g.commitsOn(topic)
		if commits == nil {
			return false
		}
		m := commits.commit(partition)
		return m != nil && m.committed >= offset
	})
}
