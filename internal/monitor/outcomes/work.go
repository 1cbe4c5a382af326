package outcomes

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/proof"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A batch shares its scans of __transaction_state. Its limits bound the memory, and the time
// until the first results appear.
const (
	batchSize    = 100
	batchTimeout = 2 * time.Minute
)

// job is one hang in a batch. The worker reads only the copies.
type job struct {
	hang    *hang
	blocker evidence.Blocked
	// behindOnly means that the hang's own evidence is current.
	behindOnly bool
}

// work reads batches until none is due.
func (f *Finder) work(ctx context.Context, o Options) {
	client, closeClient, err := o.Connect()
	if err == nil {
		defer closeClient()
	}
	for {
		f.save(o)
		batch, audits, now := f.next(ctx)
		if len(batch)+len(audits) == 0 {
			return
		}
		findings := failed(batch, err)
		for _, a := range audits {
			a.err = err
		}
		if err == nil && len(batch) > 0 {
			findings = f.read(ctx, client, o.Directory, batch, now)
		}
		if ctx.Err() == nil {
			f.record(o, batch, findings)
		}
		if err == nil && len(audits) > 0 {
			limited, cancel := context.WithTimeout(ctx, batchTimeout)
			runAudits(limited, client, audits, func(at place, key proof.Key) *proof.Set { return f.kept(o.Directory, at, key) })
			cancel()
		}
		if ctx.Err() == nil {
			f.recordAudits(o, audits)
		}
	}
}

// next returns the next hangs to read and claims to audit. If there are none, the worker must end.
func (f *Finder) next(ctx context.Context) (batch []job, audits []*audit, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if ctx.Err() == nil {
		batch, audits = f.nextHangs(), f.claims.queued()
	}
	f.working = len(batch)+len(audits) > 0
	return batch, audits[:min(len(audits), batchSize)], f.now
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
		return cmp.Or(cmp.Compare(a.again, b.again), strings.Compare(a.blocker.TransactionalID, b.blocker.TransactionalID),
			strings.Compare(a.place.Topic, b.place.Topic), cmp.Compare(a.place.Number, b.place.Number))
	})
	for _, h := range queued[:min(len(queued), batchSize)] {
		if len(batch) > 0 && h.again == alone {
			break
		}
		j := job{hang: h, blocker: h.blocker, behindOnly: h.evidence != nil && h.again == never && !h.grown(h.blocker.Blocker)}
		if j.behindOnly {
			j.blocker.Examined = append(slices.Clone(h.examined), h.blocker.Key().StartOffset)
		}
		batch = append(batch, j)
	}
	return batch
}

func failed(batch []job, err error) []evidence.Finding {
	if err == nil {
		return nil
	}
	return slices.Repeat([]evidence.Finding{{Evidence: evidence.Failure(err), Provisional: true}}, len(batch))
}

// read returns a finding for each job. Proof from memory and from the directory counts too.
func (f *Finder) read(ctx context.Context, client logread.Client, directory proof.Directory, batch []job, now time.Time) []evidence.Finding {
	ctx, cancel := context.WithTimeout(ctx, batchTimeout)
	defer cancel()
	cluster, err := logread.Source{Client: client}.Connect(ctx)
	if err != nil {
		return failed(batch, err)
	}
	var blockers []evidence.Blocked
	for _, j := range batch {
		blockers = append(blockers, j.blocker)
	}
	return evidence.ForHangs(ctx, cluster, blockers, now, func(key proof.Key) *proof.Set {
		return f.kept(directory, place{cluster.ID, cluster.TopicID(key.Topic), logread.TopicPartition{Topic: key.Topic, Number: key.Partition}}, key)
	})
}

// kept returns the proof on a transaction from memory and from the directory, or nil.
func (f *Finder) kept(directory proof.Directory, at place, key proof.Key) *proof.Set {
	var found proof.Set
	f.mu.Lock()
	k := f.proofs.find(at, key)
	f.mu.Unlock()
	if k != nil {
		found.AddEncoded("memory", k.encoded())
	}
	if directory != "" {
		path := filepath.Join(string(directory), proof.FileName(at.cluster, at.topicID, key))
		if err := found.ReadPath(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			found.Reject(path, err)
		}
	}
	if len(found.Of(key))+len(found.Rejected) == 0 {
		return nil
	}
	return &found
}

// record applies the findings of a batch.
func (f *Finder) record(o Options, batch []job, findings []evidence.Finding) {
	for i, j := range batch {
		found := findings[i]
		var packed []*kept
		for _, p := range found.Proofs {
			k, err := pack(p)
			if err != nil {
				f.warn(o, "the proof on "+j.blocker.Partition.String()+" is not kept: "+err.Error())
				continue
			}
			packed = append(packed, k)
		}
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
		f.mu.Unlock()
		if changed && o.Found != nil {
			o.Found(j.blocker.Key(), found.Evidence)
		}
	}
}

// apply records a read of the hang, and when to repeat it.
func (h *hang) apply(found evidence.Finding, read lag.Blocker, now time.Time, shared bool) {
	// Any later read starts from the kept proof. One that fails must not replace its result.
	if h.evidence == nil || !found.Provisional || h.grown(&read) || h.evidence.Outcome() == lag.OutcomeUnknown && !h.evidence.Committed {
		h.evidence = new(found.Evidence) // a pointer into found would keep its uncompressed proofs
		h.read, h.examined, h.behindAt = read, found.Examined, now
	}
	h.queued, h.at = false, now
	h.pause = min(max(2*h.pause, firstPause), longestPause)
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

// recordAudits applies audits. It keeps the proof on undelivered records in memory, from where
// the repair command fetches it, and releases the proof behind a final result.
func (f *Finder) recordAudits(o Options, audits []*audit) {
	for _, a := range audits {
		c, key := a.of, a.copy.Key
		var needed *kept
		if proofs := f.kept(o.Directory, c.place, key).Of(key); a.end.Result == lag.HangUndelivered && len(proofs) > 0 {
			needed, _ = pack(proofs[0]) // it was encoded before
		}
		f.mu.Lock()
		changed := a.apply(f.now)
		end := c.end
		switch inMemory := f.proofs.find(c.place, key); {
		case end.Result.Final():
			f.proofs.drop(c.place, key)
		case needed != nil:
			needed.undelivered, needed.saved = true, inMemory == nil || inMemory.saved
			f.proofs.put(c.place, []*kept{needed})
		}
		f.mu.Unlock()
		if end.Result.Final() && o.Directory != "" {
			_ = o.Directory.Settle(proof.FileName(c.place.cluster, c.place.topicID, key)) // otherwise the next exporter checks it again
		}
		if changed && end.Result != "" && o.Ended != nil {
			o.Ended(end)
		}
	}
}

// save writes the proofs that the directory lacks.
func (f *Finder) save(o Options) {
	f.mu.Lock()
	unsaved, now := f.proofs.unsaved(), f.now
	f.mu.Unlock()
	var failure error
	for _, k := range unsaved {
		err := o.Directory.Write(k.file, k.encoded())
		failure = cmp.Or(failure, err)
		f.mu.Lock()
		k.saved = err == nil
		f.mu.Unlock()
	}
	f.mu.Lock()
	f.proofs.triedAt = now
	dropped, needed := f.proofs.shrink(), f.proofs.files()
	f.mu.Unlock()
	if len(unsaved) > 0 {
		failure = cmp.Or(failure, o.Directory.Prune(func(name string) bool { return needed[name] }))
	}
	switch cause, _ := errors.AsType[*fs.PathError](failure); {
	case cause != nil: // without the file's name, so that the warning repeats less
		f.warn(o, "proof is kept only in memory: write to "+string(o.Directory)+": "+cause.Err.Error()+"; check transactions.proof_directory")
	case failure != nil:
		f.warn(o, "proof is kept only in memory: "+failure.Error())
	case dropped && o.Directory == "":
		f.warn(o, "not all proof fits into memory: set transactions.proof_directory, or repair soon")
	}
}

// warn passes on a message unless it is the last one. Only the worker calls it.
func (f *Finder) warn(o Options, message string) {
	if message != f.warned {
		f.warned = message
		o.Warn(message)
	}
}
