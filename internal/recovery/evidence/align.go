package evidence

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/proof"
	"github.com/lso-exporter/lso-exporter/lag"
)

// The assumptions on clocks. No decision uses client timestamps: they can be anything.
const (
	// maxSkewMs limits the difference between two brokers' clocks.
	maxSkewMs = 30_000
	// maxDriftMs limits how much that difference changes within recentMs, with rounding.
	maxDriftMs = 2
)

// The recent markers must reach beyond the allowance for skew, where a pause of the producer
// tells its transactions apart. Their number bounds the cost.
const (
	recentMs   = 4 * maxSkewMs
	mostRecent = 64
)

// skew is the range of the leader's clock minus the coordinator's, in milliseconds.
type skew struct{ least, most int64 }

var anySkew = skew{-maxSkewMs, maxSkewMs}

// alignment is what a partition's recent markers prove about an epoch's transactions.
type alignment struct {
	// ended counts the leading transactions that were decided before the last marker.
	ended int
	// skew applies to the state records of coordinatorEpoch.
	skew             skew
	coordinatorEpoch int32
}

// older is the index that stands for any transaction before those in the history.
const older = -1

// align matches the recent markers with the transactions of their epoch. A marker does not
// name its transaction, and the allowance for skew can span hundreds of them. But the markers
// are in the order of their transactions, and each was written between its Prepare and its
// Complete record. align tries every assignment that one skew explains, and returns what
// holds in all of them.
//
// A marker can arrive later only if its leader is replaced meanwhile. It is then the first
// or last of its leader epoch, so only the markers between those two measure the skew.
func (o *observations) align(txns []transaction, h horizon) alignment {
	unaligned := alignment{skew: anySkew}
	// The keys are the transactions that the latest marker so far can belong to.
	candidates := map[int]skew{older: anySkew}
	for i, m := range o.Recent {
		next := make(map[int]skew)
		add := func(txn int, s skew) {
			if known, found := next[txn]; found && s.least <= s.most {
				s = skew{min(s.least, known.least), max(s.most, known.most)}
			}
			if s.least <= s.most {
				next[txn] = s
			}
		}
		first, timely := i == 0, i > 0 && i < len(o.Recent)-1
		for txn, s := range candidates {
			switch {
			case txn == older && o.hasOlderMarkers() && timely:
				add(older, skew{max(s.least, m.WrittenMs-h.markedMs-maxDriftMs), s.most})
			case txn == older && o.hasOlderMarkers():
				add(older, s)
			case txn != older && m.Type == logread.Abort && txns[txn].decision() == lag.OutcomeAborted:
				add(txn, s) // a repeated marker, after a late write
			}
			for j := txn + 1; j < len(txns); j++ {
				t := &txns[j]
				if !t.Added || t.decision() != markerOutcome(m) || t.ProducerEpoch != m.ProducerEpoch {
					continue
				}
				if t.UpdatedMs-maxSkewMs > m.WrittenMs {
					break
				}
				if first { // an earlier coordinator, with another clock, may have prepared it
					add(j, s)
					break
				}
				narrowed := skew{s.least, min(s.most, m.WrittenMs-t.UpdatedMs+maxDriftMs)}
				if timely && t.complete() {
					narrowed.least = max(s.least, m.WrittenMs-t.end.AppendedMs-maxDriftMs)
				}
				if t.CoordinatorEpoch == m.CoordinatorEpoch {
					add(j, narrowed)
				}
			}
		}
		candidates = next
	}
	if len(o.Recent) == 0 || len(candidates) == 0 {
		return unaligned
	}
	a := alignment{ended: slices.Min(slices.Collect(maps.Keys(candidates))) + 1, skew: skew{maxSkewMs, -maxSkewMs}, coordinatorEpoch: o.Recent[0].CoordinatorEpoch}
	for _, s := range candidates {
		a.skew = skew{min(a.skew.least, s.least), max(a.skew.most, s.most)}
	}
	return a
}

// hasOlderMarkers reports whether a marker of the epoch can belong to a transaction that
// precedes the epoch's known ones: a compacted one, or the one whose bump began the epoch.
func (o *observations) hasOlderMarkers() bool {
	return !history(o.History).covers(o.ProducerEpoch) || slices.ContainsFunc(o.History, func(r proof.State) bool {
		return r.ProducerEpoch == o.ProducerEpoch && r.Version2 && r.State != kmsg.TransactionStateOngoing
	})
}

// follows reports whether a state record is certainly newer than a marker of the partition's
// last leader epoch.
func (a alignment) follows(r *proof.State, m *proof.Marker) bool {
	s := anySkew
	if r.CoordinatorEpoch == a.coordinatorEpoch {
		s = a.skew
	}
	return r.UpdatedMs+s.least > m.WrittenMs
}
