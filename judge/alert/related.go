package alert

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// A relatedStall is the stall of a transaction that may belong to a group's application. Kafka links the
// two only through a pending offset commit. Otherwise they must be declared together, or their names must be alike.
type relatedStall struct {
	*condition.Condition
	likeness identity.Likeness
	// holdsOffsets means that the stall is on the partition in which the group has pending commits.
	holdsOffsets bool
}

// spans reports whether the transaction has been open throughout a stop, which rules out a working application.
func (s relatedStall) spans(stop *condition.Condition) bool { return s.For >= stop.For }

// A link is why a transaction may have a group's pending offsets, from the weakest to the strongest. A
// partition of __consumer_offsets stores many groups and shows only its oldest transaction, so it is no proof.
type link int

const (
	bySimilarName link = iota
	byPartition
	byEqualName
	byNameAndPartition
)

func (s relatedStall) link() link {
	switch {
	case s.holdsOffsets && s.likeness != identity.Unrelated:
		return byNameAndPartition
	case s.likeness == identity.Equal:
		return byEqualName
	case s.holdsOffsets:
		return byPartition
	}
	return bySimilarName
}

// relations finds the related stalls of each group once per view. An incident can stop hundreds of groups
// and stall thousands of partitions, so no group is compared with every stall.
type relations struct {
	stalls []*condition.Condition
	// byName and onOffsetsOf hold positions in stalls. The key of onOffsetsOf is a group.
	byName      identity.Index[int]
	onOffsetsOf map[string]int
	found       map[string][]relatedStall // by group
	// behind has a stall for each transaction that has lost a marker behind a blocker.
	behind []*condition.Condition
}

// relatedTo returns a group's related stalls, in the order of the conditions. The group may be nil.
func (w *writer) relatedTo(g *lag.GroupView) []relatedStall {
	if g == nil {
		return nil
	}
	if w.relations == nil { // a healthy view needs none
		w.relations = w.indexStalls()
	}
	related, found := w.relations.found[g.Name]
	if !found {
		related = w.relations.find(w.view, g)
		w.relations.found[g.Name] = related
	}
	return related
}

// indexStalls indexes the stalls whose transaction has a deadline, or is beyond its producer. It leaves out
// the further partitions of a transaction that show nothing new.
func (w *writer) indexStalls() *relations {
	type facts struct {
		condition.Cause
		holds, lostMarker bool
	}
	r := &relations{onOffsetsOf: make(map[string]int), found: make(map[string][]relatedStall)}
	oldest := make(map[facts]time.Duration)
	for i := range w.conditions.All {
		c := &w.conditions.All[i]
		if c.Kind != condition.Stalled {
			continue
		}
		r.addBehind(c, w.blocker(c.Subject))
		if c.Cause.Deadline.IsZero() && !beyondProducer(c.Cause.Verdict) {
			continue
		}
		if c.Topic == outage.OffsetsTopic {
			r.addOnOffsets(c, w.blocker(c.Subject))
			continue
		}
		shown := facts{c.Cause, c.Holds(), w.lostMarker(c)}
		if age, seen := oldest[shown]; !seen || c.For > age {
			oldest[shown] = c.For
			r.add(c)
		}
	}
	return r
}

func (r *relations) add(stall *condition.Condition) {
	r.byName.Add(stall.Cause.Application, len(r.stalls))
	r.byName.Add(stall.Cause.TransactionalID, len(r.stalls))
	r.stalls = append(r.stalls, stall)
}

// addBehind adds the transactions behind the blocker of a stall, which may be nil.
func (r *relations) addBehind(stall *condition.Condition, b *lag.Blocker) {
	if b == nil || b.Evidence == nil {
		return
	}
	for _, h := range b.Evidence.Behind {
		own := *stall
		own.Cause = condition.Cause{Verdict: h.Blocker.Verdict, Application: identity.Unnamed, TransactionalID: h.Blocker.TransactionalID}
		r.behind = append(r.behind, &own)
	}
}

// addOnOffsets adds a stall of __consumer_offsets. Its blocker may be nil.
func (r *relations) addOnOffsets(stall *condition.Condition, b *lag.Blocker) {
	if b != nil {
		for _, group := range b.Groups {
			r.onOffsetsOf[group] = len(r.stalls)
		}
	}
	r.add(stall)
}

func (r *relations) find(view *lag.View, g *lag.GroupView) (related []relatedStall) {
	positions := r.byName.Related(g.Name, g.Application)
	onOffsets, stalled := r.onOffsetsOf[g.Name]
	pending := stalled && len(g.Pending) > 0
	if pending {
		positions = append(positions, onOffsets)
	}
	slices.Sort(positions)
	for _, i := range slices.Compact(positions) {
		stall := r.stalls[i]
		related = append(related, relatedStall{stall, stall.Cause.Likeness(view, g.Name), pending && i == onOffsets})
	}
	return related
}

// obstacle returns the stall of a transaction that keeps a stopped group from running, and that its
// application cannot end. A consumer waits for pending offsets, and a producer for its last marker.
func (w *writer) obstacle(g *lag.GroupView, stop *condition.Condition) *condition.Condition {
	for _, stall := range w.relatedTo(g) {
		if !stall.Holds() || !beyondProducer(stall.Cause.Verdict) {
			continue
		}
		if ownMarker := stall.Cause.Verdict == lag.Completing && stall.spans(stop); ownMarker || stall.holdsOffsets {
			return stall.Condition
		}
	}
	return nil
}

// ownTransaction returns the stall of the first transaction to expire that a stopped group has left open, or nil.
func (w *writer) ownTransaction(g *lag.GroupView, stop *condition.Condition) (own *condition.Condition) {
	for _, stall := range w.relatedTo(g) {
		if stall.Cause.Deadline.IsZero() || !stall.spans(stop) {
			continue
		}
		expiresFirst := own == nil || stall.Cause.Deadline.Before(own.Cause.Deadline)
		namesData := !expiresFirst && own.Topic == outage.OffsetsTopic && stall.Cause.Deadline.Equal(own.Cause.Deadline)
		if expiresFirst || namesData {
			own = stall.Condition
		}
	}
	return own
}

// holderOfOffsets returns the stall of the open transaction that most likely has a group's pending offsets, or
// nil.
func (w *writer) holderOfOffsets(g *lag.GroupView, wait *condition.Condition) *condition.Condition {
	var best relatedStall
	for _, stall := range w.relatedTo(g) {
		if stall.Cause.Deadline.IsZero() || !stall.spans(wait) {
			continue
		}
		if best.Condition == nil || stall.link() > best.link() {
			best = stall
		}
	}
	return best.Condition
}

// endangeredByRestart returns a related stall whose records have lost their marker, or nil. The next marker of
// their producer decides them, so their age does not matter.
func (w *writer) endangeredByRestart(g *lag.GroupView) *condition.Condition {
	for _, stall := range w.relatedTo(g) {
		if w.lostMarker(stall.Condition) {
			return stall.Condition
		}
	}
	if g == nil {
		return nil
	}
	for _, stall := range w.relations.behind {
		if stall.Cause.Likeness(w.view, g.Name) != identity.Unrelated {
			return stall
		}
	}
	return nil
}

// lostMarker reports whether some open records of a stall have missed their marker, or appear to.
func (w *writer) lostMarker(stall *condition.Condition) bool {
	return stall.Cause.Verdict.NeedsRepair() || w.endsCommitted(stall.Subject)
}
