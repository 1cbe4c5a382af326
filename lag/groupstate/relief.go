package groupstate

import (
	"cmp"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/activity"
)

// The groups billing-blue and billing-green take turns. After a switch to green, blue has no members and a growing
// lag, as a dead service has. So blue is relieved on each topic on which it is green's turn: nothing waits for blue
// there. The turn stays with the group that ran last, so that group pages if none runs.
//
// Only a group that this tracker sees can relieve another, and that group is itself judged on the topic. An exporter
// that sees only blue therefore pages for blue.

// A rota has the groups of one application that take turns.
type rota []rotaGroup

type rotaGroup struct {
	name string
	*groupTracker
}

// rotas returns the rota of each application among those of some groups. A group that could not be read keeps its
// place, until a complete sweep shows that it is gone.
func (t *Tracker) rotas(takingTurns []*classifier) map[string]rota {
	if len(takingTurns) == 0 {
		return nil
	}
	rotas := make(map[string]rota)
	for _, c := range takingTurns {
		rotas[c.result.Application] = nil
	}
	for name, m := range t.groups {
		if r, wanted := rotas[m.application]; wanted && !m.seen.Read.Before(t.complete) {
			rotas[m.application] = append(r, rotaGroup{name, m})
		}
	}
	return rotas
}

// A claim is the evidence that it is a group's turn on a topic.
type claim struct {
	group string
	// ran is when the group last had members for the topic or committed there; zero if the tracker has seen neither.
	ran time.Time
	// position is the sum of its committed offsets. It decides between groups that ended before the tracker began,
	// because the application has got that far.
	position lag.Offset
}

func (a claim) compare(b claim) int {
	return cmp.Or(a.ran.Compare(b.ran), cmp.Compare(a.position, b.position))
}

// claimOn returns the group's claim on a topic, if it has one.
func (g rotaGroup) claimOn(topic string) (c claim, found bool) {
	commits := g.commitsOn(topic)
	if commits == nil {
		return claim{group: g.name, ran: g.seen.Read}, g.startsOn(topic)
	}
	c = claim{group: g.name, ran: commits.ran}
	for i := range commits.partitions {
		c.position += commits.partitions[i].committed
	}
	return c, true
}

// startsOn reports whether a group without a committed offset on a topic is starting to read it. A new release that
// never commits must not keep the old one from paging, so that ends with a crash loop. Without a declared interval, the
// group's own page would come late, so it also ends once the group has had the time to start.
func (m *groupTracker) startsOn(topic string) bool {
	starting := m.hasInterval || m.seen.Read.Sub(m.seen.Joined) < activity.StartingUp
	return m.seen.HasMembers() && m.hasMemberOn(topic) && m.seen.Starts < activity.CrashLoop && starting
}

// strongestOn returns the strongest claim on a topic, and the group that has it. The topic must have some claim.
func (r rota) strongestOn(topic string) (strongest claim, holder rotaGroup) {
	for _, g := range r {
		c, found := g.claimOn(topic)
		order := cmp.Or(c.compare(strongest), cmp.Compare(strongest.group, c.group)) // the name only makes it stable
		if found && (holder.groupTracker == nil || order > 0) {
			strongest, holder = c, g
		}
	}
	return strongest, holder
}

// noteRuns records on which topics the group runs now.
func (c *classifier) noteRuns() {
	for _, topic := range c.tracked.topics {
		if c.tracked.seen.HasMembers() && !topic.readership.Left() {
			topic.ran = c.sample.Ended
		}
	}
}

// relieve decides on which topics it is another group's turn. The rota is nil unless the group takes turns.
func (c *classifier) relieve(r rota) {
	m := c.tracked
	c.rota = r
	for _, topic := range m.topics {
		topic.relievedBy = ""
		if r == nil || !c.result.Empty() {
			continue
		}
		own, _ := rotaGroup{c.group.Name, m}.claimOn(topic.topic)
		strongest, holder := r.strongestOn(topic.topic)
		// Two jobs without members can run side by side, and then commit one after the other.
		mayRunBeside := c.selfAssigned && !c.idle && !own.ran.IsZero() && !holder.seen.HasMembers()
		if strongest.compare(own) <= 0 || mayRunBeside {
			continue
		}
		topic.relievedBy = strongest.group
		topic.guesses.Interrupt()
		for p := range m.partitionsOf(topic) {
			p.endWait()
			p.cycled = false
		}
	}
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
