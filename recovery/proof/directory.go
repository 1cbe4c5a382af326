package proof

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Directory is the path of a directory with one file per proof. Several exporters can share it.
type Directory string

const suffix = ".proof.json"

// settledSuffix names an empty file beside a proof. It says that the transaction has ended, and
// that none of its records still needs delivering.
//
// The proof stays after a repair. A new exporter checks the markers of all proofs without this file.
const settledSuffix = ".settled"

// maxDirectoryBytes is the size above which Prune deletes files. It holds about 5,000 proofs.
const maxDirectoryBytes = 64 << 20

// FileName returns the name of a proof's file. The IDs keep those of different clusters and
// topics apart.
func FileName(clusterID, topicID string, key Key) string {
	const topicLength, digestLength = 100, 12 // a file name has at most 255 bytes
	topic := url.PathEscape(key.Topic)
	digest := checksum(fmt.Appendf(nil, "%q %q %q", clusterID, topicID, key.Topic))
	return fmt.Sprintf("%s-%d-%d-%d-%s%s", topic[:min(len(topic), topicLength)], key.Partition, key.StartOffset, key.ProducerID, digest[:digestLength], suffix)
}

func (d Directory) createTemp() (*os.File, error) {
	if err := os.MkdirAll(string(d), 0o755); err != nil {
		return nil, err
	}
	return os.CreateTemp(string(d), ".incomplete-*")
}

// Probe returns an error if a configured directory is not writable.
func (d Directory) Probe() error {
	if d == "" {
		return nil
	}
	file, err := d.createTemp()
	if err != nil {
		return err
	}
	return errors.Join(file.Close(), os.Remove(file.Name()))
}

// Write stores an encoded proof. After a failure, an earlier file of that name is unchanged.
func (d Directory) Write(name string, encoded []byte) error {
	file, err := d.createTemp()
	if err != nil {
		return err
	}
	_, err = file.Write(append(slices.Clip(encoded), '\n'))
	// The operator who repairs is often another user than the exporter.
	err = errors.Join(err, file.Chmod(0o644), file.Sync(), file.Close())
	if err == nil {
		err = os.Rename(file.Name(), filepath.Join(string(d), name))
	}
	if err != nil {
		_ = os.Remove(file.Name()) // the first error says more
	}
	return err
}

// Settle marks a proof, if the directory has it, so that nobody checks its marker again.
func (d Directory) Settle(name string) error {
	path := filepath.Join(string(d), name)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return os.WriteFile(path+settledSuffix, nil, 0o644)
}

func (d Directory) settled(name string) bool {
	_, err := os.Stat(filepath.Join(string(d), name+settledSuffix))
	return err == nil
}

// Unsettled yields the valid proofs that are not marked as settled.
func (d Directory) Unsettled() iter.Seq[*Proof] {
	return func(yield func(*Proof) bool) {
		files, _ := d.files() // the first write reports an unusable directory
		for _, file := range files {
			var one Set
			if d.settled(file.Name()) || one.readFile(filepath.Join(string(d), file.Name())) != nil {
				continue
			}
			for _, proofs := range one.byKey {
				if !yield(proofs[0]) {
					return
				}
			}
		}
	}
}

// files returns the directory's proof files, newest first.
func (d Directory) files() ([]fs.FileInfo, error) {
	entries, err := os.ReadDir(string(d))
	var files []fs.FileInfo
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && !entry.IsDir() && strings.HasSuffix(entry.Name(), suffix) {
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int {
		return cmp.Or(b.ModTime().Compare(a.ModTime()), strings.Compare(a.Name(), b.Name()))
	})
	return files, err
}

// Prune deletes the oldest proof files beyond the size limit, except those that are needed. Settled
// proofs go first, because the caller does not know what other clusters and exporters need.
func (d Directory) Prune(needed func(name string) bool) error {
	files, err := d.files()
	var unsettled, settled []fs.FileInfo
	for _, file := range files {
		if d.settled(file.Name()) {
			settled = append(settled, file)
		} else {
			unsettled = append(unsettled, file)
		}
	}
	var total int64
	for _, file := range slices.Concat(unsettled, settled) {
		total += file.Size()
		if total > maxDirectoryBytes && !needed(file.Name()) {
			path := filepath.Join(string(d), file.Name())
			err = cmp.Or(err, os.Remove(path), os.RemoveAll(path+settledSuffix))
		}
	}
	return err
}

// ReadPath adds the proofs of a file, or of a Directory. The error means that the path cannot
// be opened. Damaged content is only rejected.
func (s *Set) ReadPath(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return s.readFile(path)
	}
	files, err := Directory(path).files()
	var total int64
	for _, file := range files {
		total += file.Size()
		if total > MaxTotalBytes {
			s.Reject(path, errTooMany)
			break
		}
		name, unsettled := filepath.Join(path, file.Name()), s.unsettled
		if err := s.readFile(name); err != nil {
			s.Reject(name, err)
		}
		if Directory(path).settled(file.Name()) {
			s.unsettled = unsettled
		}
	}
	return err
}

func (s *Set) readFile(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	s.Read(path, file)
	return nil
}
