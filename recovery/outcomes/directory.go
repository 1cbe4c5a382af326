package outcomes

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// This file keeps the proofs in memory and the proof directory in step. No file is touched under the
// Finder's lock, so a slow volume delays no sweep.

// shelf is the state of the proof directory.
type shelf struct {
	// archive is nil without a directory. It changes only while nothing is read.
	archive *proof.Archive
	// busy is held while files are written or scanned.
	busy sync.Mutex

	// The Finder's lock guards the rest.
	faults lag.ProofFaults
	// upkeepAt is the time of the view that began the last upkeep. upkeeping means that it has not ended.
	upkeepAt  time.Time
	upkeeping bool
}

func (s *shelf) directory() proof.Directory {
	if s.archive == nil {
		return ""
	}
	return s.archive.Directory
}

// useDirectory selects the directory that must have every proof, and reads what earlier exporters have left
// there. The Finder must be stopped.
func (f *Finder) useDirectory(o Options) {
	if o.Directory == f.shelf.directory() {
		return
	}
	f.recallUnfinished()
	f.mu.Lock()
	f.shelf.archive, f.shelf.faults = nil, lag.ProofFaults{}
	for _, k := range f.proofs.all() {
		k.saved = false
	}
	f.mu.Unlock()
	if o.Directory != "" {
		f.shelf.archive = proof.NewArchive(o.Directory)
		if err := cmp.Or(f.shelf.archive.Create(), o.Directory.Probe()); err != nil {
			f.warnUnsaved(o, err)
		}
		f.scan(o)
	}
	f.save(o)
}

// recallUnfinished loads the proofs that are still needed from a directory that is about to be left.
func (f *Finder) recallUnfinished() {
	f.mu.Lock()
	unfinished := slices.DeleteFunc(f.claims.all(), func(c *claim) bool { return c.end.Result.Final() || f.proofs.find(c.place, c.Key) != nil })
	f.mu.Unlock()
	for _, c := range unfinished {
		if k := f.recall(c.place, c.Key); k != nil {
			f.mu.Lock()
			f.proofs.put(c.place, []*kept{k})
			f.mu.Unlock()
		}
	}
}

// attachDirectory sets a view's problems with proof, and begins the upkeep if it is due. The caller holds the lock.
func (f *Finder) attachDirectory(view *lag.View) {
	s, o := &f.shelf, f.options
	view.Proof = s.faults
	if o.Directory == "" || s.upkeeping || f.now.Sub(s.upkeepAt) < upkeepPause || f.ctx.Err() != nil {
		return
	}
	s.upkeeping, s.upkeepAt = true, f.now
	f.worker.Go(func() {
		f.scan(o)
		f.save(o)
		f.mu.Lock()
		defer f.mu.Unlock()
		s.upkeeping = false
	})
}

// scan applies what others have done to the directory. A file can appear at any time: an operator restores
// it, or the exporter that this one replaces saves it as it stops.
func (f *Finder) scan(o Options) {
	f.shelf.busy.Lock()
	defer f.shelf.busy.Unlock()
	found := f.shelf.archive.Scan()
	f.mu.Lock()
	for _, p := range found.New {
		f.claims.add(placeOf(p), p.Key, f.now).reopen()
	}
	for _, k := range f.proofs.all() {
		k.saved = k.saved && found.Present[k.file]
	}
	known := f.shelf.faults.Unreadable
	f.shelf.faults.Unreadable = found.Unreadable
	f.mu.Unlock()
	for _, u := range found.Unreadable {
		if !slices.ContainsFunc(known, func(k lag.UnreadableProof) bool { return k.Source == u.Source }) {
			o.Warn(fmt.Sprintf("cannot read the proof in %q, so undelivered records may not page: %s", u.Source, u.Reason))
		}
	}
}

// save writes the proofs that the directory lacks, and limits the size of both.
func (f *Finder) save(o Options) {
	f.shelf.busy.Lock()
	defer f.shelf.busy.Unlock()
	if f.shelf.archive != nil {
		f.write(o)
	}
	f.mu.Lock()
	lost := f.proofs.shrink()
	f.mu.Unlock()
	switch {
	case lost && o.Directory == "":
		f.warn(o, "not all proof fits into memory: set transactions.proof_directory, or repair soon")
	case lost:
		f.warn(o, "not all proof fits into memory: make transactions.proof_directory writable, or repair soon")
	}
}

func (f *Finder) write(o Options) {
	f.mu.Lock()
	unsaved, needed := f.proofs.unsaved(), f.proofs.files()
	f.mu.Unlock()
	var failure error
	failed := 0
	for _, k := range unsaved {
		err := f.shelf.archive.Write(k.file, k.encoded())
		if err != nil {
			failure, failed = err, failed+1
		}
		f.mu.Lock()
		k.saved = err == nil
		f.mu.Unlock()
	}
	f.mu.Lock()
	faults := &f.shelf.faults
	*faults = lag.ProofFaults{Unreadable: faults.Unreadable}
	if failure != nil {
		faults.Unsaved, faults.Directory, faults.Failure = failed, string(o.Directory), failure.Error()
	}
	f.mu.Unlock()
	if len(unsaved) == 0 {
		return
	}
	switch unpruned := f.shelf.archive.Prune(needed); {
	case failure != nil:
		f.warnUnsaved(o, failure)
	case unpruned != nil:
		f.warn(o, fmt.Sprintf("cannot delete old proof in %q: %v; check the permissions of transactions.proof_directory", o.Directory, unpruned))
	}
}

// settle marks the proof on a transaction whose result is final.
func (f *Finder) settle(at place, key proof.Key) {
	if f.shelf.archive != nil {
		_ = f.shelf.archive.Settle(proof.FileName(at.cluster, at.topicID, key)) // otherwise the next exporter checks it again
	}
}

// kept returns the proof on a transaction from memory and from the directory, or nil.
func (f *Finder) kept(at place, key proof.Key) *proof.Set {
	var found proof.Set
	f.mu.Lock()
	k := f.proofs.find(at, key)
	f.mu.Unlock()
	if k != nil {
		found.AddEncoded("memory", k.encoded())
	}
	if f.shelf.archive != nil {
		f.shelf.archive.AddTo(&found, proof.FileName(at.cluster, at.topicID, key))
	}
	if len(found.Of(key))+len(found.Rejected) == 0 {
		return nil
	}
	return &found
}

// recall returns the proof on a transaction in the form for memory, or nil.
func (f *Finder) recall(at place, key proof.Key) *kept {
	for _, p := range f.kept(at, key).Of(key) {
		if k, err := pack(p); err == nil && placeOf(p) == at {
			return k
		}
	}
	return nil
}

func (f *Finder) warnUnsaved(o Options, failure error) {
	f.warn(o, fmt.Sprintf("proof is kept only in memory: write to %q: %v; check transactions.proof_directory", o.Directory, failure))
}

// warn passes on a message unless it is the last one.
func (f *Finder) warn(o Options, message string) {
	if f.warned.Swap(message) != message && o.Warn != nil {
		o.Warn(message)
	}
}
