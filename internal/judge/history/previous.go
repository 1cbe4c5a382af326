package history

import (
	"cmp"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Package lag tracks the committed offsets, so a skip or a removal is measured against its previous
// view. An offset is copied only while the views lack it.

// lastKnown is a committed offset in the last view that had it together with its partition's offsets.
type lastKnown struct {
	committed lag.Offset
	lost      lag.Count // offsets between committed and the log start
	listed    Seconds   // when a view last showed that it exists
}

// measured reports whether a row, which may be nil, has all its offsets.
func measured(row *lag.GroupPartitionView) bool {
	return row != nil && row.State != "" && row.HWMLag.IsKnown()
}

// rowOf returns the row of a partition, or nil.
func rowOf(rows []lag.GroupPartitionView, partition int32) *lag.GroupPartitionView {
	if i := int(partition); i < len(rows) && rows[i].Partition == partition {
		return &rows[i]
	}
	i, found := slices.BinarySearchFunc(rows, partition, func(r lag.GroupPartitionView, n int32) int { return cmp.Compare(r.Partition, n) })
	if !found {
		return nil
	}
	return &rows[i]
}

// before returns a committed offset as it was last known before the present view.
func (s *Subject) before(partition int32) (last lastKnown, known bool) {
	if row := rowOf(s.previous, partition); measured(row) {
		return lastKnown{value(row.Committed), value(row.Lost), s.previousAt}, true
	}
	last, known = s.missing[partition]
	return last, known
}

// rewound reports whether a committed offset has decreased in the present view.
func (s *Subject) rewound(row *lag.GroupPartitionView) bool {
	last, known := s.before(row.Partition)
	return known && measured(row) && value(row.Committed) < last.committed
}

// replacePrevious makes the rows of the present view the previous ones, and copies the offsets that
// they lack.
func (s *Subject) replacePrevious(rows []lag.GroupPartitionView) {
	for i := range s.previous {
		if row := &s.previous[i]; measured(row) && !measured(rowOf(rows, row.Partition)) {
			if s.missing == nil {
				s.missing = make(map[int32]lastKnown)
			}
			s.missing[row.Partition], _ = s.before(row.Partition)
		}
	}
	for partition, last := range s.missing {
		if row := rowOf(rows, partition); measured(row) {
			delete(s.missing, partition)
		} else if row != nil {
			last.listed = s.now
			s.missing[partition] = last
		}
	}
	if len(s.missing) == 0 {
		s.missing = nil // a map keeps its size, and one failed sweep fills them all
	}
	s.previous, s.previousAt = rows, s.now
}
