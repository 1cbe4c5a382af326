package outcomes

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
)

// Limits of one read of running transactions. Most are healthy, so the read is paced. It ends early enough
// for a new hang to get its outcome before its page stops waiting.
const (
	runningBatchSize = 10
	runningTimeout   = 30 * time.Second
)

// running is a live transaction that blocks a partition, and whose records began before a leader election.
// They can belong to an earlier, committed transaction, which an abort, a restart or the timeout would lose.
//
// Records that follow the election cannot have lost a marker, so one read suffices for each leader epoch.
type running struct {
	// These fields never change, so the worker reads them without the lock.
	place       place
	blocker     evidence.Blocked
	leaderEpoch lag.LeaderEpoch

	queued bool
	// evidence is nil before the first read.
	evidence *lag.Evidence
	// retryAt is when a failed read is repeated, or zero. pause is the time that led to it.
	retryAt time.Time
	pause   time.Duration
}

// runningSet has the running transactions for whose marker a check waits.
type runningSet map[place]*running

// observe sets the evidence of a view's live blockers, and queues the reads that are due.
func (set *runningSet) observe(view *lag.View, unfinished []*check) {
	before := *set
	*set = make(runningSet)
	for _, c := range unfinished {
		if r := before[c.place]; r != nil && slices.Contains(c.open, r.blocker.Key().StartOffset) {
			(*set)[c.place] = r // a failed lookup must not discard its evidence
		}
	}
	for _, c := range unfinished {
		if p := partitionAt(view, c.place); p != nil && p.Blocker != nil && c.kind != ofFailover {
			set.examine(c, p, view.Ended)
		}
	}
}

// examine sets the evidence of a partition's blocker, if a check of that partition covers it.
func (set runningSet) examine(c *check, p *lag.PartitionView, now time.Time) {
	b := evidence.Blocked{Partition: c.place.TopicPartition, Blocker: p.Blocker}
	// The read of a hang can have found committed records before the live transaction began.
	if !b.Located() || b.Verdict.NeedsRepair() || b.Evidence != nil && b.Evidence.Committed {
		return
	}
	start, r := b.Key().StartOffset, set[c.place]
	if r != nil && (r.blocker.Key() != b.Key() || r.leaderEpoch != p.LeaderEpoch) {
		r = nil
	}
	if r == nil && b.MayRun() && slices.Contains(c.open, start) {
		r = newRunning(c.place, p)
		set[c.place] = r
	}
	switch after, _ := c.after.Get(); {
	case r != nil:
		r.queued = r.queued || !r.retryAt.IsZero() && !now.Before(r.retryAt)
		b.Evidence = new(r.evidenceOn(b.Blocker))
	case b.MayRun() && c.state == checkDue && start < int64(after.highWatermark):
		b.Evidence = new(lag.PendingEvidence())
	}
}

func newRunning(at place, p *lag.PartitionView) *running {
	alone := *p.Blocker
	alone.OpenTransactions = lag.KnownInt[lag.Count](1) // those behind it are read once they block the partition
	return &running{place: at, blocker: evidence.Blocked{Partition: at.TopicPartition, Blocker: &alone}, leaderEpoch: p.LeaderEpoch, queued: true}
}

// evidenceOn returns what the last read says about the blocker of a later view.
func (r *running) evidenceOn(b *lag.Blocker) lag.Evidence {
	switch {
	case r.evidence == nil:
		return lag.PendingEvidence()
	case !r.evidence.Incomplete && grown(r.blocker.Blocker, b):
		return outdated(*r.evidence)
	}
	return *r.evidence
}

// queued returns up to a batch of the transactions that must be read. One producer's share their history.
func (set runningSet) queued() []*running {
	batch := slices.DeleteFunc(slices.Collect(maps.Values(set)), func(r *running) bool { return !r.queued })
	slices.SortFunc(batch, func(a, b *running) int {
		return cmp.Or(strings.Compare(a.blocker.TransactionalID, b.blocker.TransactionalID),
			strings.Compare(a.place.Topic, b.place.Topic), cmp.Compare(a.place.Number, b.place.Number))
	})
	return batch[:min(len(batch), runningBatchSize)]
}

// recordRunning applies the findings on running transactions. One that covers the records of an earlier
// transaction gets a claim, like a hang, so that a restart does not forget it.
func (f *Finder) recordRunning(o Options, batch []*running, findings []evidence.Finding) {
	for i, r := range batch {
		found := findings[i]
		covers := evidence.CoversHang(found.Evidence)
		var packed []*kept
		if covers {
			packed = f.packAll(o, r.blocker.Partition, found.Proofs)
		}
		f.mu.Lock()
		r.apply(found, f.now)
		if covers {
			f.proofs.put(r.place, packed)
			f.claims.add(r.place, r.blocker.Key(), f.now)
		}
		f.mu.Unlock()
		if covers && o.Found != nil {
			o.Found(r.blocker.Key(), found.Evidence)
		}
	}
}

// apply records a read, and when to repeat it.
func (r *running) apply(found evidence.Finding, now time.Time) {
	r.evidence = new(found.Evidence) // a pointer into found would keep its uncompressed proofs
	r.queued, r.retryAt = false, time.Time{}
	switch {
	case found.Committed:
	case found.Reason == lag.OutcomeNotAuthorized:
		r.retryAt = now.Add(longestPause) // the ACL may be granted
	case found.Provisional && found.Reason != lag.OutcomeUnfinished: // a live transaction is always unfinished
		r.pause = nextPause(r.pause)
		r.retryAt = now.Add(r.pause)
	}
}
