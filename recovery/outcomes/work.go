package outcomes

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// job is one hang in a batch. The worker reads only the copies.
type job struct {
	hang    *hang
	blocker evidence.Blocked
	// highWatermark precedes the read.
	highWatermark lag.Offset
	// behindOnly means that the hang's own evidence is current.
	behindOnly bool
}

// turn is what the worker reads before it looks for new work.
type turn struct {
	hangs      []job
	running    []*running
	screenings []*screening
	readings   []*reading
	audits     []*audit
	now        time.Time
}

func (t turn) empty() bool {
	return len(t.hangs)+len(t.running)+len(t.screenings)+len(t.readings)+len(t.audits) == 0
}

// blockers returns the transactions whose evidence the turn reads.
func (t turn) blockers() (hanging, live []evidence.Blocked) {
	for _, j := range t.hangs {
		hanging = append(hanging, j.blocker)
	}
	for _, r := range t.running {
		live = append(live, r.blocker)
	}
	return hanging, live
}

// unconnected is a client that could not be created. Each read reports its error.
type unconnected struct{ err error }

func (unconnected) Seeds() []int32 { return []int32{-1} }

func (u unconnected) Request(context.Context, int32, kmsg.Request) (kmsg.Response, error) {
	return nil, u.err
}

// work takes turns until nothing is due. Audits come last, because they use the proof of the others.
func (f *Finder) work(ctx context.Context, o Options) {
	client, closeClient, err := o.Connect()
	if err != nil {
		client, closeClient = unconnected{err}, func() {}
	}
	defer closeClient()
	paced := &logread.Paced{Client: client}
	for {
		f.save(o)
		t := f.next(ctx)
		if t.empty() {
			return
		}
		hanging, live := t.blockers()
		if findings := f.read(ctx, batchTimeout, client, hanging, t.now); ctx.Err() == nil {
			f.record(o, t.hangs, findings)
			f.save(o) // the other reads can take minutes
		}
		if findings := f.read(ctx, runningTimeout, paced, live, t.now); ctx.Err() == nil {
			f.recordRunning(o, t.running, findings)
		}
		if runScreenings(ctx, paced, t.screenings); ctx.Err() == nil {
			f.recordScreenings(t.screenings)
		}
		if done := runReadings(ctx, paced, t.readings); ctx.Err() == nil {
			f.recordReadings(done)
		}
		if len(t.audits) > 0 {
			f.refresh(t.audits)
			t.audits = runAudits(ctx, client, t.audits, f.kept)
		}
		if ctx.Err() == nil {
			f.recordAudits(o, t.audits)
		}
	}
}

// refresh copies the claims of some audits again, because a reading can have added evidence.
func (f *Finder) refresh(audits []*audit) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, a := range audits {
		a.copy = a.of.Claim
	}
}

// next returns the next turn. If it is empty, the worker must end.
func (f *Finder) next(ctx context.Context) (t turn) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if ctx.Err() == nil {
		audits := f.claims.queued()
		t = turn{hangs: f.nextHangs(), running: f.running.queued(), audits: audits[:min(len(audits), batchSize)], now: f.now}
		for _, c := range f.outages.unscreened() {
			t.screenings = append(t.screenings, newScreening(c))
		}
		for _, c := range f.outages.due() {
			t.readings = append(t.readings, newReading(c, f.now))
		}
	}
	f.working = !t.empty()
	return t
}

func (f *Finder) nextHangs() (batch []job) {
	var queued []*hang
	for _, h := range f.hangs {
		if h.queued {
			queued = append(queued, h)
		}
	}
	// Those that were never read go first. One producer's hangs share their history.
	slices.SortFunc(queued, func(a, b *hang) int {
		return cmp.Or(cmp.Compare(a.again, b.again), strings.Compare(a.blocker.TransactionalID, b.blocker.TransactionalID), a.place.Compare(b.place.TopicPartition))
	})
	for _, h := range queued[:min(len(queued), batchSize)] {
		if len(batch) > 0 && h.again == alone {
			break
		}
		j := job{hang: h, blocker: h.blocker, highWatermark: h.highWatermark, behindOnly: h.evidence != nil && h.again == never && !grown(&h.read, h.blocker.Blocker)}
		if j.behindOnly {
			j.blocker.Examined = append(slices.Clone(h.examined), h.blocker.Key().StartOffset)
		}
		batch = append(batch, j)
	}
	return batch
}

// read returns a finding for each blocker. Proof from memory and from the directory counts too.
func (f *Finder) read(ctx context.Context, timeout time.Duration, client logread.Client, blockers []evidence.Blocked, now time.Time) []evidence.Finding {
	if len(blockers) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cluster, err := logread.Frugal(client).Connect(ctx)
	if err != nil {
		return slices.Repeat([]evidence.Finding{{Evidence: evidence.Failure(err), Provisional: true}}, len(blockers))
	}
	return evidence.ForHangs(ctx, cluster, blockers, now, func(key proof.Key) *proof.Set {
		return f.kept(place{cluster.ID, cluster.TopicID(key.Topic), key.TopicPartition()}, key)
	})
}

// record applies the findings of a batch.
func (f *Finder) record(o Options, batch []job, findings []evidence.Finding) {
	for i, j := range batch {
		found := findings[i]
		packed := f.packAll(o, j.blocker.Partition, found.Proofs)
		f.mu.Lock()
		h := j.hang
		changed := !j.behindOnly && (h.evidence == nil || h.evidence.Summary() != found.Summary() || h.evidence.Reason != found.Reason)
		if j.behindOnly {
			h.addBehind(found, f.now)
		} else {
			h.apply(found, *j.blocker.Blocker, f.now, len(batch) > 1)
		}
		f.proofs.put(h.place, packed)
		for _, k := range packed {
			f.claims.add(h.place, k.key, f.now)
		}
		if c := f.claims.add(h.place, j.blocker.Key(), f.now); !j.behindOnly && !found.Incomplete {
			c.provenBefore = int64(j.highWatermark)
		}
		for _, behind := range found.Behind {
			key := evidence.Blocked{Partition: h.place.TopicPartition, Blocker: behind.Blocker}.Key()
			if c := f.claims.add(h.place, key, f.now); !behind.Evidence.Incomplete {
				c.provenBefore = int64(j.highWatermark)
			}
		}
		f.mu.Unlock()
		if changed && o.Found != nil {
			o.Found(j.blocker.Key(), found.Evidence)
		}
	}
}

// packAll compresses the proofs of a partition, and warns of those that it must leave out.
func (f *Finder) packAll(o Options, partition logread.TopicPartition, proofs []*proof.Proof) (packed []*kept) {
	for _, p := range proofs {
		k, err := pack(p)
		if err != nil {
			f.warn(o, "the proof on "+partition.String()+" is not kept: "+err.Error())
			continue
		}
		packed = append(packed, k)
	}
	return packed
}

// apply records a read of the hang, and when to repeat it.
func (h *hang) apply(found evidence.Finding, read lag.Blocker, now time.Time, shared bool) {
	// Any later read starts from the kept proof. One that fails must not replace its result.
	if h.evidence == nil || !found.Provisional || grown(&h.read, &read) || h.evidence.Outcome() == lag.OutcomeUnknown && !h.evidence.Committed {
		h.evidence = new(found.Evidence) // a pointer into found would keep its uncompressed proofs
		h.read, h.examined, h.behindAt = read, found.Examined, now
	}
	h.queued, h.at = false, now
	h.pause = nextPause(h.pause)
	switch {
	case found.Reason == lag.OutcomeStoppedEarly && shared:
		h.again = alone
	case found.Reason == lag.OutcomeNotAuthorized:
		h.again, h.pause = afterPause, longestPause // the ACL may be granted
	case found.Provisional:
		h.again = afterPause
	default:
		h.again = never
	}
}

// addBehind records a read of the transactions behind the hang that were not examined yet.
func (h *hang) addBehind(found evidence.Finding, now time.Time) {
	e := *h.evidence
	e.Behind = slices.DeleteFunc(h.behindAged(now), func(b lag.Hang) bool { return !slices.Contains(h.examined, int64(startOf(b))) })
	e.Behind = append(e.Behind, found.Behind...)
	slices.SortFunc(e.Behind, func(a, b lag.Hang) int { return cmp.Compare(startOf(a), startOf(b)) })
	h.evidence, h.examined = &e, append(h.examined, found.Examined...)
	h.queued, h.behindAt = false, now
}

// recordReadings applies readings. A wrong marker becomes a claim, like a hang that has just ended.
func (f *Finder) recordReadings(readings []*reading) {
	for _, r := range readings {
		f.mu.Lock()
		for _, s := range r.apply(&f.claims, f.now) {
			r.of.claims = append(r.of.claims, f.claimSuspect(r.of.place, s))
		}
		f.mu.Unlock()
	}
}

// claimSuspect keeps a suspect's proof, and queues its audit. The caller holds the lock.
func (f *Finder) claimSuspect(at place, s *evidence.Stretch) *claim {
	c := f.claims.add(at, s.Key(), f.now)
	if s.LastOffset() < c.provenBefore {
		return c
	}
	// Proof from the time of the hang had fewer transactions to choose from.
	if improves := !s.Incomplete || f.proofs.find(at, c.Key) == nil; improves && s.Proof != nil {
		if k, err := pack(s.Proof); err == nil { // the judgement suffices for the claim itself
			f.proofs.put(at, []*kept{k})
		}
	}
	c.Judged = s.Judgement()
	if c.pending() {
		c.Reopen()
	}
	c.reopen()
	if c.end.Result == "" {
		c.end = c.named(lag.EndedHang{Result: lag.HangUnchecked, Since: f.now})
		c.queued = true
	}
	return c
}

// recordAudits applies audits. It keeps the proof on undelivered records in memory, from where
// the repair command fetches it, and releases the proof behind a final result.
func (f *Finder) recordAudits(o Options, audits []*audit) {
	for _, a := range audits {
		c, key := a.of, a.copy.Key
		var needed *kept
		if a.end.Result == lag.HangUndelivered {
			needed = f.recall(c.place, key)
		}
		f.mu.Lock()
		a.awaitReceipt()
		changed := a.apply(f.now)
		end := c.end
		switch inMemory := f.proofs.find(c.place, key); {
		case end.Result == lag.HangDeleted: // repair needs the proof to explain the page
		case end.Result.Final():
			f.proofs.drop(c.place, key)
		case needed != nil:
			needed.undelivered, needed.saved = true, inMemory == nil || inMemory.saved
			f.proofs.put(c.place, []*kept{needed})
		}
		f.mu.Unlock()
		if end.Result.Final() {
			f.settle(c.place, key)
		}
		if changed && end.Result != "" && o.Ended != nil {
			o.Ended(end)
		}
	}
}
