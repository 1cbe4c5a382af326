package outcomes

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/klauspost/compress/s2"

	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// maxKeptBytes limits the compressed proofs in memory, so that a sidecar stays within 64 MiB.
const maxKeptBytes = 8 << 20

// kept is one proof in memory.
type kept struct {
	key         proof.Key
	file        string
	compressed  []byte
	saved       bool // the directory has it
	undelivered bool // only it can deliver some records
}

func pack(p *proof.Proof) (*kept, error) {
	encoded, err := p.Encode()
	if err != nil {
		return nil, err
	}
	//lint:ignore SA1019 the blocks never leave memory, and another format would change how many fit into maxKeptBytes.
	return &kept{key: p.Key, file: proof.FileName(p.ClusterID, p.TopicID, p.Key), compressed: slices.Clone(s2.EncodeBetter(nil, encoded))}, nil
}

func (k *kept) encoded() []byte {
	encoded, _ := s2.Decode(nil, k.compressed) // pack has encoded it
	return encoded
}

// store holds the proofs on the hangs of each partition.
type store struct {
	byPlace   map[place][]*kept
	directory proof.Directory
	triedAt   time.Time // the last attempt to write to it
}

// moveTo selects the directory that must have every proof.
func (s *store) moveTo(directory proof.Directory) {
	for _, k := range s.all() {
		k.saved = k.saved && directory == s.directory
	}
	s.directory, s.triedAt = directory, time.Time{}
}

func (s *store) all() []*kept { return slices.Concat(slices.Collect(maps.Values(s.byPlace))...) }

func (s *store) of(at place) []*kept { return slices.Clone(s.byPlace[at]) }

// put adds proofs, or replaces those on the same transactions.
func (s *store) put(at place, proofs []*kept) {
	if s.byPlace == nil {
		s.byPlace = make(map[place][]*kept)
	}
	for _, k := range proofs {
		s.byPlace[at] = append(slices.DeleteFunc(s.byPlace[at], func(old *kept) bool { return old.key == k.key }), k)
	}
}

// drop removes the proof on a transaction from memory.
func (s *store) drop(at place, key proof.Key) {
	if rest := slices.DeleteFunc(s.of(at), func(k *kept) bool { return k.key == key }); len(rest) > 0 {
		s.byPlace[at] = rest
	} else {
		delete(s.byPlace, at)
	}
}

// find returns the proof on a transaction, or nil.
func (s *store) find(at place, key proof.Key) *kept {
	if i := slices.IndexFunc(s.byPlace[at], func(k *kept) bool { return k.key == key }); i >= 0 {
		return s.byPlace[at][i]
	}
	return nil
}

// list returns the selected proofs, by partition and start offset.
func (s *store) list(selected func(proof.Key) bool) []*kept {
	list := slices.DeleteFunc(s.all(), func(k *kept) bool { return !selected(k.key) })
	slices.SortFunc(list, func(a, b *kept) int {
		return cmp.Or(strings.Compare(a.key.Topic, b.key.Topic), cmp.Compare(a.key.Partition, b.key.Partition), cmp.Compare(a.key.StartOffset, b.key.StartOffset))
	})
	return list
}

func (s *store) unsaved() []*kept {
	return slices.DeleteFunc(s.all(), func(k *kept) bool { return k.saved || s.directory == "" })
}

// unsavedSince reports whether the directory lacks a proof and has not been tried since a time.
func (s *store) unsavedSince(t time.Time) bool { return s.triedAt.Before(t) && len(s.unsaved()) > 0 }

func (s *store) files() map[string]bool {
	names := make(map[string]bool)
	for _, k := range s.all() {
		names[k.file] = true
	}
	return names
}

// shrink drops the largest proofs until the others fit, and reports whether it dropped any.
func (s *store) shrink() (dropped bool) {
	all := s.all()
	slices.SortFunc(all, func(a, b *kept) int { return cmp.Compare(len(a.compressed), len(b.compressed)) })
	excess, total := make(map[*kept]bool), 0
	for _, k := range all {
		total += len(k.compressed)
		if total > maxKeptBytes && !k.undelivered {
			excess[k] = true
		}
	}
	for at, list := range s.byPlace {
		s.byPlace[at] = slices.DeleteFunc(list, func(k *kept) bool { return excess[k] })
	}
	return len(excess) > 0
}

// unsavedWarning leaves out the name of the file that failed, so that the warning repeats less.
func unsavedWarning(directory proof.Directory, failure error) string {
	if cause, ofFile := errors.AsType[*fs.PathError](failure); ofFile {
		return "proof is kept only in memory: write to " + string(directory) + ": " + cause.Err.Error() + "; check transactions.proof_directory"
	}
	return "proof is kept only in memory: " + failure.Error()
}
