package evidence

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// maxClockSkew is the assumed limit on the difference between two brokers'
// clocks. Client timestamps are never used: they can be anything.
const maxClockSkew = 30 * time.Second

// marker is the producer's last marker before the open records.
type marker struct {
	epoch     int16
	outcome   lag.Outcome
	writtenMs int64 // by the leader's clock
	// bumped is set for a COMMIT with a higher epoch than the records it
	// committed. Only transaction version 2 writes those.
	bumped bool
}

// noMarker stands for a producer that never had a marker in the partition.
var noMarker = marker{epoch: -1, writtenMs: math.MinInt64}

// observations are the inputs of a decision.
type observations struct {
	epochs  []int16 // of the open records, ascending
	marker  lag.Optional[marker]
	history history
	source  string // the partition of __transaction_state
}

// version2 reports whether the partition shows that an epoch belongs to a
// transaction version 2 producer.
func (o *observations) version2(epoch int16) bool {
	m, _ := o.marker.Get()
	return m.bumped && m.epoch == epoch
}

// decide combines the evidence on each epoch of the open records.
func (o *observations) decide() lag.Evidence {
	var all lag.Evidence
	for _, epoch := range o.epochs {
		e := o.decideEpoch(epoch)
		all.Committed = all.Committed || e.Committed
		all.Aborted = all.Aborted || e.Aborted
		all.Incomplete = all.Incomplete || e.Incomplete
		all.Facts = append(all.Facts, e.Facts...)
	}
	return all
}

func (o *observations) decideEpoch(epoch int16) lag.Evidence {
	txns := o.history.transactions(epoch)
	if len(txns) == 1 && o.ownsEpoch(txns[0]) {
		return o.cite(txns)
	}
	m, found := o.marker.Get()
	if !found {
		return unknown("Several transactions can share epoch %d, and the producer's previous marker was not found.", epoch)
	}
	covered := o.history.covers(epoch)
	if m.epoch == epoch {
		if i := lastDecidedBefore(txns, m.writtenMs-maxClockSkew.Milliseconds()); i >= 0 {
			txns, covered = txns[i:], true
		}
	}
	switch {
	case !covered:
		return unknown("The records of epoch %d in %s are compacted or beyond the read limit.", epoch, o.source)
	case len(including(txns)) == 0:
		return unknown("No transaction of epoch %d added this partition, according to %s.", epoch, o.source)
	case m.epoch < epoch: // none of them got its marker
		return o.decideShared(noMarker, txns)
	}
	return o.decideShared(m, txns)
}

// ownsEpoch reports whether t was the only transaction of its epoch. An epoch bump
// is not proof by itself: a producer can move to version 2 within an epoch.
func (o *observations) ownsEpoch(t transaction) bool {
	return t.epoch != t.dataEpoch && t.includes && o.history.covers(t.dataEpoch)
}

// decideShared handles transaction version 1, where transactions share an epoch.
// Neither records nor markers identify their transaction, so every transaction
// that could own the open records must have the same outcome.
func (o *observations) decideShared(m marker, txns []transaction) lag.Evidence {
	unmarked := including(txns[lastDecidedBefore(txns, m.writtenMs)+1:])
	if len(unmarked) == 0 && m.outcome == lag.OutcomeCommitted {
		return unknown("The open records follow the COMMIT marker of the last transaction that added this partition.")
	}
	owners := o.cite(possibleOwners(m, txns))
	if owners.Outcome() != lag.OutcomeUnknown {
		return owners
	}
	// No allowance for clock skew here: a false merge only causes a refusal or a warning.
	if e := o.cite(unmarked); e.Merged() || e.Committed && e.Incomplete {
		return e
	}
	if owners.Incomplete && !owners.Committed && !owners.Aborted {
		return owners // the transaction is still open
	}
	return unknown("Transactions with different outcomes share epoch %d (transaction version 1). The open records can belong to any of them, or to several.", txns[0].dataEpoch)
}

// possibleOwners returns the transactions that can have written after a marker.
func possibleOwners(m marker, txns []transaction) []transaction {
	// The earliest transaction that the marker can have ended.
	first := slices.IndexFunc(txns, func(t transaction) bool {
		return t.includes && t.outcome == m.outcome && t.updatedMs <= m.writtenMs
	})
	if first < 0 || m.outcome == lag.OutcomeCommitted { // only an aborted one can write late
		first++
	}
	txns = txns[first:]
	// Until a transaction has certainly lost its marker, the hang can also come
	// from one that wrote without adding the partition.
	lost := slices.IndexFunc(txns, func(t transaction) bool {
		return t.includes && t.updatedMs > m.writtenMs+maxClockSkew.Milliseconds()
	})
	if lost < 0 {
		return txns
	}
	return slices.Concat(txns[:lost], including(txns[lost:]))
}

// lastDecidedBefore returns the index of the last transaction in the partition
// that was decided at or before a time, or -1.
func lastDecidedBefore(txns []transaction, ms int64) int {
	for i, t := range slices.Backward(txns) {
		if t.includes && t.outcome != lag.OutcomeUnknown && t.updatedMs <= ms {
			return i
		}
	}
	return -1
}

// including returns the transactions that added the partition.
func including(txns []transaction) []transaction {
	return slices.DeleteFunc(slices.Clone(txns), func(t transaction) bool { return !t.includes })
}

// cite returns the outcomes of txns, with the latest record of each outcome.
func (o *observations) cite(txns []transaction) lag.Evidence {
	var facts []string
	seen := make(map[lag.Outcome]bool)
	for _, t := range slices.Backward(txns) {
		if !seen[t.outcome] {
			facts = append(facts, fmt.Sprintf("%s has %s at offset %d for records of epoch %d (%s).",
				o.source, t.state, t.offset, t.dataEpoch, time.UnixMilli(t.updatedMs).UTC().Format(time.RFC3339)))
		}
		seen[t.outcome] = true
	}
	slices.Reverse(facts)
	return lag.Evidence{Committed: seen[lag.OutcomeCommitted], Aborted: seen[lag.OutcomeAborted], Incomplete: seen[lag.OutcomeUnknown], Facts: facts}
}

func unknown(format string, a ...any) lag.Evidence {
	return lag.Evidence{Incomplete: true, Facts: []string{fmt.Sprintf(format, a...)}}
}
