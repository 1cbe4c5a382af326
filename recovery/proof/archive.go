package proof

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/input"
	"github.com/lso-exporter/lso-exporter/lag"
)

// maxDirectoryBytes is the size above which Prune deletes files. It holds about 5,000 proofs.
const maxDirectoryBytes = 64 << 20

// staleAfter is the age from which a temporary file is left over from a killed exporter. A write takes
// seconds at most, and the rest allows for the clock of a shared volume.
const staleAfter = time.Hour

// An Archive is the Directory of a running exporter. It never replaces, settles or deletes a file that it
// cannot read, because that file may be the only trace of lost records.
//
// Its methods name a proof by its FileName, also if a copy has given the file another name. It is safe for
// concurrent use.
type Archive struct {
	Directory
	maxBytes int64

	mu sync.Mutex
	// known has the files that are not settled, by name.
	known map[string]knownFile
}

// knownFile is a file as it was read or written.
type knownFile struct {
	info   fs.FileInfo // nil unless the file was read in full
	proofs []string
}

// NewArchive returns an archive that knows no file yet.
func NewArchive(d Directory) *Archive {
	return &Archive{Directory: d, maxBytes: maxDirectoryBytes, known: make(map[string]knownFile)}
}

// Create creates the directory if it is missing.
func (a *Archive) Create() error { return input.WithoutPath(os.MkdirAll(string(a.Directory), 0o755)) }

// Inventory is the result of a Scan.
type Inventory struct {
	// New has the unsettled proofs that the archive has neither written nor read before, without their evidence.
	New []*Proof
	// Unreadable leaves out settled files, on which no result depends.
	Unreadable []lag.UnreadableProof
	// Present has the proofs that need not be written again.
	Present map[string]bool
}

// Scan reads the files that are new, changed or were unreadable, and removes stale temporary files.
func (a *Archive) Scan() Inventory {
	a.mu.Lock()
	defer a.mu.Unlock()
	found := Inventory{Present: make(map[string]bool)}
	files, err := a.list()
	if err != nil {
		found.Unreadable = append(found.Unreadable, unreadableAt(string(a.Directory), err))
	}
	before := a.known
	a.known = make(map[string]knownFile, len(before))
	for _, name := range files.unsettled {
		file, known := before[name]
		info, err := os.Stat(a.path(name))
		if err != nil || !known || changed(file.info, info) {
			var proofs []*Proof
			proofs, err = a.read(name)
			earlier := file.proofs
			file = knownFile{}
			for _, p := range proofs {
				file.proofs = append(file.proofs, p.FileName())
				if !slices.Contains(earlier, p.FileName()) {
					found.New = append(found.New, &Proof{ClusterID: p.ClusterID, TopicID: p.TopicID, Key: p.Key})
				}
			}
		}
		if err != nil {
			found.Unreadable = append(found.Unreadable, unreadableAt(a.path(name), err))
		} else {
			file.info = info
		}
		a.known[name] = file
		for _, proof := range file.proofs {
			found.Present[proof] = true
		}
	}
	for _, name := range files.settled {
		found.Present[name] = true
	}
	a.removeStale(files.temporary)
	return found
}

// changed reports whether a file must be read again.
func changed(before, now fs.FileInfo) bool {
	return before == nil || before.Size() != now.Size() || before.Mode() != now.Mode() || !before.ModTime().Equal(now.ModTime())
}

func (a *Archive) removeStale(temporary []string) {
	for _, name := range temporary {
		if info, err := os.Lstat(a.path(name)); err == nil && info.Mode().IsRegular() && time.Since(info.ModTime()) > staleAfter {
			_ = os.Remove(a.path(name)) // it does no harm, and the next scan tries again
		}
	}
}

// filesOf returns the names of the files that can have a proof.
func (a *Archive) filesOf(proof string) []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	names := []string{proof}
	for name, file := range a.known {
		if name != proof && slices.Contains(file.proofs, proof) {
			names = append(names, name)
		}
	}
	slices.Sort(names[1:])
	return names
}

// AddTo adds every copy of a proof to a set, and rejects those that are unreadable.
func (a *Archive) AddTo(s *Set, proof string) {
	s.readFiles(a.Directory, a.filesOf(proof), new(int64(MaxTotalBytes)))
}

// besideSuffix ends the name of a file that is written beside an unreadable one.
const besideSuffix = ".new" + suffix

// Write stores an encoded proof. After a failure, an earlier file of that name is unchanged.
func (a *Archive) Write(proof string, encoded []byte) error {
	if err := a.Create(); err != nil {
		return err
	}
	temporary, err := writeTemporary(string(a.Directory), encoded)
	if err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	name := proof
	for a.unreadable(name) {
		name = strings.TrimSuffix(name, suffix) + besideSuffix
	}
	if err := os.Rename(temporary, a.path(name)); err != nil {
		_ = os.Remove(temporary)  // the first error says more
		return errors.Unwrap(err) // without the random name
	}
	a.known[name] = knownFile{proofs: []string{proof}}
	return nil
}

// unreadable reports whether a file exists, and cannot be read in full.
func (a *Archive) unreadable(name string) bool {
	if _, err := os.Lstat(a.path(name)); err != nil {
		return false
	}
	_, err := a.read(name)
	return err != nil
}

// Settle marks the files that have only a certain proof, so that nobody checks its marker again.
func (a *Archive) Settle(proof string) (err error) {
	for _, name := range a.filesOf(proof) {
		proofs, damage := a.read(name)
		if damage == nil && len(proofs) > 0 && !slices.ContainsFunc(proofs, func(p *Proof) bool { return p.FileName() != proof }) {
			err = cmp.Or(err, os.WriteFile(a.path(name+settledSuffix), nil, 0o644))
		}
	}
	return err
}

// Prune deletes the oldest proof files beyond the size limit, except those with a proof that is needed.
// Settled proofs go first, because the caller does not know what other clusters and exporters need.
func (a *Archive) Prune(needed map[string]bool) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	files, err := a.list()
	var total int64
	for _, file := range slices.Concat(a.newestFirst(files.unsettled), a.newestFirst(files.settled)) {
		if total+file.Size() > a.maxBytes {
			proofs, damage := a.read(file.Name())
			if damage != nil {
				continue // its size must not cost the older files
			}
			if !slices.ContainsFunc(proofs, func(p *Proof) bool { return needed[p.FileName()] }) {
				path := a.path(file.Name())
				err = cmp.Or(err, os.RemoveAll(path), os.RemoveAll(path+settledSuffix))
			}
		}
		total += file.Size()
	}
	return input.WithoutPath(err)
}

// newestFirst describes the regular files among some names.
func (a *Archive) newestFirst(names []string) (files []fs.FileInfo) {
	for _, name := range names {
		if info, err := os.Lstat(a.path(name)); err == nil && info.Mode().IsRegular() {
			files = append(files, info)
		}
	}
	slices.SortStableFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	return files
}
