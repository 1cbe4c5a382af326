package groupstate

import (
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
	// ran is when the group was last found to read; zero if it never was. The latest one has the turn.
	ran time.Time
	// changed is when its committed offsets were first read, or last changed.
	changed time.Time
	// movedAlone means that the offsets have moved without members, and that the group has had none since.
	movedAlone bool
	// relievedBy is lag.GroupTopicView.RelievedBy.
	relievedBy string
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
	if moved || m.turn.changed.IsZero() {
		m.turn.changed = at
	}
	m.turn.movedAlone = !hadMembers && (moved || m.turn.movedAlone)
}

// passTurns gives turns by committed offsets, where followTurn has too little evidence.
func passTurns(takingTurns []*classifier, rotas map[string]rota, now time.Time) {
	var furthest []*topicCommitsTracker // all are found first, so that the order of the groups does not matter
	for _, c := range takingTurns {
		for _, topic := range c.tracked.topics {
			if c.takesTurnByOffsets(topic, rotas[c.result.Application]) {
				furthest = append(furthest, topic)
			}
		}
	}
	for _, topic := range furthest {
		topic.turn.ran = now
	}
}

// takesTurnByOffsets reports whether a group's offsets show that it has the turn on a topic. They do in two cases:
//
//   - No group was found to read yet, as in a new exporter. The application has got as far as its furthest group.
//   - A group that never has members, such as a Flink job, has just committed beyond all others. Its second
//     checkpoint would come too late.
func (c *classifier) takesTurnByOffsets(topic *topicCommitsTracker, r rota) bool {
	var others []*topicCommitsTracker
	for _, g := range r {
		if other := g.commitsOn(topic.topic); other != nil && other != topic {
			others = append(others, other)
		}
	}
	hasRun := func(m *topicCommitsTracker) bool { return !m.turn.ran.IsZero() }
	switch {
	case len(others) == 0:
		return false
	case !hasRun(topic) && !slices.ContainsFunc(others, hasRun):
		return !slices.ContainsFunc(others, func(other *topicCommitsTracker) bool { return topic.leadOver(other) < 0 })
	case c.group.ProtocolType == "" && topic.turn.changed.Equal(c.sample.Ended):
		return !slices.ContainsFunc(others, func(other *topicCommitsTracker) bool { return topic.leadOver(other) <= 0 })
	}
	return false
}

// leadOver returns by how many offsets a group is ahead of another. Only the partitions that both have count,
// because a sidecar has only some of its own group's.
func (m *topicCommitsTracker) leadOver(other *topicCommitsTracker) (lead lag.Offset) {
	for i := range m.partitions {
		if own, theirs := &m.partitions[i], other.commit(m.partitions[i].partition); own.read != nil && theirs != nil && theirs.read != nil {
			lead += own.committed - theirs.committed
		}
	}
	return lead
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
	holder, latest := rotaGroup{}, topic.turn.ran
	for _, g := range c.rota {
		other := g.commitsOn(topic.topic)
		// The death of a group that may be ephemeral is only a ticket, which must not replace a page.
		if other == nil || g.lifespan > c.tracked.lifespan && !g.seen.HasMembers() {
			continue
		}
		if order := other.turn.ran.Compare(latest); order > 0 || order == 0 && g.name < holder.name { // the name only makes it stable
			holder, latest = g, other.turn.ran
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
