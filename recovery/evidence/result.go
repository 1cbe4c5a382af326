package evidence

import (
	"cmp"
	"math"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// Result is what is known about a producer's open records in one partition.
type Result struct {
	lag.Evidence
	// Live reports that a transaction that may have written some of the records has
	// not completed. Ended reports proof that all have.
	Live, Ended bool
	// Shared reports that several transactions had the epoch of some records.
	Shared bool
	// Bumped reports that the log shows a completed epoch bump after the records.
	Bumped bool

	claims  map[int16]claim
	authors map[int16]Authors
	keep    []proof.Epoch // the evidence behind the claims
	facts   []fact
	reaches []Reach // of each epoch, from the logs alone
}

// claim is the outcome of an epoch's records up to an offset.
type claim struct {
	outcome lag.Outcome
	through int64
}

// The offsets of a claim on no record and on every record.
const (
	noRecord    = -1
	everyRecord = math.MaxInt64
)

// contradicts reports whether two claims on one epoch give some record different outcomes.
func (c claim) contradicts(other claim) bool {
	return c.through != noRecord && other.through != noRecord && c.outcome != other.outcome
}

// OutcomeAt returns the outcome of one open record.
func (r *Result) OutcomeAt(epoch int16, offset int64) lag.Outcome {
	if c, found := r.claims[epoch]; found && offset <= c.through {
		return c.outcome
	}
	return lag.OutcomeUnknown
}

// OutcomeOf returns the outcome that all open records of an epoch share.
func (r *Result) OutcomeOf(epoch int16) lag.Outcome { return r.OutcomeAt(epoch, everyRecord) }

func (r *Result) note(format string, a ...any) { r.facts = append(r.facts, fact{format, a}) }

// leaveUnknown records that some records have no known outcome. The first reason stays.
func (r *Result) leaveUnknown(reason lag.OutcomeReason) {
	r.Incomplete = true
	r.Reason = cmp.Or(r.Reason, reason)
}

// finding is a decision, with the evidence for it and the records that it applies to.
type finding struct {
	decision
	claim   claim
	from    proof.Epoch
	against *proof.Epoch // other evidence that contradicts it
	facts   []fact
	owners  []transaction
	// allOwners is that of the observations.
	allOwners bool
}

func (f *finding) note(format string, a ...any) { f.facts = append(f.facts, fact{format, a}) }

// hasHistory reports whether the finding rests on state records that reach back far enough.
func (f *finding) hasHistory() bool {
	return f.reason != lag.OutcomeCompacted && len(f.from.History) > 0
}

// find decides on the evidence for the records up to an offset.
func find(o observations, through int64) finding {
	f := finding{decision: o.decide()}
	f.from, f.facts = o.Epoch, o.facts
	f.owners, f.allOwners = o.owners, o.allOwners
	switch {
	case f.outcome != lag.OutcomeUnknown:
		f.claim = claim{f.outcome, through}
	case f.firstCommitted:
		f.claim = claim{lag.OutcomeCommitted, min(through, o.First.LastOffset)}
	default:
		f.claim = claim{lag.OutcomeUnknown, noRecord}
	}
	return f
}

// conclude decides on each epoch of the open records, from the logs and from kept evidence.
// The proof that reaches furthest counts, unless another contradicts it.
func conclude(current []observations, kept []proof.Epoch) Result {
	r := Result{claims: make(map[int16]claim), authors: make(map[int16]Authors), Ended: true}
	latest := current[len(current)-1].ProducerEpoch
	for _, o := range current {
		fresh := find(o, everyRecord)
		best := fresh
		r.Bumped = r.Bumped || history(o.History).bumpedPast(latest)
		for _, k := range kept {
			if k.ProducerEpoch == o.ProducerEpoch {
				best = weigh(o, best, k)
			}
		}
		r.Bumped = r.Bumped || history(best.from.History).bumpedPast(latest)
		r.add(o.Records, fresh, best)
	}
	return r
}

// weigh returns the better of a finding and the one from kept evidence.
func weigh(o observations, best finding, kept proof.Epoch) finding {
	through := sharedRecords(kept.Records, o.Records)
	if through == noRecord {
		best.note("Kept proof: it describes records of epoch %d that the partition no longer has.", o.ProducerEpoch)
		return best
	}
	f := find(observations{Epoch: kept}, through)
	switch {
	case best.reason == lag.OutcomeContradictory:
		return best
	case f.reason == lag.OutcomeContradictory, diverges(kept.History, o.History), diverges(kept.History, best.from.History),
		f.claim.contradicts(best.claim):
		best.outcome, best.reason, best.claim = lag.OutcomeUnknown, lag.OutcomeContradictory, claim{lag.OutcomeUnknown, noRecord}
		best.against = new(kept)
		best.note("Kept proof: it contradicts the other evidence on epoch %d. Either is damaged, or an unclean election has changed the coordinator's log.", o.ProducerEpoch)
		return best
	case f.claim.through < best.claim.through, f.claim.through == best.claim.through && best.hasHistory():
		return best
	}
	f.facts = slices.Insert(f.facts, 0, fact{"Kept proof: it matches the open records of epoch %d, and shows the logs as they were when it was taken.", []any{o.ProducerEpoch}})
	if through != everyRecord {
		f.ended, f.reason = false, lag.OutcomeStale
		f.note("Kept proof: it covers epoch %d up to offset %d. The producer has written more since.", o.ProducerEpoch, through)
	}
	return f
}

// sharedRecords returns the offset up to which kept evidence describes the current records.
// In Kafka, two logs that have an offset in the same leader epoch are equal up to it.
func sharedRecords(kept, current proof.Records) int64 {
	sameLastBatch := kept.Last == current.Last && kept.Last != (proof.LastBatch{})
	through := int64(noRecord)
	for i, k := range kept.Runs {
		for j, c := range current.Runs {
			end := min(k.LastOffset, c.LastOffset)
			if k.LeaderEpoch != c.LeaderEpoch || end < max(k.FirstOffset, c.FirstOffset) {
				continue
			}
			lastRuns := i == len(kept.Runs)-1 && j == len(current.Runs)-1
			if lastRuns && sameLastBatch {
				return everyRecord
			}
			through = end
		}
	}
	return through
}

// diverges reports whether two histories have different records at one offset.
func diverges(a, b []proof.State) bool {
	return slices.ContainsFunc(a, func(r proof.State) bool {
		at, found := slices.BinarySearchFunc(b, r.Offset, func(s proof.State, offset int64) int { return cmp.Compare(s.Offset, offset) })
		return found && (b[at].State != r.State || b[at].ProducerEpoch != r.ProducerEpoch || b[at].UpdatedMs != r.UpdatedMs)
	})
}

// add records the finding on one epoch. fresh is the one from the logs alone.
func (r *Result) add(records proof.Records, fresh, best finding) {
	epoch, c := records.ProducerEpoch, best.claim
	if len(records.Runs) > 0 && c.through < records.Runs[0].FirstOffset { // retention has deleted them
		c = claim{lag.OutcomeUnknown, noRecord}
	}
	endedByProof := best.ended && !fresh.live // the current logs take precedence
	suspect := fresh.suspect || best.suspect
	r.claims[epoch], r.authors[epoch] = c, authorsOf(best)
	r.Committed = r.Committed || c.outcome == lag.OutcomeCommitted
	r.Aborted = r.Aborted || c.outcome == lag.OutcomeAborted
	r.Live = r.Live || fresh.live
	r.reaches = append(r.reaches, reachOf(fresh))
	r.Ended = r.Ended && (fresh.ended || endedByProof)
	r.Shared = r.Shared || fresh.shared || best.shared
	r.Suspect = r.Suspect || suspect
	r.facts = append(r.facts, best.facts...)
	if len(best.from.Runs) > 0 && best.reason != lag.OutcomeCompacted {
		r.keep = append(r.keep, best.from)
	}
	if best.against != nil {
		r.keep = append(r.keep, *best.against)
	}
	if c.through == everyRecord {
		return
	}
	r.leaveUnknown(best.reason)
	if c.through != noRecord {
		r.note("The records of epoch %d up to offset %d are %s. The outcome of the later ones is unknown.", epoch, c.through, c.outcome)
	}
	if suspect && len(records.Runs) > 1 && !r.Boundary.IsKnown() {
		end := records.Runs[0].LastOffset
		r.Boundary = lag.KnownInt(lag.Offset(end))
		if end > c.through {
			r.note("Not proof: the leader changed after offset %d, which is probably where the committed transaction ends.", end)
		}
	}
}

// trimmed returns the evidence with as little history as leads to the same decision. A
// long-running producer's history can have millions of records.
func trimmed(e proof.Epoch) proof.Epoch {
	decide := func(h []proof.State) decision {
		o := observations{Epoch: e}
		o.History = h
		return o.decide()
	}
	h := e.History
	want := decide(h)
	// Later transactions that did not add the partition only show whether the epoch has ended.
	mayConcernRecords := func(r proof.State) bool { return r.Added && r.ProducerEpoch <= e.ProducerEpoch+1 }
	end := len(h)
	for end > 0 && !mayConcernRecords(h[end-1]) {
		end--
	}
	if at := slices.IndexFunc(h[end:], isComplete); at >= 0 && decide(h[:end+at+1]) == want {
		h = h[:end+at+1]
	}
	const usual = 16 // records, which are kept in any case
	for n := usual; n < len(h); n *= 2 {
		if decide(h[len(h)-n:]) == want {
			h = h[len(h)-n:]
			break
		}
	}
	e.History = slices.Clone(h)
	for i := range e.History {
		e.History[i].Partitions = nil
	}
	return e
}
