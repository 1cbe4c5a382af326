package evidence

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// maxSkewMs is the assumed limit on the difference between two brokers' clocks.
// No decision uses client timestamps: they can be anything.
const maxSkewMs = 30_000

// marker is a transaction marker in a partition.
type marker struct {
	offset    int64
	epoch     int16
	outcome   lag.Outcome
	writtenMs int64 // by the leader's clock
}

// noMarker stands for a producer that has no marker in the partition.
var noMarker = marker{epoch: -1, writtenMs: math.MinInt64 / 2}

// Result is what is known about a producer's open records in one partition.
type Result struct {
	lag.Evidence
	// Epochs has the outcome of each epoch of the records.
	Epochs map[int16]lag.Outcome
	// Live reports that a transaction that may have written some of the records has
	// not completed. Ended reports proof that all have.
	Live, Ended bool
	// Shared reports that several transactions had the epoch of some records.
	Shared bool
}

// observations are the inputs of a decision.
type observations struct {
	partition logread.TopicPartition
	epochs    []int16              // of the open records, ascending
	previous  lag.Optional[marker] // the producer's last marker before them
	history   history
	source    string // the partition of __transaction_state
	// markerIn returns a marker in another partition that has t's marker epoch and
	// directly follows records of t's data epoch, or noMarker.
	markerIn func(tp logread.TopicPartition, t transaction) (marker, error)
	// note receives each supporting observation.
	note func(format string, a ...any)
}

// decide combines the evidence on each epoch of the open records.
func (o *observations) decide() Result {
	r := Result{Epochs: make(map[int16]lag.Outcome), Ended: true}
	all := o.history.transactions()
	for _, epoch := range o.epochs {
		outcome := o.decideEpoch(&r, all, epoch)
		r.Epochs[epoch] = outcome
		r.Committed = r.Committed || outcome == lag.OutcomeCommitted
		r.Aborted = r.Aborted || outcome == lag.OutcomeAborted
		r.Incomplete = r.Incomplete || outcome == lag.OutcomeUnknown
	}
	return r
}

// decideEpoch returns the outcome of an epoch's records. Neither records nor markers
// name their transaction, so all that can have written them must agree.
func (o *observations) decideEpoch(r *Result, all []transaction, epoch int16) lag.Outcome {
	txns := inEpoch(all, epoch)
	r.Shared = r.Shared || len(txns) > 1
	owners, hidden := o.possibleOwners(txns, epoch, o.history.horizonMs(all))
	live := slices.ContainsFunc(owners, func(t transaction) bool { return !t.complete && t.lists(o.partition) })
	r.Live = r.Live || live
	r.Ended = r.Ended && !live && len(txns) > 0 && txns[len(txns)-1].complete
	if m, found := o.previous.Get(); found {
		r.Suspect = r.Suspect || slices.ContainsFunc(owners, func(t transaction) bool {
			return t.outcome == lag.OutcomeCommitted && t.lists(o.partition) && t.updatedMs > m.writtenMs
		})
	}
	switch {
	case hidden == lag.OutcomeUnknown:
		o.note("Coordinator's log: the records of epoch %d in %s are compacted or beyond the read limit.", epoch, o.source)
		return lag.OutcomeUnknown
	case !slices.ContainsFunc(owners, func(t transaction) bool { return t.lists(o.partition) }):
		o.note("Coordinator's log: %s has no transaction of epoch %d that added this partition and lacks its marker.", o.source, epoch)
		return lag.OutcomeUnknown
	}
	o.cite(owners)
	o.corroborate(all, owners)
	outcome := owners[0].outcome
	if hidden != "" && hidden != outcome || slices.ContainsFunc(owners, func(t transaction) bool { return t.outcome != outcome }) {
		if !live {
			o.note("Several transactions share epoch %d (transaction version 1), and not all have the same outcome. Any of them can have written the open records.", epoch)
		}
		return lag.OutcomeUnknown
	}
	return outcome
}

func inEpoch(all []transaction, epoch int16) []transaction {
	return slices.DeleteFunc(slices.Clone(all), func(t transaction) bool { return t.dataEpoch != epoch })
}

// ownsEpoch reports whether an epoch had a single transaction, which ended it. That is
// the rule under version 2. It needs neither the previous marker nor a clock.
func (o *observations) ownsEpoch(txns []transaction, epoch int16) bool {
	return o.history.covers(epoch) && len(txns) == 1 && txns[0].epoch > epoch
}

// needsPrevious reports whether the previous marker can change the decision.
func (o *observations) needsPrevious() bool {
	all := o.history.transactions()
	return slices.ContainsFunc(o.epochs, func(epoch int16) bool {
		txns := inEpoch(all, epoch)
		return len(txns) > 0 && !o.ownsEpoch(txns, epoch)
	})
}

// possibleOwners returns the transactions of an epoch that can have written after the
// previous marker. hidden is the outcome of those that the history lacks, or empty if
// none of them can have.
func (o *observations) possibleOwners(txns []transaction, epoch int16, horizonMs int64) (owners []transaction, hidden lag.Outcome) {
	if o.ownsEpoch(txns, epoch) {
		return txns, ""
	}
	covered := o.history.covers(epoch)
	m, found := o.previous.Get()
	if !found {
		m = marker{epoch: epoch, writtenMs: math.MinInt64 / 2}
	} else if m.epoch < epoch {
		m = noMarker
	}
	// A transaction commits only after its writes. An aborted one can write late, but
	// not after the producer's next COMMIT marker.
	before := m.writtenMs - maxSkewMs
	switch {
	case covered:
	case horizonMs > before:
		hidden = lag.OutcomeUnknown
	case m.outcome != lag.OutcomeCommitted:
		hidden = lag.OutcomeAborted
	}
	if covered && m.outcome == lag.OutcomeCommitted {
		txns = txns[o.earliestEndedBy(m, txns)+1:]
	}
	lost := false
	for _, t := range txns {
		switch {
		case t.complete && t.updatedMs <= before && (t.outcome == lag.OutcomeCommitted || m.outcome == lag.OutcomeCommitted):
		case t.lists(o.partition):
			owners = append(owners, t)
			lost = lost || found && t.updatedMs > m.writtenMs+maxSkewMs
		case !lost: // the hang can come from a write without AddPartitionsToTxn
			owners = append(owners, t)
		}
	}
	return owners, hidden
}

// earliestEndedBy returns the index of the first of an epoch's transactions that a
// COMMIT marker of that epoch can belong to. It returns -1 if the marker can be older
// than all of them, like the one whose epoch bump began the epoch.
func (o *observations) earliestEndedBy(m marker, txns []transaction) int {
	if slices.ContainsFunc(o.history, func(r stateRecord) bool {
		return r.epoch == m.epoch && r.version2 && outcomeOf(r.state) == lag.OutcomeCommitted
	}) {
		return -1
	}
	return slices.IndexFunc(txns, func(t transaction) bool {
		return t.outcome == lag.OutcomeCommitted && t.epoch == m.epoch && t.lists(o.partition) && t.updatedMs <= m.writtenMs
	})
}

// cite notes the latest transaction of each outcome.
func (o *observations) cite(txns []transaction) {
	for i, t := range txns {
		if slices.ContainsFunc(txns[i+1:], func(later transaction) bool { return later.outcome == t.outcome }) {
			continue
		}
		end := "and the matching Complete record"
		if !t.complete {
			end = "but no Complete record yet"
		} else if t.outcome == lag.OutcomeUnknown {
			end = "but a Complete record that contradicts it"
		}
		o.note("Coordinator's log: %s has %s at offset %d for records of epoch %d (%s), %s.",
			o.source, t.state, t.offset, t.dataEpoch, instant(t.updatedMs), end)
	}
}

// corroborate compares the last transaction that added the partition with its marker
// in another partition. A contradiction makes its outcome unknown.
func (o *observations) corroborate(all, owners []transaction) {
	var t *transaction
	for i := range owners {
		if owners[i].lists(o.partition) {
			t = &owners[i]
		}
	}
	if outcomeOf(t.state) == lag.OutcomeUnknown {
		return
	}
	others := slices.DeleteFunc(slices.Clone(t.partitions), func(tp logread.TopicPartition) bool { return tp == o.partition })
	var failure error
	for _, tp := range others {
		if !o.identifies(all, *t, tp) {
			continue
		}
		switch m, err := o.markerIn(tp, *t); {
		case err != nil:
			failure = err
		case m == noMarker:
		case m.outcome != outcomeOf(t.state):
			t.outcome = lag.OutcomeUnknown
			o.note("Other partitions: %s has the transaction's %s marker at offset %d, which contradicts the coordinator's log.", tp, markerType(m.outcome), m.offset)
			return
		default:
			if !t.complete && t.epoch > t.dataEpoch {
				t.outcome = m.outcome // the marker shows that the Prepare record took effect
			}
			o.note("Other partitions: %s has the transaction's %s marker at offset %d.", tp, markerType(m.outcome), m.offset)
			return
		}
	}
	switch {
	case len(others) == 0:
		o.note("Other partitions: the transaction wrote to no other partition.")
	case failure != nil:
		o.note("Other partitions: not all of %s could be read: %v.", partitionList(others), failure)
	default:
		o.note("Other partitions: no marker in %s provably belongs to the transaction.", partitionList(others))
	}
}

// identifies reports whether t is the only transaction that can have written a marker
// with its epoch to a partition. Older transactions matter unless t bumped the epoch.
func (o *observations) identifies(all []transaction, t transaction, tp logread.TopicPartition) bool {
	return (t.epoch > t.dataEpoch || o.history.covers(t.dataEpoch)) && !slices.ContainsFunc(all, func(other transaction) bool {
		return other.offset != t.offset && other.epoch == t.epoch && other.lists(tp)
	})
}

// markerType returns the marker of a known outcome.
func markerType(outcome lag.Outcome) logread.Marker {
	if outcome == lag.OutcomeCommitted {
		return logread.Commit
	}
	return logread.Abort
}

// instant prints a time in milliseconds.
type instant int64

func (ms instant) String() string { return time.UnixMilli(int64(ms)).UTC().Format(time.RFC3339) }

// partitionList prints the first few partitions.
type partitionList []logread.TopicPartition

func (list partitionList) String() string {
	const most = 5
	text := list[0].String()
	for _, tp := range list[1:min(len(list), most)] {
		text += ", " + tp.String()
	}
	if len(list) > most {
		text += fmt.Sprintf(" and %d more", len(list)-most)
	}
	return text
}
