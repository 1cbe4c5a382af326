package outcomes

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// Limits of one read of running transactions. Most are healthy, so the read is paced. It ends early enough
// for a new hang to get its outcome before its page stops waiting.
const (
	runningBatchSize = 10
	runningTimeout   = 30 * time.Second
)

// running is a partition whose blocker does not hang, but whose live transactions can cover the records of an
// earlier, committed one. An abort, a restart or the timeout would lose those. One read examines the transactions
// that began before a leader election, and the blocker's partitions that the view lacks.
//
// Records that follow the election cannot have lost a marker, so one read suffices for each leader epoch.
type running struct {
	// These fields never change, so the worker reads them without the lock.
	place       place
	blocker     evidence.Blocked
	leaderEpoch lag.LeaderEpoch
	// spanning has the start offsets of the transactions that the read covers.
	spanning []int64

	queued bool
	// evidence is nil before the first read. behind outlasts a change of the blocker until then.
	evidence *lag.Evidence
	behind   []lag.Hang
	behindAt time.Time
	// retryAt is when a failed read is repeated, or zero. pause is the time that led to it.
	retryAt time.Time
	pause   time.Duration
}

// runningSet has the partitions that need such a read.
type runningSet map[place]*running

// awaited is what the checks know of a partition's open transactions.
type awaited struct {
	// spanning has the start offsets of those that began before an election.
	spanning []int64
	// unreadBefore is the offset before which a check has yet to look for others.
	unreadBefore int64
}

func awaitedBy(unfinished []*check) map[place]awaited {
	all := make(map[place]awaited)
	for _, c := range unfinished {
		a := all[c.place]
		a.spanning = append(a.spanning, c.open...)
		if c.state == checkDue && c.kind != ofFailover {
			a.unreadBefore = max(a.unreadBefore, int64(c.after.highWatermark))
		}
		all[c.place] = a
	}
	return all
}

// observe sets the evidence of a view's live blockers, and queues the reads that are due.
func (set *runningSet) observe(view *lag.View, unfinished []*check) {
	before, checked := *set, awaitedBy(unfinished)
	*set = make(runningSet)
	for at, r := range before {
		spanning := checked[at].spanning
		r.behind = slices.DeleteFunc(r.behind, func(h lag.Hang) bool { return !slices.Contains(spanning, int64(startOf(h))) })
		if p := partitionAt(view, at); len(spanning) > 0 || p != nil && p.Blocker != nil && r.follows(p) {
			(*set)[at] = r // a failed lookup must not discard its evidence
		}
	}
	var blockers []evidence.Blocked
	followed := make(map[int64]bool) // one read covers the unwatched partitions of a producer
	eachPartition(view, func(at place, p *lag.PartitionView) {
		b := evidence.Blocked{Partition: at.TopicPartition, Blocker: p.Blocker}
		if p.Blocker == nil || !b.Located() {
			return
		}
		if producer := b.Key().ProducerID; b.MayRun() && outlastsUsual(p) && !followed[producer] {
			b.Unwatched, followed[producer] = evidence.Unwatched(view, p.Blocker), true
		}
		if !b.Verdict.NeedsRepair() {
			set.examine(newRunning(at, b, p.LeaderEpoch, checked[at].spanning), p, checked[at].unreadBefore, view.Ended)
		}
		blockers = append(blockers, b)
	})
	set.connect(blockers)
}

// outlastsUsual keeps an application whose transactions are always long from costing a read for each.
func outlastsUsual(p *lag.PartitionView) bool { return p.StalledFor > p.UsualTransaction.OrZero() }

// newRunning returns the read that a blocker needs.
func newRunning(at place, b evidence.Blocked, leaderEpoch lag.LeaderEpoch, spanning []int64) *running {
	own := b.Key().StartOffset
	// The read of a hang can have found committed records before the live transaction began.
	proven := b.Evidence != nil && b.Evidence.Committed
	behind := slices.DeleteFunc(slices.Clone(spanning), func(start int64) bool { return start == own })
	r := &running{place: at, blocker: b, leaderEpoch: leaderEpoch, spanning: behind, queued: true}
	r.blocker.Blocker = new(*b.Blocker)
	r.blocker.OpenTransactions = lag.KnownInt(lag.Count(1 + len(behind))) // later ones cannot have lost a marker
	if b.MayRun() && !proven && slices.Contains(spanning, own) {
		r.spanning = append(r.spanning, own)
	} else {
		r.blocker.Examined = []int64{own}
	}
	return r
}

// follows reports whether the read is about a partition's current blocker and leader.
func (r *running) follows(p *lag.PartitionView) bool {
	return r.blocker.Key() == evidence.Blocked{Partition: r.place.TopicPartition, Blocker: p.Blocker}.Key() && r.leaderEpoch == p.LeaderEpoch
}

// includes reports whether the read covers everything that another would.
func (r *running) includes(other *running) bool {
	return slicesx.ContainsAll(r.spanning, other.spanning) && slicesx.ContainsAll(r.blocker.Unwatched, other.blocker.Unwatched)
}

// examine sets the evidence of a partition's blocker, and starts the needed read unless an earlier one covers it.
func (set runningSet) examine(needed *running, p *lag.PartitionView, unreadBefore int64, now time.Time) {
	r := set[needed.place]
	switch {
	case r != nil && r.follows(p) && r.includes(needed):
		r.queued = r.queued || !r.retryAt.IsZero() && !now.Before(r.retryAt)
	case len(needed.spanning)+len(needed.blocker.Unwatched) > 0:
		if r != nil {
			needed.behind, needed.behindAt = r.behind, r.behindAt
		}
		r, set[needed.place] = needed, needed
	default:
		proven := p.Blocker.Evidence != nil && p.Blocker.Evidence.Committed
		if needed.blocker.MayRun() && !proven && needed.blocker.Key().StartOffset < unreadBefore {
			p.Blocker.Evidence = new(lag.PendingEvidence())
		}
		return
	}
	p.Blocker.Evidence = new(r.evidenceOn(p.Blocker, now))
}

// evidenceOn returns what the last read says about the blocker of a later view.
func (r *running) evidenceOn(b *lag.Blocker, now time.Time) (e lag.Evidence) {
	readsBlocker := len(r.blocker.Examined) == 0
	switch {
	case b.Evidence != nil && (b.Evidence.Committed || !readsBlocker): // it has hung before
		e = *b.Evidence
	case r.evidence == nil:
		e = lag.PendingEvidence()
	case readsBlocker && !r.evidence.Incomplete && grown(r.blocker.Blocker, b):
		e = outdated(*r.evidence)
	default:
		e = *r.evidence
	}
	if r.evidence != nil {
		e.Elsewhere = r.evidence.Elsewhere
	}
	e.Behind = slices.DeleteFunc(aged(r.behind, now.Sub(r.behindAt)), func(h lag.Hang) bool { return int64(startOf(h)) == r.blocker.Key().StartOffset })
	return e
}

// aged returns copies of some transactions, as they are some time after their read.
func aged(behind []lag.Hang, since time.Duration) (list []lag.Hang) {
	for _, h := range behind {
		h.Blocker = new(*h.Blocker)
		h.Blocker.Age += since
		list = append(list, h)
	}
	return list
}

// connect tells each blocker which committed records its transaction covers in other partitions.
func (set runningSet) connect(blockers []evidence.Blocked) {
	var covered evidence.Covers
	for _, b := range blockers {
		if b.Evidence != nil {
			covered.Add(b, *b.Evidence)
		}
	}
	for at, r := range set { // a partition has no blocker just after its LSO has moved
		covered.AddBehind(at.TopicPartition, r.behind)
	}
	slices.SortFunc(covered, func(a, b lag.Covered) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	for _, b := range blockers {
		e := *cmp.Or(b.Evidence, &lag.Evidence{})
		if covered.AddTo(b, &e) {
			b.Evidence = &e
		}
	}
}

// queued returns up to a batch of the transactions that must be read. One producer's share their history.
func (set runningSet) queued() []*running {
	batch := slices.DeleteFunc(slices.Collect(maps.Values(set)), func(r *running) bool { return !r.queued })
	slices.SortFunc(batch, func(a, b *running) int {
		return cmp.Or(strings.Compare(a.blocker.TransactionalID, b.blocker.TransactionalID), a.place.Compare(b.place.TopicPartition))
	})
	return batch[:min(len(batch), runningBatchSize)]
}

// recordRunning applies the findings on running transactions. One that covers the records of an earlier
// transaction gets a claim, like a hang, so that a restart does not forget it.
func (f *Finder) recordRunning(o Options, batch []*running, findings []evidence.Finding) {
	for i, r := range batch {
		found := findings[i]
		lost := make(map[proof.Key]lag.Evidence)
		if evidence.CoversHang(found.Evidence) {
			lost[r.blocker.Key()] = found.Evidence
		}
		for _, h := range found.Behind {
			if h.Blocker.Verdict.NeedsRepair() || evidence.CoversHang(h.Evidence) {
				lost[evidence.Blocked{Partition: r.blocker.Partition, Blocker: h.Blocker}.Key()] = h.Evidence
			}
		}
		packed := f.packAll(o, r.blocker.Partition, slices.DeleteFunc(found.Proofs, func(p *proof.Proof) bool {
			_, needed := lost[p.Key]
			return !needed
		}))
		f.mu.Lock()
		r.apply(found, f.now)
		if len(lost) > 0 {
			f.proofs.put(r.place, packed)
		}
		for key := range lost {
			f.claims.add(r.place, key, f.now)
		}
		f.mu.Unlock()
		for key, e := range lost {
			if o.Found != nil {
				o.Found(key, e)
			}
		}
	}
}

// apply records a read, and when to repeat it.
func (r *running) apply(found evidence.Finding, now time.Time) {
	r.evidence = new(found.Evidence) // a pointer into found would keep its uncompressed proofs
	r.queued, r.retryAt = false, time.Time{}
	if failed := found.OthersUnread || found.Reason == lag.OutcomeReadFailed; !failed || len(found.Behind) > 0 {
		r.behind, r.behindAt = slices.Clone(found.Behind), now
	}
	switch {
	case found.Committed && !found.OthersUnread:
	case found.Reason == lag.OutcomeNotAuthorized:
		r.retryAt = now.Add(longestPause) // the ACL may be granted
	case found.OthersUnread, found.Provisional && found.Reason != lag.OutcomeUnfinished: // a live transaction is always unfinished
		r.pause = nextPause(r.pause)
		r.retryAt = now.Add(r.pause)
	}
}
