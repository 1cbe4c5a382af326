package evidence

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// The assumptions on clocks. No decision uses client timestamps: they can be anything.
const (
	// maxSkewMs limits the difference between two brokers' clocks.
	maxSkewMs = 30_000
	// msPerDriftMs is the time in which that difference changes by at most 1 ms. NTP slews
	// each clock by up to 0.05%.
	msPerDriftMs = 1000
	// roundingMs covers the rounding of the timestamps and of the drift.
	roundingMs = 2
)

// retriedMs is the time for a transaction's markers from which the coordinator may have sent
// one twice. It does so after request.timeout.ms, whose default is three times as long.
const retriedMs = 10_000

// The recent markers must reach beyond the allowance for skew, where a pause of the producer
// tells its transactions apart. Their number bounds the cost.
const (
	recentMs   = 4 * maxSkewMs
	mostRecent = 64
)

// skew is the range of the leader's clock minus the coordinator's, in milliseconds.
type skew struct{ least, most int64 }

var anySkew = skew{-maxSkewMs, maxSkewMs}

// empty reports whether the bounds contradict each other.
func (s skew) empty() bool { return s.least > s.most }

// after returns the range once the clocks have drifted for some time.
func (s skew) after(ms int64) skew {
	drift := (max(0, ms) + msPerDriftMs - 1) / msPerDriftMs
	return skew{max(s.least-drift, -maxSkewMs), min(s.most+drift, maxSkewMs)}
}

// alignment is what a partition's recent markers prove about an epoch's transactions.
type alignment struct {
	// ended counts the leading transactions that were decided before the previous marker.
	ended int
	// leastSkew applies at that marker, to the state records of coordinatorEpoch.
	leastSkew        int64
	coordinatorEpoch int32
}

var unaligned = alignment{leastSkew: -maxSkewMs}

// older is the index that stands for any transaction before those in the history.
const older = -1

// matches has the transactions that a marker can belong to, with the skews that explain it.
type matches map[int]skew

func (c matches) add(txn int, s skew) {
	if s.empty() {
		return
	}
	if known, found := c[txn]; found {
		s = skew{min(s.least, known.least), max(s.most, known.most)}
	}
	c[txn] = s
}

// fits reports whether a COMMIT marker can be the transaction's, whatever its time.
func (t *transaction) fits(m proof.Marker) bool {
	epochsFit := t.ProducerEpoch == m.ProducerEpoch && t.CoordinatorEpoch <= m.CoordinatorEpoch
	return t.Added && t.decision() == lag.OutcomeCommitted && epochsFit
}

// retried reports whether the transaction's marker may have been sent twice. Under version 1
// the leader accepts both, and the second can follow records of the next transaction.
func (t *transaction) retried() bool {
	return t.complete() && t.end.AppendedMs-t.end.UpdatedMs >= retriedMs
}

// completedWithoutRetryIn reports whether the transaction completed in a coordinator epoch, with no
// time for a retry. Only then does its Complete record bound the time of a marker of that epoch.
func (t *transaction) completedWithoutRetryIn(coordinatorEpoch int32) bool {
	return t.complete() && !t.retried() && t.end.CoordinatorEpoch == coordinatorEpoch
}

// align matches the recent COMMIT markers with the transactions of their epoch. A marker does
// not name its transaction, and the allowance for skew can span hundreds of them. But the
// markers are in the order of their transactions, and each was written between its Prepare and
// its Complete record. align tries every assignment that a slowly drifting skew explains, and
// returns what holds in all of them.
//
// A marker arrives later if it was retried, or if its leader is replaced meanwhile. In that case
// it is the first or last of its leader epoch, so only the markers between them count as timely.
// An ABORT marker is not matched, because an operator can have written it at any time.
func (o *observations) align(txns []transaction, h horizon) alignment {
	commits := slices.DeleteFunc(slices.Clone(o.Recent), func(m proof.Marker) bool { return m.Type != logread.Commit })
	if len(commits) == 0 {
		return unaligned
	}
	before := commits[0]
	candidates := make(matches)
	if o.hasOlderMarkers() {
		candidates[older] = anySkew
	}
	// The next marker can skip transactions, so the earliest match stands for all of the first.
	if first := slices.IndexFunc(txns, func(t transaction) bool { return t.fits(before) }); first >= 0 {
		candidates[first] = anySkew
	}
	for i := 1; i < len(commits); i++ {
		m, next := commits[i], make(matches)
		elapsed, timely := m.WrittenMs-before.WrittenMs, i < len(commits)-1
		for txn, s := range candidates {
			next.addAfter(txns, txn, m, s.after(elapsed), timely)
			if txn == older && timely { // this marker may be a retry, but then the one before it is not
				s.least = max(s.least, before.WrittenMs-h.markedMs-roundingMs)
			}
			mayHaveAnotherMarker := txn == older || txns[txn].retried()
			if mayHaveAnotherMarker && !s.empty() {
				next.add(txn, s.after(elapsed))
			}
		}
		candidates, before = next, m
	}
	if len(candidates) == 0 {
		return unaligned
	}
	// A step can have corrected a clock since it was measured, so a skew of zero stays possible.
	a := alignment{ended: len(txns), leastSkew: 0, coordinatorEpoch: before.CoordinatorEpoch}
	for txn, s := range candidates {
		a.ended = min(a.ended, txn+1)
		a.leastSkew = min(a.leastSkew, s.after(o.Previous.WrittenMs-before.WrittenMs).least)
	}
	for a.ended > 0 && txns[a.ended-1].UpdatedMs > o.Previous.WrittenMs+roundingMs {
		a.ended-- // without skew, it was decided after the marker
	}
	return a
}

// addAfter adds the transactions after a given one that can have written a COMMIT marker.
func (c matches) addAfter(txns []transaction, txn int, m proof.Marker, s skew, timely bool) {
	for j := txn + 1; j < len(txns); j++ {
		t := &txns[j]
		if !t.fits(m) {
			continue
		}
		if t.CoordinatorEpoch < m.CoordinatorEpoch { // it was prepared by another clock
			if txn == older || t.retried() { // otherwise it has the coordinator's first marker
				c.add(j, s)
			}
			continue
		}
		narrowed := skew{s.least, min(s.most, m.WrittenMs-t.UpdatedMs+roundingMs)}
		if narrowed.most < s.least {
			return // it and all later ones were prepared after the marker
		}
		if timely && t.completedWithoutRetryIn(m.CoordinatorEpoch) {
			narrowed.least = max(s.least, m.WrittenMs-t.end.AppendedMs-roundingMs)
		}
		c.add(j, narrowed)
	}
}

// hasOlderMarkers reports whether a marker of the epoch can belong to a transaction that
// precedes the epoch's known ones: a compacted one, or the one whose bump began the epoch.
func (o *observations) hasOlderMarkers() bool {
	return !history(o.History).covers(o.ProducerEpoch) || slices.ContainsFunc(o.History, func(r proof.State) bool {
		return r.ProducerEpoch == o.ProducerEpoch && hasBumpedEpoch(r)
	})
}

// follows reports whether a state record is certainly newer than a marker of the partition's
// last leader epoch.
func (a alignment) follows(r *proof.State, m *proof.Marker) bool {
	if r.CoordinatorEpoch != a.coordinatorEpoch {
		a = unaligned
	}
	return r.UpdatedMs+a.leastSkew > m.WrittenMs
}
