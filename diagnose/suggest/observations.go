package suggest

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/defaults"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

const (
	// producerRetention is how long a producer counts as running after its last transaction. A group is
	// dormant after the same time by default.
	producerRetention = defaults.GroupSeen
	// maxNames bounds the memory for producers and successors whose names are used only once. It is far more
	// than a configuration can hold, so the suggestion says that it is incomplete.
	maxNames = 5 * maxEntries
	// idsPerProducer is enough for the forms that the IDs of one application take.
	idsPerProducer = 4
)

// Observations keep what earlier views have shown, and the last one does not. A view has only the usual
// wait, which leaves out the first pause of a job, and only the transactional IDs of one sweep.
//
// The zero value is empty. It is not safe for concurrent use.
type Observations struct {
	cluster   string
	pauses    map[string]pause     // by group; most groups have none
	renamed   map[string]rename    // by the name of the new group
	producers map[string]*producer // by identity.Of
}

// pause is the longest time for which a group has left a record waiting, or has been without its members.
type pause struct {
	longest     time.Duration
	at          time.Time
	lostMembers bool
}

// rename is the last time that a new group has replaced an old one.
type rename struct {
	old string
	at  time.Time
}

// producer is an application, or a transactional ID without an application name.
type producer struct {
	ids  []string // the latest ones
	seen time.Time
	// usual is its learned transaction duration, or 0. longest is the greatest age of any of its transactions.
	usual, longest time.Duration
}

// Clone returns a copy that later views do not change.
func (o *Observations) Clone() *Observations {
	clone := &Observations{o.cluster, maps.Clone(o.pauses), maps.Clone(o.renamed), make(map[string]*producer, len(o.producers))}
	for name, p := range o.producers {
		clone.producers[name] = new(*p)
	}
	return clone
}

// Observe applies the next view.
func (o *Observations) Observe(view *lag.View) {
	cluster, reached := view.Cluster.Get()
	if !reached {
		return
	}
	if o.pauses == nil || cluster.ID != o.cluster {
		*o = Observations{cluster.ID, make(map[string]pause), make(map[string]rename), make(map[string]*producer)}
	}
	now := view.Ended
	maps.DeleteFunc(o.pauses, func(group string, p pause) bool {
		return now.Sub(p.at) > cadence.Remembered || view.Group(group) == nil && view.Complete()
	})
	maps.DeleteFunc(o.renamed, func(_ string, r rename) bool { return now.Sub(r.at) > cadence.Remembered })
	maps.DeleteFunc(o.producers, func(_ string, p *producer) bool { return now.Sub(p.seen) > producerRetention })
	for i := range view.Groups {
		if g := &view.Groups[i]; !g.Ephemeral {
			o.observeGroup(g, now)
		}
	}
	o.observeProducers(view)
}

func (o *Observations) observeGroup(g *lag.GroupView, now time.Time) {
	if g.Successor != "" && len(o.renamed) < maxNames {
		o.renamed[g.Successor] = rename{g.Name, now}
	}
	var length time.Duration
	away := membersLeft(g)
	if away {
		length = g.EmptyFor
	}
	for t := range g.AllTopics {
		length = max(length, presentWait(t))
	}
	if !away && length <= cadence.ShortWait {
		return
	}
	p := o.pauses[g.Name]
	if p.lostMembers = p.lostMembers || away; length >= p.longest {
		p.longest, p.at = length, now
	}
	o.pauses[g.Name] = p
}

// membersLeft reports whether a group has no members, although it needs them to read.
func membersLeft(g *lag.GroupView) bool {
	unattended := func(t lag.GroupTopicView) bool { return !t.Left && t.Attendance == lag.Unattended }
	return g.Empty() && (slices.ContainsFunc(g.Topics, unattended) || slices.ContainsFunc(g.ShareTopics, unattended))
}

// presentWait returns how long a record of a topic has waited for its group. Markers alone page nobody.
func presentWait(t *lag.GroupTopicView) (longest time.Duration) {
	for row := range t.AllPartitions {
		if history.HasRecord(row) {
			longest = max(longest, row.IdleFor())
		}
	}
	return longest
}

func (o *Observations) observeProducers(view *lag.View) {
	for e := range view.EndedTransactions {
		if p := o.sawTransaction(e.Application, e.ID, view.Ended); p != nil && e.Result == lag.Committed {
			p.longest = max(p.longest, e.Duration.OrZero())
		}
	}
	for _, partition := range view.AllPartitions {
		// The producer of any other blocker may have ended long ago.
		if b := partition.Blocker; b != nil && b.Verdict == lag.OngoingTransaction {
			if p := o.sawTransaction(partition.Application, b.TransactionalID, view.Ended); p != nil {
				p.longest = max(p.longest, b.Age)
			}
		}
		if p := o.producers[partition.HolderName()]; p != nil {
			p.usual = 0
			if partition.ApplicationLearned && !partition.Tentative && !partition.DurationDeclared {
				p.usual = partition.UsualTransaction.OrZero()
			}
		}
	}
}

// sawTransaction records a transactional ID, and returns its producer. That is nil beyond maxNames.
func (o *Observations) sawTransaction(application, id string, now time.Time) *producer {
	name := identity.Of(application, id)
	p := o.producers[name]
	if p == nil {
		if id == "" || len(o.producers) >= maxNames || application == identity.Unnamed && uuid.MatchString(id) {
			return nil // an ID with a UUID and no name is used only once
		}
		p = &producer{}
		o.producers[name] = p
	}
	p.seen = now
	if !slices.Contains(p.ids, id) {
		p.ids = slices.Concat(p.ids[max(0, len(p.ids)+1-idsPerProducer):], []string{id}) // a clone shares the old list
	}
	return p
}
