package evidence

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// stateRecord is one of the producer's records in __transaction_state.
type stateRecord struct {
	offset     int64
	epoch      int16
	state      kmsg.TransactionState
	updatedMs  int64 // by the coordinator's clock
	partitions []logread.TopicPartition
	version2   bool // it was written under transaction version 2
	rotated    bool // it replaces the producer ID, so its epoch is that of the new one
}

// history is the producer's most recent state records, oldest first and without
// gaps. Compaction and the read limit only remove older records.
type history []stateRecord

// transaction is one transaction reconstructed from a history.
type transaction struct {
	stateRecord             // its last Ongoing or Prepare record, whose epoch its markers carry
	dataEpoch   int16       // the epoch of its records, or -1 if its start is compacted
	complete    bool        // the log has its Complete record
	outcome     lag.Outcome // unknown unless it is complete
}

func (r stateRecord) lists(tp logread.TopicPartition) bool { return slices.Contains(r.partitions, tp) }

// precedes reports whether the record is older than every transaction of an epoch.
func (r stateRecord) precedes(epoch int16) bool {
	begins := r.state == kmsg.TransactionStateEmpty || r.version2 && r.state != kmsg.TransactionStateOngoing
	return !r.rotated && (r.epoch < epoch || r.epoch == epoch && begins)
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

// horizonMs returns a time by which every transaction was decided whose start the
// history lacks. all are its transactions.
func (h history) horizonMs(all []transaction) int64 {
	if len(h) == 0 {
		return math.MaxInt64
	}
	if len(all) > 0 && all[0].dataEpoch < 0 {
		if !all[0].complete {
			return math.MaxInt64
		}
		return all[0].updatedMs
	}
	return h[0].updatedMs
}

// transactions replays the history as the coordinator's state machine applied it.
//
// A record whose append timed out stays in the log, although the coordinator carries
// on from its earlier state. So a Prepare record decides nothing by itself: the decision
// is the last one before the Complete record. An Ongoing record that Empty follows never
// took effect.
func (h history) transactions() []transaction {
	all := make([]transaction, 0, len(h)/3+1)
	var open *transaction
	for i, r := range h {
		switch r.state {
		case kmsg.TransactionStateOngoing:
			open = &transaction{stateRecord: r, dataEpoch: r.epoch, outcome: lag.OutcomeUnknown}
		case kmsg.TransactionStatePrepareCommit, kmsg.TransactionStatePrepareAbort:
			if i == 0 {
				open = &transaction{dataEpoch: -1, outcome: lag.OutcomeUnknown}
			}
			if open != nil { // otherwise it aborts an empty transaction
				open.stateRecord = r
			}
		case kmsg.TransactionStateCompleteCommit, kmsg.TransactionStateCompleteAbort:
			if open == nil {
				continue
			}
			if open.complete = true; outcomeOf(open.state) == outcomeOf(r.state) {
				open.outcome = outcomeOf(r.state)
			}
			all, open = append(all, *open), nil
		default:
			open = nil
		}
	}
	if open != nil {
		all = append(all, *open)
	}
	return all
}
