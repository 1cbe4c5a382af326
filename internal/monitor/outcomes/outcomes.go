// Package outcomes determines the outcome of each hanging transaction that a sweep confirms,
// and keeps the proof.
//
// The reads run beside the sweeps, on connections of their own. A cluster without a hang gets
// no request.
package outcomes

import (
	"context"
	"iter"
	"maps"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/proof"
	"github.com/lso-exporter/lso-exporter/lag"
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
}

// Pauses before a hang is read again. They double, because the proof may be compacted soon,
// but a lasting failure must not load the brokers.
const (
	firstPause   = 15 * time.Second
	longestPause = 10 * time.Minute
)

// forgetAfter is how long a hang is remembered while no view has its partition.
const forgetAfter = 24 * time.Hour

// A Finder remembers the hangs of one cluster. The zero value reads nothing until Start is
// called. It is safe for concurrent use.
type Finder struct {
	mu      sync.Mutex
	options Options
	hangs   map[place]*hang
	now     time.Time // of the last view
	proofs  store

	ctx     context.Context
	stop    context.CancelFunc
	working bool
	worker  sync.WaitGroup
	warned  string // the last warning
}

// place is a partition of one incarnation of a topic.
type place struct {
	cluster string
	topic   lag.TopicID
	logread.TopicPartition
}

// hang is the hanging transaction that holds a partition.
type hang struct {
	place   place
	blocker evidence.Blocked // as last confirmed
	seen    time.Time
	queued  bool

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
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ctx, f.stop = context.WithCancel(ctx)
	f.options = o
	f.proofs.moveTo(o.Directory)
	for _, h := range f.hangs {
		h.pause = 0 // the new settings may be the remedy
	}
}

// Stop ends the reads. The results stay.
func (f *Finder) Stop() {
	f.mu.Lock()
	if f.stop != nil {
		f.stop()
	}
	f.mu.Unlock()
	f.worker.Wait()
}

// Attach sets the evidence of a new view's blockers, and starts the reads that are due. It
// does not wait for them.
func (f *Finder) Attach(view *lag.View) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.options.Connect == nil {
		return
	}
	f.now = view.Ended
	cluster, _ := view.Cluster.Get()
	due := f.proofs.unsavedSince(f.now.Add(-longestPause))
	for _, topic := range view.Topics {
		for i := range topic.Partitions {
			if p := &topic.Partitions[i]; p.Blocker != nil || len(f.hangs) > 0 {
				due = f.observe(place{cluster.ID, topic.ID, logread.TopicPartition{Topic: topic.Name, Number: p.Number}}, p) || due
			}
		}
	}
	maps.DeleteFunc(f.hangs, func(_ place, h *hang) bool { return f.now.Sub(h.seen) > forgetAfter })
	f.proofs.keepOnly(func(at place) bool { return f.hangs[at] != nil })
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
			h = f.add(at, b.Key())
		}
		h.blocker, h.seen = evidence.Blocked{Partition: b.Partition, Blocker: new(*p.Blocker)}, f.now
		h.queued = h.queued || h.due(f.now)
	case h == nil || !read:
		return false
	case int64(lso) > f.proofs.lastStart(at, h.blocker.Key()) && p.LogStart != p.LastStable: // retention moves the LSO too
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

// add replaces a partition's hang. The proofs of later transactions stay.
func (f *Finder) add(at place, key proof.Key) *hang {
	if f.hangs == nil {
		f.hangs = make(map[place]*hang)
	}
	f.proofs.dropBefore(at, key.StartOffset)
	f.hangs[at] = &hang{place: at}
	return f.hangs[at]
}

// due reports whether the hang must be read, or read again.
func (h *hang) due(now time.Time) bool {
	if h.evidence == nil {
		return true
	}
	open, _ := h.blocker.OpenTransactions.Get()
	wasOpen, _ := h.read.OpenTransactions.Get()
	crowdChanged := open > wasOpen || open > 0 && int(open) <= len(h.evidence.Behind)
	return now.Sub(h.at) >= h.pause && (h.again != never || crowdChanged || h.grown(h.blocker.Blocker))
}

// grown reports whether the producer has written to the partition since the last read.
func (h *hang) grown(b *lag.Blocker) bool {
	before, _ := h.read.Producer.Get()
	now, _ := b.Producer.Get()
	return before.Epoch != now.Epoch || !before.LastTimestamp.Equal(now.LastTimestamp)
}

// evidenceOn returns what the last read says about a blocker of a later view, or nil.
func (h *hang) evidenceOn(b *lag.Blocker, now time.Time) *lag.Evidence {
	if h.evidence == nil {
		return nil
	}
	e := *h.evidence
	// Records can have equal timestamps, so a live transaction in the partition counts too.
	if h.grown(b) || b.Verdict == lag.OngoingTransaction || b.Verdict == lag.Overdue || b.Verdict == lag.Completing {
		e.Incomplete, e.Reason = true, lag.OutcomeStale
		e.Facts = append(e.Facts[:len(e.Facts):len(e.Facts)], "The producer has continued in the partition since this evidence was read.")
		h.again = max(h.again, afterPause)
	}
	e.Behind = nil
	for _, behind := range h.evidence.Behind {
		aged := *behind.Blocker
		aged.Age += now.Sub(h.at)
		e.Behind = append(e.Behind, lag.Hang{Blocker: &aged, Evidence: behind.Evidence})
	}
	return &e
}

// Proofs returns the encoded proofs of the current hangs whose key is selected. It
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
