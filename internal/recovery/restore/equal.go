package restore

import (
	"bytes"
	"cmp"
	"slices"
)

// equalRecords groups the saved records by content. It serves only writers without a
// manifest, and is built for the first of them.
type equalRecords struct {
	// sorted has the members of each group together. A group is the index of its first.
	sorted []*record
	// suspected counts the committed records that may be copies, by group.
	suspected map[int32]int32
	// only has the lookalikes of unlisted producers, or nil once one has committed twice.
	only map[int64]map[int32]int32
}

func newEqualRecords() equalRecords {
	return equalRecords{suspected: make(map[int32]int32), only: make(map[int64]map[int32]int32)}
}

func (e *equalRecords) find(records []*record, content fingerprint) (int32, bool) {
	if e.sorted == nil {
		e.build(records)
	}
	at, found := slices.BinarySearchFunc(e.sorted, content, func(r *record, f fingerprint) int { return bytes.Compare(r.content[:], f[:]) })
	return int32(at), found
}

func (e *equalRecords) build(records []*record) {
	e.sorted = slices.Clone(records)
	slices.SortFunc(e.sorted, func(a, b *record) int {
		return cmp.Or(bytes.Compare(a.content[:], b.content[:]), cmp.Compare(a.outcome, b.outcome), cmp.Compare(a.offset, b.offset))
	})
	group := 0
	for n, r := range e.sorted {
		if r.content != e.sorted[group].content {
			group = n
		}
		r.group, r.rank = int32(group), int32(n-group)
	}
}

func (e *equalRecords) members(group int32) []*record {
	rest := e.sorted[group:]
	if end := slices.IndexFunc(rest, func(r *record) bool { return r.group != group }); end >= 0 {
		return rest[:end]
	}
	return rest
}

func (e *equalRecords) suspect(lookalikes map[int32]int32, sign int32) {
	for group, count := range lookalikes {
		e.suspected[group] += sign * count
	}
}

// suspectIfOnly counts the lookalikes of a producer's only committed transaction. A
// restore never commits twice with one producer ID.
func (e *equalRecords) suspectIfOnly(producer int64, lookalikes map[int32]int32) {
	if earlier, repeated := e.only[producer]; repeated {
		e.suspect(earlier, -1)
		e.only[producer] = nil
		return
	}
	e.suspect(lookalikes, 1)
	e.only[producer] = lookalikes
}

func (e *equalRecords) unverified(r *record) bool { return r.rank < e.suspected[r.group] }
