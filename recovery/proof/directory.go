package proof

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/lso-exporter/lso-exporter/internal/input"
)

// Directory is the path of a directory with one file per proof. Several exporters can share it.
type Directory string

const suffix = ".proof.json"

// settledSuffix names an empty file beside a proof. It says that the transaction has ended, and
// that none of its records still needs delivering.
//
// The proof stays after a repair. A new exporter checks the markers of all proofs without this file.
const settledSuffix = ".settled"

// temporaryPrefix and a random number name a file until it is complete.
const temporaryPrefix = ".incomplete-"

var temporaryName = regexp.MustCompile(`^` + regexp.QuoteMeta(temporaryPrefix) + `[0-9]+$`)

// FileName returns the name of a proof's file. The IDs keep those of different clusters and
// topics apart.
func FileName(clusterID, topicID string, key Key) string {
	const topicLength, digestLength = 100, 12 // a file name has at most 255 bytes
	topic := url.PathEscape(key.Topic)
	digest := checksum(fmt.Appendf(nil, "%q %q %q", clusterID, topicID, key.Topic))
	return fmt.Sprintf("%s-%d-%d-%d-%s%s", topic[:min(len(topic), topicLength)], key.Partition, key.StartOffset, key.ProducerID, digest[:digestLength], suffix)
}

// FileName returns the name under which a directory keeps the proof.
func (p *Proof) FileName() string { return FileName(p.ClusterID, p.TopicID, p.Key) }

// keyInName matches the result of FileName, unless it has shortened the topic.
var keyInName = regexp.MustCompile(`^([\w.-]{1,99})-([0-9]+-[0-9]+-[0-9]+)-[0-9a-f]{12}\.`)

// keyOf returns the key that a file's name shows, or the zero value.
func keyOf(path string) (key Key) {
	if parts := keyInName.FindStringSubmatch(filepath.Base(path)); parts != nil {
		if _, err := fmt.Sscanf(parts[2], "%d-%d-%d", &key.Partition, &key.StartOffset, &key.ProducerID); err == nil {
			key.Topic = parts[1]
			return key
		}
	}
	return Key{}
}

func (d Directory) path(name string) string { return filepath.Join(string(d), name) }

// Probe returns an error if an exporter with this process's permissions could not save proof. It does not
// create the directory, because the exporter may run as another user.
func (d Directory) Probe() error {
	existing := string(d)
	for filepath.Dir(existing) != existing {
		if _, err := os.Lstat(existing); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		existing = filepath.Dir(existing)
	}
	path, err := writeTemporary(existing, nil)
	if err != nil {
		return err
	}
	return input.WithoutPath(os.Remove(path))
}

// writeTemporary writes a line to a new file. Its error leaves out the file's random name.
func writeTemporary(directory string, line []byte) (path string, err error) {
	file, err := os.CreateTemp(directory, temporaryPrefix+"*")
	if err != nil {
		return "", input.WithoutPath(err)
	}
	_, err = file.Write(append(slices.Clip(line), '\n'))
	// The operator who repairs is often another user than the exporter.
	if err = errors.Join(err, file.Chmod(0o644), file.Sync(), file.Close()); err != nil {
		_ = os.Remove(file.Name()) // the first error says more
	}
	return file.Name(), input.WithoutPath(err)
}

// listing has the names in a directory, in alphabetical order.
type listing struct{ unsettled, settled, temporary []string }

// list returns no error for a directory that does not exist, because that has no proof.
func (d Directory) list() (l listing, err error) {
	if info, err := os.Stat(string(d)); absent(err) || err == nil && !info.IsDir() {
		return l, nil
	}
	entries, err := os.ReadDir(string(d))
	names := make(map[string]bool, len(entries))
	for _, entry := range entries {
		names[entry.Name()] = true
	}
	for _, entry := range entries {
		switch name := entry.Name(); {
		case temporaryName.MatchString(name):
			l.temporary = append(l.temporary, name)
		case !strings.HasSuffix(name, suffix), strings.HasPrefix(name, appleDoublePrefix):
		case names[name+settledSuffix]:
			l.settled = append(l.settled, name)
		default:
			l.unsettled = append(l.unsettled, name)
		}
	}
	return l, unopened(err)
}

// appleDoublePrefix begins the file of attributes that macOS adds to each file in an archive or on a share.
const appleDoublePrefix = "._"

// absent reports whether an error means that a path does not exist.
func absent(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) }

// unopened explains an error of the file system, which may be nil.
func unopened(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("it cannot be opened (%w): check its permissions and its volume", input.WithoutPath(err))
}

var (
	errNotRegular = errors.New("it is not a regular file: move it out of the directory")
	errEmpty      = errors.New("it is empty: use a complete copy")
)

// read returns the proofs of a file. The error says why it may have others. A file that does not exist has
// neither, because another exporter can delete it at any time.
func (d Directory) read(name string) ([]*Proof, error) {
	path := d.path(name)
	if _, err := os.Lstat(path); absent(err) {
		return nil, nil
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, errNotRegular // opening a FIFO would block
	}
	var content Set
	if err := content.readFile(path); err != nil {
		return nil, unopened(err)
	}
	var proofs []*Proof
	for _, list := range content.byKey {
		proofs = append(proofs, list...)
	}
	switch {
	case len(content.Rejected) > 0:
		return proofs, errors.Unwrap(content.Rejected[0])
	case len(proofs) == 0:
		return nil, errEmpty
	}
	return proofs, nil
}

// ReadPath adds the proofs of a file, or of a Directory. The error means that the path cannot
// be opened. Damaged content is only rejected.
func (s *Set) ReadPath(path string) error {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return err
	case !info.IsDir():
		return s.readFile(path)
	}
	s.ReadDirectory(Directory(path))
	return nil
}

// ReadDirectory adds the proofs of a directory, if it exists, and rejects what it cannot read.
func (s *Set) ReadDirectory(d Directory) {
	files, err := d.list()
	if err != nil {
		s.Reject(string(d), err)
	}
	left := int64(MaxTotalBytes)
	s.readFiles(d, files.unsettled, &left)
	unsettled, unreadable := s.unsettled, s.unreadable
	s.readFiles(d, files.settled, &left)
	s.unsettled, s.unreadable = unsettled, unreadable // no result depends on a settled file
}

// readFiles adds the proofs of some files, until they exceed a number of bytes.
func (s *Set) readFiles(d Directory, names []string, left *int64) {
	for _, name := range names {
		proofs, err := d.read(name)
		if err != nil {
			s.Reject(d.path(name), err)
		}
		if info, err := os.Stat(d.path(name)); err == nil && len(proofs) > 0 {
			*left -= info.Size()
		}
		if *left < 0 {
			s.Reject(string(d), errTooMany)
			return
		}
		for _, p := range proofs {
			s.Add(p)
		}
	}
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
