package restore

import (
	"bytes"
	"cmp"
	"slices"
	"sort"
)

// contentCounts counts records by their content.
type contentCounts map[contentHash]int32

// equalRecords finds saved records by content. It serves only writers without a
// manifest, and is built for the first of them.
type equalRecords struct {
	// sorted has the saved records in contentOrder.
	sorted []*record
	// suspected counts the committed records that may be copies.
	suspected contentCounts
	// only has the lookalikes of unlisted producers, or nil once one has committed twice.
	only map[int64]contentCounts
}

func newEqualRecords() equalRecords {
	return equalRecords{suspected: make(contentCounts), only: make(map[int64]contentCounts)}
}

// contentOrder puts equal records together, in the order in which copies are attributed to them.
func contentOrder(a, b *record) int {
	return cmp.Or(bytes.Compare(a.content[:], b.content[:]), cmp.Compare(a.outcome, b.outcome), cmp.Compare(a.offset, b.offset))
}

// index sorts the saved records on its first call.
func (e *equalRecords) index(records []*record) {
	if e.sorted == nil {
		e.sorted = slices.Clone(records)
		slices.SortFunc(e.sorted, contentOrder)
	}
}

// with returns the indexed records that have some content.
func (e *equalRecords) with(content contentHash) []*record {
	first, _ := slices.BinarySearchFunc(e.sorted, content, func(r *record, c contentHash) int { return bytes.Compare(r.content[:], c[:]) })
	rest := e.sorted[first:]
	return rest[:sort.Search(len(rest), func(n int) bool { return rest[n].content != content })]
}

func (e *equalRecords) suspect(lookalikes contentCounts, sign int32) {
	for content, count := range lookalikes {
		e.suspected[content] += sign * count
	}
}

// suspectIfOnly counts the lookalikes of a producer's only committed transaction. A
// restore never commits twice with one producer ID.
func (e *equalRecords) suspectIfOnly(producer int64, lookalikes contentCounts) {
	if earlier, repeated := e.only[producer]; repeated {
		e.suspect(earlier, -1)
		e.only[producer] = nil
		return
	}
	e.suspect(lookalikes, 1)
	e.only[producer] = lookalikes
}

// unverified reports whether a suspected copy is attributed to a record. Each accounts for one.
func (e *equalRecords) unverified(r *record) bool {
	copies := int(e.suspected[r.content])
	if copies == 0 {
		return false
	}
	rank, _ := slices.BinarySearchFunc(e.with(r.content), r, contentOrder)
	return rank < copies
}
