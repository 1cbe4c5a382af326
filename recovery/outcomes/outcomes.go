// Package outcomes determines the outcome of each hanging transaction that a sweep confirms,
// and keeps the proof. Once the transaction has a marker, it compares the two, and follows
// committed records that were aborted until they are delivered.
//
// A running producer ends a hang before a sweep can confirm it. A partition that returns from an
// outage is therefore checked for hangs that have already ended. The producer's next transaction
// can also cover a hang, so open transactions that span a leader election are checked too, and so are the
// aborted ones that no sweep has seen.
//
// The reads run beside the sweeps, on connections of their own. No log is read without a hang, an
// outage or a transaction that spans an election.
package outcomes

import (
	"context"
	"iter"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// Options configure a Finder.
type Options struct {
	// Connect returns a client and a function that closes it. Nil turns the reads off.
	Connect func() (logread.Client, func(), error)
	// Directory receives the proofs, unless it is empty.
	Directory proof.Directory
	// Warn receives a problem with keeping proof, once while it lasts.
	Warn func(message string)
	// Found, if set, receives each new result.
	Found func(proof.Key, lag.Evidence)
	// Ended, if set, receives each new result of a hang that has got its marker.
	Ended func(lag.EndedHang)
}

// A Finder remembers the hangs of one cluster. The zero value reads nothing until Start is
// called. It is safe for concurrent use.
type Finder struct {
	mu      sync.Mutex
	options Options
	hangs   map[place]*hang
	running runningSet
	now     time.Time // of the last view
	proofs  store
	shelf   shelf
	claims  claims
	outages outages

	ctx     context.Context
	stop    context.CancelFunc
	working bool
	worker  sync.WaitGroup // also has the upkeep of the directory
	warned  atomic.Value   // the last warning
}

// hang is the hanging transaction that holds a partition.
type hang struct {
	place         place
	blocker       evidence.Blocked // as last confirmed
	highWatermark lag.Offset       // at that time
	seen          time.Time
	queued        bool

	// starts are the start offsets of the partition's open transactions, as last described. lasting
	// are those that the description before had too, and examined those that need no further read.
	starts, lasting []lag.Offset
	examined        []int64
	behindAt        time.Time // the last read of the transactions behind it

	// The last read. evidence is nil before the first.
	evidence *lag.Evidence
	read     lag.Blocker // the blocker at that time
	at       time.Time
	again    retry
	pause    time.Duration
}

// retry says whether a hang is read again although it has not changed.
type retry int

const (
	never retry = iota
	afterPause
	// alone: a limit that it shared with other hangs has ended the read.
	alone
)

// Start applies options, and allows reads until ctx is done or Stop is called.
func (f *Finder) Start(ctx context.Context, o Options) {
	f.useDirectory(o)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ctx, f.stop = context.WithCancel(ctx)
	f.options = o
	for _, h := range f.hangs {
		h.pause = 0 // the new settings may be the remedy
	}
}

// Stop ends the reads, and makes a last attempt to save proof. The results stay.
func (f *Finder) Stop() {
	f.mu.Lock()
	if f.stop != nil {
		f.stop()
	}
	o := f.options
	f.mu.Unlock()
	f.worker.Wait()
	f.save(o)
}

// Attach sets the evidence of a new view's blockers and its ended hangs, and starts the reads
// that are due. It does not wait for them.
func (f *Finder) Attach(view *lag.View) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.options.Connect == nil {
		return
	}
	f.now = view.Ended
	f.attachDirectory(view)
	due := false
	eachPartition(view, func(at place, p *lag.PartitionView) {
		if p.Blocker != nil || len(f.hangs) > 0 {
			due = f.observe(at, p) || due
		}
	})
	maps.DeleteFunc(f.hangs, func(_ place, h *hang) bool { return f.now.Sub(h.seen) > forgetAfter })
	for _, c := range f.claims.observe(view) {
		f.proofs.drop(c.place, c.Key)
	}
	view.EndedHangs = f.claims.ended()
	view.OutageChecks = f.outages.observe(view, &f.claims)
	f.running.observe(view, f.outages.unfinished())
	due = due || len(f.claims.queued())+len(f.outages.due())+len(f.outages.unscreened())+len(f.running.queued()) > 0
	if due && !f.working && f.ctx.Err() == nil {
		f.working = true
		ctx, options := f.ctx, f.options
		f.worker.Go(func() { f.work(ctx, options) })
	}
}

// observe applies one partition of a view, and reports whether its hang must be read.
func (f *Finder) observe(at place, p *lag.PartitionView) (due bool) {
	h := f.hangs[at]
	b := evidence.Blocked{Partition: at.TopicPartition, Blocker: p.Blocker}
	lso, read := p.LastStable.Get()
	switch {
	case b.Blocker != nil && b.Located() && b.Verdict.NeedsRepair():
		if h == nil || h.blocker.Key() != b.Key() {
			h = f.add(at)
			f.claims.add(at, b.Key(), f.now) // its end counts even if it gets no proof
		}
		h.blocker, h.seen = evidence.Blocked{Partition: b.Partition, Blocker: new(*p.Blocker)}, f.now
		h.highWatermark = p.HighWatermark.OrZero()
		h.observeStarts(p.Blocker.OpenStarts)
		h.queued = h.queued || h.due(f.now) || h.behindDue(f.now)
	case h == nil || !read:
		return false
	case int64(lso) > h.blocker.Key().StartOffset && p.LogStart != p.LastStable: // retention moves the LSO too
		delete(f.hangs, at)
		return false
	default:
		h.seen = f.now
	}
	// A lookup can fail, and the producer's next transaction changes the verdict.
	if b.Blocker != nil && b.Located() && b.Key() == h.blocker.Key() {
		p.Blocker.Evidence = h.evidenceOn(p.Blocker, f.now)
	}
	return h.queued
}

// add replaces a partition's hang. The proof on the previous one stays until its claim is settled.
func (f *Finder) add(at place) *hang {
	if f.hangs == nil {
		f.hangs = make(map[place]*hang)
	}
	f.hangs[at] = &hang{place: at}
	return f.hangs[at]
}

// due reports whether the hang must be read, or read again.
func (h *hang) due(now time.Time) bool {
	if h.evidence == nil {
		return true
	}
	return now.Sub(h.at) >= h.pause && (h.again != never || grown(&h.read, h.blocker.Blocker))
}

func (h *hang) observeStarts(starts []lag.Offset) {
	if starts != nil {
		h.lasting = slices.DeleteFunc(slices.Clone(starts), func(start lag.Offset) bool { return !slices.Contains(h.starts, start) })
		h.starts = starts
	}
}

// behindDue reports whether another transaction may hang behind this one. Most live ones end
// between two sweeps, and so cost no read.
func (h *hang) behindDue(now time.Time) bool {
	return now.Sub(h.behindAt) >= behindPause && h.again == never && slices.ContainsFunc(h.lasting, func(start lag.Offset) bool {
		return int64(start) != h.blocker.Key().StartOffset && !slices.Contains(h.examined, int64(start))
	})
}

// grown reports whether a blocker's producer has written to the partition since an earlier view.
func grown(earlier, b *lag.Blocker) bool {
	before, now := earlier.Producer.OrZero(), b.Producer.OrZero()
	return before.Epoch != now.Epoch || !before.LastTimestamp.Equal(now.LastTimestamp)
}

// outdated returns evidence that no longer covers all open records.
func outdated(e lag.Evidence) lag.Evidence {
	e.Incomplete, e.Reason = true, lag.OutcomeStale
	e.Facts = append(slices.Clip(e.Facts), "The producer has continued in the partition since this evidence was read.")
	return e
}

// evidenceOn returns what the last read says about a blocker of a later view, or nil.
func (h *hang) evidenceOn(b *lag.Blocker, now time.Time) *lag.Evidence {
	if h.evidence == nil {
		return nil
	}
	e := *h.evidence
	// Records can have equal timestamps, so a live transaction in the partition counts too.
	if grown(&h.read, b) || b.Verdict == lag.OngoingTransaction || b.Verdict == lag.Overdue || b.Verdict == lag.Completing {
		e = outdated(e)
		h.again = max(h.again, afterPause)
	}
	e.Behind = h.behindAged(now)
	return &e
}

// behindAged returns the hangs behind this one that are still open, with their age at a time.
func (h *hang) behindAged(now time.Time) []lag.Hang {
	ended := func(behind lag.Hang) bool { return h.starts != nil && !slices.Contains(h.starts, startOf(behind)) }
	return slices.DeleteFunc(aged(h.evidence.Behind, now.Sub(h.behindAt)), ended)
}

func startOf(h lag.Hang) lag.Offset { return h.Blocker.Producer.OrZero().Start.OrZero() }

// Proofs returns the encoded proofs of the current hangs and undelivered records whose key is selected. It
// decompresses one at a time.
func (f *Finder) Proofs(selected func(proof.Key) bool) iter.Seq[[]byte] {
	f.mu.Lock()
	kept := f.proofs.list(selected)
	f.mu.Unlock()
	return func(yield func([]byte) bool) {
		for _, k := range kept {
			if !yield(k.encoded()) {
				return
			}
		}
	}
}
