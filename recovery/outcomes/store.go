package outcomes

import (
	"cmp"
	"maps"
	"slices"

	"github.com/klauspost/compress/s2"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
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
	return &kept{key: p.Key, file: p.FileName(), compressed: slices.Clone(s2.EncodeBetter(nil, encoded))}, nil
}

func (k *kept) encoded() []byte {
	encoded, _ := s2.Decode(nil, k.compressed) // pack has encoded it
	return encoded
}

// store holds the proofs on the hangs of each partition.
type store struct{ byPlace map[place][]*kept }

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
	return slicesx.Find(s.byPlace[at], func(k *kept) bool { return k.key == key })
}

// list returns the selected proofs, by partition and start offset.
func (s *store) list(selected func(proof.Key) bool) []*kept {
	list := slices.DeleteFunc(s.all(), func(k *kept) bool { return !selected(k.key) })
	slices.SortFunc(list, func(a, b *kept) int { return a.key.Compare(b.key) })
	return list
}

func (s *store) unsaved() []*kept {
	return slices.DeleteFunc(s.all(), func(k *kept) bool { return k.saved })
}

func (s *store) files() map[string]bool {
	names := make(map[string]bool)
	for _, k := range s.all() {
		names[k.file] = true
	}
	return names
}

// shrink drops proofs until the others fit: first the saved ones, and the largest of each sort. It reports
// whether it dropped one that was not saved.
func (s *store) shrink() (lost bool) {
	all := s.all()
	slices.SortFunc(all, func(a, b *kept) int { return cmp.Compare(len(a.compressed), len(b.compressed)) })
	saved := slices.DeleteFunc(slices.Clone(all), func(k *kept) bool { return !k.saved })
	all = append(slices.DeleteFunc(all, func(k *kept) bool { return k.saved }), saved...)
	excess, total := make(map[*kept]bool), 0
	for _, k := range all {
		total += len(k.compressed)
		if total > maxKeptBytes && !k.undelivered {
			excess[k], lost = true, lost || !k.saved
		}
	}
	for at, list := range s.byPlace {
		s.byPlace[at] = slices.DeleteFunc(list, func(k *kept) bool { return excess[k] })
	}
	return lost
}
