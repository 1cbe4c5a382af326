package evidence

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
)

// stateRecord is one of the producer's records in __transaction_state.
type stateRecord struct {
	offset    int64
	epoch     int16
	state     kmsg.TransactionState
	updatedMs int64 // by the coordinator's clock
	includes  bool  // it lists the partition under investigation
	version2  bool  // it was written under transaction version 2
}

// history is the producer's most recent state records, oldest first and without
// gaps. Compaction and the read limit only remove older records.
type history []stateRecord

// transaction is one transaction reconstructed from a history.
type transaction struct {
	stateRecord             // its decision, or its latest record if it is undecided
	dataEpoch   int16       // the epoch of its records
	outcome     lag.Outcome // unknown while it is undecided
}

// precedes reports whether the record is older than every transaction of an
// epoch.
func (r stateRecord) precedes(epoch int16) bool {
	return r.epoch < epoch || r.epoch == epoch && r.state == kmsg.TransactionStateEmpty
}

func (r stateRecord) complete() bool {
	return r.state == kmsg.TransactionStateCompleteCommit || r.state == kmsg.TransactionStateCompleteAbort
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
func (h history) covers(epoch int16) bool { return len(h) > 0 && h[0].precedes(epoch) }

// transactions returns the transactions that wrote with an epoch, oldest first.
// A Prepare record whose append timed out stays in the log without taking effect.
// The decision is therefore the last Prepare before the Complete record.
func (h history) transactions(epoch int16) []transaction {
	var all []transaction
	var open *transaction
	for _, r := range h {
		switch {
		case r.state == kmsg.TransactionStateOngoing:
			open = &transaction{stateRecord: r, dataEpoch: r.epoch, outcome: lag.OutcomeUnknown}
		case open == nil:
		case r.complete():
			if outcomeOf(open.state) == outcomeOf(r.state) {
				open.outcome = outcomeOf(r.state)
			}
			all, open = append(all, *open), nil
		case r.state == kmsg.TransactionStateEmpty:
			open = nil
		default:
			open.stateRecord = r
		}
	}
	if open != nil {
		all = append(all, *open)
	}
	return slices.DeleteFunc(all, func(t transaction) bool { return t.dataEpoch != epoch })
}
