package lag

import (
	"hash/crc64"
	"iter"
	"slices"
)

// IDSet is an immutable set of transactional IDs. It keeps only their checksums, because a cluster can
// have hundreds of thousands of long IDs. The zero value is empty.
type IDSet struct{ sorted []uint64 }

var checksums = crc64.MakeTable(crc64.ECMA)

func checksum(id string) uint64 { return crc64.Checksum([]byte(id), checksums) }

// NewIDSet returns the set of some IDs.
func NewIDSet(ids iter.Seq[string]) (s IDSet) {
	for id := range ids {
		s.sorted = append(s.sorted, checksum(id))
	}
	slices.Sort(s.sorted)
	return s
}

// Has reports whether the set has an ID.
func (s IDSet) Has(id string) bool {
	_, found := slices.BinarySearch(s.sorted, checksum(id))
	return found
}
