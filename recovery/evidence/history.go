package evidence

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// history is the producer's most recent state records, oldest first and without
// gaps. Compaction and the read limit only remove older records.
type history []proof.State

// transaction is one transaction reconstructed from a history.
type transaction struct {
	*proof.State              // its last Ongoing or Prepare record, whose epoch its markers carry
	addition     *proof.State // its first Ongoing record with the partition, if the history has it
	end          *proof.State // its Complete record, if the log has it
	dataEpoch    int16        // the epoch of its records, or -1 if its start is compacted
	outcome      lag.Outcome  // unknown unless it is complete
}

func (t transaction) complete() bool { return t.end != nil }

// decision returns the outcome of its Prepare record, which may not have taken effect.
func (t transaction) decision() lag.Outcome { return outcomeOf(t.State.State) }

// precedes reports whether a record is older than every transaction of an epoch.
func precedes(r proof.State, epoch int16) bool {
	if r.Rotated {
		return false
	}
	if r.ProducerEpoch == epoch {
		return r.State == kmsg.TransactionStateEmpty || hasBumpedEpoch(r) // it begins the epoch
	}
	return r.ProducerEpoch < epoch
}

// hasBumpedEpoch reports whether a record already has the next transaction's epoch. Under
// version 2, the end of each transaction bumps the epoch.
func hasBumpedEpoch(r proof.State) bool {
	return r.Version2 && r.State != kmsg.TransactionStateOngoing
}

func isComplete(r proof.State) bool {
	return r.State == kmsg.TransactionStateCompleteCommit || r.State == kmsg.TransactionStateCompleteAbort
}

func outcomeOf(state kmsg.TransactionState) lag.Outcome {
	switch state {
	case kmsg.TransactionStatePrepareCommit, kmsg.TransactionStateCompleteCommit:
		return lag.OutcomeCommitted
	case kmsg.TransactionStatePrepareAbort, kmsg.TransactionStateCompleteAbort:
		return lag.OutcomeAborted
	}
	return lag.OutcomeUnknown
}

// covers reports whether the history has every transaction of an epoch.
func (h history) covers(epoch int16) bool { return len(h) > 0 && precedes(h[0], epoch) }

// horizon is a time by which every transaction whose start a history lacks was decided, and
// one by which its markers were written.
type horizon struct{ decidedMs, markedMs int64 }

// horizon returns the history's horizon. all are its transactions.
func (h history) horizon(all []transaction) horizon {
	const never = math.MaxInt64 / 2
	switch {
	case len(h) == 0:
		return horizon{never, never}
	case len(all) == 0 || all[0].dataEpoch >= 0:
		return horizon{h[0].UpdatedMs, h[0].AppendedMs}
	case all[0].complete():
		return horizon{all[0].UpdatedMs, all[0].end.AppendedMs}
	}
	return horizon{never, never}
}

// bumpedPast reports whether the coordinator has completed an epoch bump after an epoch.
func (h history) bumpedPast(epoch int16) bool {
	for i, r := range h {
		// A client has the epoch of an Ongoing record, so the bump before it was applied.
		if r.ProducerEpoch > epoch && (isComplete(r) || r.State == kmsg.TransactionStateOngoing) {
			return true
		}
		// A Complete record that replaces the producer ID has the new ID's epoch.
		if isComplete(r) && i > 0 && h[i-1].ProducerEpoch > epoch {
			return true
		}
	}
	return false
}

// through returns the history up to the last transaction that can have written a marker. Later ones
// have written nothing before that marker. If no transaction fits, an operator wrote the marker, and
// the whole history counts.
func (h history) through(m proof.Marker) history {
	for _, t := range slices.Backward(h.transactions()) {
		sameType := t.decision() != lag.OutcomeUnknown && (t.decision() == lag.OutcomeCommitted) == (m.Type == logread.Commit)
		fits := t.Added && sameType && t.ProducerEpoch == m.ProducerEpoch
		switch {
		case !fits, t.UpdatedMs > m.WrittenMs+maxSkewMs:
			continue
		case !t.complete(), t.end.AppendedMs < m.WrittenMs-maxSkewMs:
			return h
		}
		return h[:slices.IndexFunc(h, func(r proof.State) bool { return r.Offset == t.end.Offset })+1]
	}
	return h
}

// transactions replays the history as the coordinator's state machine applied it.
//
// A record whose append timed out stays in the log, although the coordinator carries
// on from its earlier state. So a Prepare record decides nothing by itself: the decision
// is the last one before the Complete record. An Ongoing record that Empty follows never
// took effect.
func (h history) transactions() []transaction {
	all := make([]transaction, 0, len(h)/3+1)
	var open transaction // its State is nil between transactions
	for i := range h {
		switch r := &h[i]; r.State {
		case kmsg.TransactionStateOngoing:
			next := transaction{State: r, dataEpoch: r.ProducerEpoch, outcome: lag.OutcomeUnknown}
			switch {
			case open.State != nil && (open.Added || open.addition != nil):
				next.addition = open.addition
			case r.Added && i > 0: // otherwise an earlier addition may be compacted
				next.addition = r
			}
			open = next
		case kmsg.TransactionStatePrepareCommit, kmsg.TransactionStatePrepareAbort:
			if i == 0 {
				open = transaction{State: r, dataEpoch: -1, outcome: lag.OutcomeUnknown}
			}
			if open.State != nil { // otherwise it aborts an empty transaction
				open.State = r
			}
		case kmsg.TransactionStateCompleteCommit, kmsg.TransactionStateCompleteAbort:
			if open.State == nil {
				continue
			}
			open.end = r
			if open.decision() == outcomeOf(r.State) {
				open.outcome = open.decision()
			}
			all = append(all, open)
			open = transaction{}
		default:
			open = transaction{}
		}
	}
	if open.State != nil {
		all = append(all, open)
	}
	return all
}
