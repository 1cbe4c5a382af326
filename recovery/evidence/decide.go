package evidence

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// decision is what the observations prove.
type decision struct {
	// outcome is that of all the records. If it is unknown, reason says why.
	outcome lag.Outcome
	reason  lag.OutcomeReason
	// firstCommitted reports that at least the first batch is committed.
	firstCommitted bool
	// live, ended, shared and suspect are documented in Result and lag.Evidence.
	live, ended, shared, suspect bool
}

// decide returns the outcome of the records. Neither records nor markers name their
// transaction, so all that can have written them must agree.
func (o *observations) decide() decision {
	all := history(o.History).transactions()
	txns := inEpoch(all, o.ProducerEpoch)
	c := o.possibleOwners(txns, history(o.History).horizon(all))
	d := decision{outcome: lag.OutcomeUnknown, shared: len(txns) > 1, suspect: c.suspect}
	d.live = slices.ContainsFunc(c.owners, func(t transaction) bool { return !t.complete() && t.Added })
	d.ended = !d.live && len(txns) > 0 && txns[len(txns)-1].complete()
	switch {
	case c.hidden == lag.OutcomeUnknown:
		if !o.unread {
			o.note("Coordinator's log: the records of epoch %d in %s are compacted, or never existed.", o.ProducerEpoch, o.Source)
		}
		d.reason = lag.OutcomeCompacted
		return d
	case !slices.ContainsFunc(c.owners, func(t transaction) bool { return t.Added }):
		o.note("Coordinator's log: %s has no transaction of epoch %d that added this partition and lacks its marker.", o.Source, o.ProducerEpoch)
		d.reason = lag.OutcomeAmbiguous
		return d
	}
	o.owners, o.allOwners = c.owners, c.hidden == ""
	o.cite(c.owners)
	if !o.corroborate(all, c.owners) {
		d.reason = lag.OutcomeContradictory
		return d
	}
	d.outcome = c.agreed(len(c.owners))
	if d.outcome != lag.OutcomeUnknown {
		return d
	}
	d.firstCommitted = c.ofFirst > 0 && c.agreed(c.ofFirst) == lag.OutcomeCommitted
	if d.firstCommitted && o.First.Only {
		o.note("The only open batch directly follows the producer's earlier transactions in one leader epoch, so it belongs to the committed transaction.")
		d.outcome = lag.OutcomeCommitted
		return d
	}
	d.reason = lag.OutcomeUnfinished
	if !d.live {
		d.reason = lag.OutcomeAmbiguous
		o.note("Several transactions share epoch %d (transaction version 1), and not all have the same outcome. Any of them can have written open records.", o.ProducerEpoch)
	}
	if o.followsAbortInEpoch() && c.commitsAfterAborts() {
		o.note("Not proof: the records are committed, unless an earlier aborted transaction lost its marker too, or had a late write.")
	}
	return d
}

// followsAbortInEpoch reports whether the previous marker is an ABORT marker of the records' epoch.
// The records can then be late writes of the aborted transaction.
func (o *observations) followsAbortInEpoch() bool {
	return o.Previous != nil && o.Previous.Type == logread.Abort && o.Previous.ProducerEpoch == o.ProducerEpoch
}

// followsEarlierEpoch reports whether the previous marker has an earlier producer epoch than the records.
func (o *observations) followsEarlierEpoch() bool {
	return o.Previous != nil && o.Previous.ProducerEpoch < o.ProducerEpoch
}

func inEpoch(all []transaction, epoch int16) []transaction {
	return slices.DeleteFunc(slices.Clone(all), func(t transaction) bool { return t.dataEpoch != epoch })
}

// ownsEpoch reports whether an epoch had a single transaction, which ended it. That is
// the rule under version 2. It needs neither the previous marker nor a clock.
//
// The history must reach back to the start of the epoch, because a producer can change from version 1
// to 2 within one.
func (o *observations) ownsEpoch(txns []transaction) bool {
	return history(o.History).covers(o.ProducerEpoch) && len(txns) == 1 && txns[0].ProducerEpoch > o.ProducerEpoch
}

// needsPrevious reports whether the previous marker can change the decision.
func (o *observations) needsPrevious() bool {
	txns := inEpoch(history(o.History).transactions(), o.ProducerEpoch)
	return len(txns) > 0 && !o.ownsEpoch(txns)
}

// ownership is the transactions that can have written an epoch's open records.
type ownership struct {
	owners []transaction // oldest first
	// hidden is the outcome of those that the history lacks, or empty if none of them can have.
	hidden lag.Outcome
	// ofFirst counts the leading owners that can have written the first batch, or is 0 if all can.
	ofFirst int
	suspect bool
}

// agreed returns the outcome that the hidden transactions and the first n owners share.
func (c ownership) agreed(n int) lag.Outcome {
	outcome := c.owners[0].outcome
	hiddenDiffers := c.hidden != "" && c.hidden != outcome
	if hiddenDiffers || slices.ContainsFunc(c.owners[:n], func(t transaction) bool { return t.outcome != outcome }) {
		return lag.OutcomeUnknown
	}
	return outcome
}

// commitsAfterAborts reports whether the owners end with commits, and have only aborts before.
func (c ownership) commitsAfterAborts() bool {
	first := slices.IndexFunc(c.owners, func(t transaction) bool { return t.outcome != lag.OutcomeAborted })
	return first >= 0 && !slices.ContainsFunc(c.owners[first:], func(t transaction) bool { return t.outcome != lag.OutcomeCommitted })
}

// possibleOwners returns the transactions of the epoch that can have written after the previous
// marker.
//
// The history must reach back to that marker or to the start of the epoch. A transaction that added
// the partition counts, although adding does not prove a write. A commit followed by such an abort is
// therefore unknown, not merged.
func (o *observations) possibleOwners(txns []transaction, h horizon) ownership {
	if o.ownsEpoch(txns) {
		return ownership{owners: txns}
	}
	m := o.Previous
	unmarked := o.None || o.followsEarlierEpoch() // no transaction of the epoch has a marker
	a := unaligned
	if unmarked {
		m = nil
	} else if m != nil {
		a = o.align(txns, h)
	}
	// A transaction commits only after its writes. An aborted one can write late, but
	// not after the producer's next COMMIT marker.
	lateWrites := m == nil || m.Type == logread.Abort
	var c ownership
	switch {
	case history(o.History).covers(o.ProducerEpoch):
	case m == nil, a.ended == 0 && h.decidedMs > m.WrittenMs-maxSkewMs:
		c.hidden = lag.OutcomeUnknown
	case lateWrites:
		c.hidden = lag.OutcomeAborted
	}
	follows := func(r *proof.State) bool {
		if m == nil {
			return unmarked // otherwise the previous marker is unknown
		}
		return r != nil && a.follows(r, m)
	}
	lost := func(t transaction) bool { return t.Added && (follows(t.addition) || follows(t.State)) }
	// A broker without partition verification accepts a write from a transaction that has not
	// added the partition. It is ruled out once a marker is certainly lost. If none is, such
	// a write may itself be the hang, whatever the brokers' settings are today.
	unadded := !o.Verified || !slices.ContainsFunc(txns, lost)
	for i, t := range txns {
		endedAtAnySkew := m != nil && t.complete() && t.UpdatedMs <= m.WrittenMs-maxSkewMs
		ended := i < a.ended || endedAtAnySkew
		mayWriteLate := lateWrites && t.outcome != lag.OutcomeCommitted
		if ended && !mayWriteLate {
			continue
		}
		if !t.Added && !unadded {
			continue
		}
		c.owners = append(c.owners, t)
		unadded = unadded && !lost(t)
		if !t.Added || t.outcome != lag.OutcomeCommitted {
			continue
		}
		// Without the allowance for skew, a commit after the previous marker is only a suspicion.
		seemsLost := m != nil && o.leaderChanged && t.UpdatedMs > m.WrittenMs
		c.suspect = c.suspect || lost(t) || seemsLost
		if c.ofFirst == 0 && follows(t.addition) && o.unbroken() {
			c.ofFirst = len(c.owners)
		}
	}
	return c
}

// unbroken reports whether the leader epoch is the same from the previous marker, or from
// the partition's creation, to the first open batch. No election has then removed records or
// lost a marker in between, so the batch is no later than the first write of the next
// committed transaction.
//
// Further batches of that leader epoch prove nothing. A leader that is paused or cut off from
// the controller still appends in its old epoch after the coordinator has skipped it.
//
// A leader change among the open records is therefore only the probable end of a committed
// transaction.
func (o *observations) unbroken() bool {
	switch {
	case o.First == nil:
		return false
	case o.followsEarlierEpoch() && o.First.FirstSequence != 0:
		return false // an election has removed the epoch's first records
	case o.Previous != nil:
		return o.Previous.LeaderEpoch == o.Runs[0].LeaderEpoch
	}
	return o.Runs[0].LeaderEpoch == 0 && o.First.FirstSequence == 0
}

// cite notes the latest transaction of each outcome.
func (o *observations) cite(txns []transaction) {
	for i, t := range txns {
		if slices.ContainsFunc(txns[i+1:], func(later transaction) bool { return later.outcome == t.outcome }) {
			continue
		}
		end := "and the matching Complete record"
		if !t.complete() {
			end = "but no Complete record yet"
		} else if t.outcome == lag.OutcomeUnknown {
			end = "but a Complete record that contradicts it"
		}
		o.note("Coordinator's log: %s has %s at offset %d for records of epoch %d (%s), %s.",
			o.Source, t.State.State, t.Offset, t.dataEpoch, instant(t.UpdatedMs), end)
	}
}

// corroborate compares the last owner that added the partition with its marker in another
// partition, and reports whether they agree.
func (o *observations) corroborate(all, owners []transaction) bool {
	var t *transaction
	for i := range owners {
		if owners[i].Added {
			t = &owners[i]
		}
	}
	if t.decision() == lag.OutcomeUnknown {
		return true
	}
	if o.elsewhere != nil {
		o.Elsewhere = o.searchElsewhere(all, *t)
	}
	if o.Elsewhere == nil || o.Elsewhere.StateOffset != t.Offset {
		return true
	}
	partition, m := o.Elsewhere.Partition, o.Elsewhere.Marker
	if m.Type.Outcome() != t.decision() {
		o.note("Other partitions: %s has the transaction's %s marker at offset %d, which contradicts the coordinator's log.", partition, m.Type, m.Offset)
		return false
	}
	if !t.complete() && t.ProducerEpoch > t.dataEpoch {
		t.outcome = t.decision() // the marker shows that the Prepare record took effect
	}
	o.note("Other partitions: %s has the transaction's %s marker at offset %d.", partition, m.Type, m.Offset)
	return true
}
