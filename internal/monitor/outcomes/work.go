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
	kept    []*kept
}

// work reads batches until none is due.
func (f *Finder) work(ctx context.Context, o Options) {
	client, closeClient, err := o.Connect()
	if err == nil {
		defer closeClient()
	}
	for {
		f.save(o)
		batch, now := f.next(ctx)
		if len(batch) == 0 {
			return
		}
		findings := failed(batch, err)
		if err == nil {
			findings = read(ctx, client, o.Directory, batch, now)
		}
		if ctx.Err() == nil {
			f.record(o, batch, findings)
		}
	}
}

// next returns the next batch. If it is empty, the worker must end.
func (f *Finder) next(ctx context.Context) (batch []job, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var queued []*hang
	for _, h := range f.hangs {
		if h.queued && ctx.Err() == nil {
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
		batch = append(batch, job{h, h.blocker, f.proofs.of(h.place)})
	}
	f.working = len(batch) > 0
	return batch, f.now
}

func failed(batch []job, err error) []evidence.Finding {
	if err == nil {
		return nil
	}
	return slices.Repeat([]evidence.Finding{{Evidence: evidence.Failure(err), Provisional: true}}, len(batch))
}

// read returns a finding for each job. Proof from memory and from the directory counts too.
func read(ctx context.Context, client logread.Client, directory proof.Directory, batch []job, now time.Time) []evidence.Finding {
	ctx, cancel := context.WithTimeout(ctx, batchTimeout)
	defer cancel()
	cluster, err := logread.Source{Client: client}.Connect(ctx)
	if err != nil {
		return failed(batch, err)
	}
	var blockers []evidence.Blocked
	var earlier proof.Set
	for _, j := range batch {
		blockers = append(blockers, j.blocker)
		for _, k := range j.kept {
			earlier.AddEncoded("memory", k.encoded())
		}
	}
	return evidence.ForHangs(ctx, cluster, blockers, now, func(key proof.Key) *proof.Set {
		var found proof.Set
		for _, p := range earlier.Of(key) {
			found.Add(p)
		}
		if directory != "" {
			path := filepath.Join(string(directory), proof.FileName(cluster.ID, cluster.TopicID(key.Topic), key))
			if err := found.ReadPath(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
				found.Reject(path, err)
			}
		}
		if len(found.Of(key))+len(found.Rejected) == 0 {
			return nil
		}
		return &found
	})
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
		changed := h.evidence == nil || h.evidence.Summary() != found.Summary() || h.evidence.Reason != found.Reason
		h.apply(found, *j.blocker.Blocker, f.now, len(batch) > 1)
		if f.hangs[h.place] == h {
			f.proofs.put(h.place, packed)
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
		open, _ := read.OpenTransactions.Get()
		wasOpen, _ := h.read.OpenTransactions.Get()
		read.OpenTransactions = lag.Known(max(open, wasOpen)) // live transactions come and go
		h.evidence = new(found.Evidence)                      // a pointer into found would keep its uncompressed proofs
		h.read = read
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
