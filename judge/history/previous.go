package history

import (
	"time"

	"github.com/lso-exporter/lso-exporter/internal/sorted"
	"github.com/lso-exporter/lso-exporter/lag"
)

// previousView is what a skip or a removal is measured against. Package lag tracks the committed
// offsets, so an offset is copied only while the views lack it.
type previousView struct {
	rows    []lag.GroupPartitionView
	ended   time.Time
	missing map[int32]lastKnown // the committed offsets that rows lacks
}

// lastKnown is a committed offset in the last view that had the offset together with its partition's
// offsets.
type lastKnown struct {
	committed lag.Offset
	lost      lag.Count // offsets between committed and the log start
	measured  time.Time // the end of that view
	listed    time.Time // when a view last showed that the committed offset exists
}

// measured reports whether a row, which may be nil, has all its offsets.
func measured(row *lag.GroupPartitionView) bool {
	return row != nil && row.State != lag.StateUnknown && row.HWMLag.IsKnown()
}

// Row returns the row of a partition, or nil. The rows are sorted by partition.
func Row(rows []lag.GroupPartitionView, partition int32) *lag.GroupPartitionView {
	return sorted.Partition(rows, partition, func(r *lag.GroupPartitionView) int32 { return r.Partition })
}

// offset returns a committed offset as it was last known before the present view.
func (v *previousView) offset(partition int32) (last lastKnown, known bool) {
	if row := Row(v.rows, partition); measured(row) {
		return lastKnown{row.Committed.OrZero(), row.Lost.OrZero(), v.ended, v.ended}, true
	}
	last, known = v.missing[partition]
	return last, known
}

// rewound reports whether a committed offset has decreased in the present view.
func (v *previousView) rewound(row *lag.GroupPartitionView) bool {
	last, known := v.offset(row.Partition)
	return known && measured(row) && row.Committed.OrZero() < last.committed
}

// replace makes the rows of the present view the previous rows, and copies the offsets that they lack.
func (v *previousView) replace(rows []lag.GroupPartitionView, now time.Time) {
	for i := range v.rows {
		if row := &v.rows[i]; measured(row) && !measured(Row(rows, row.Partition)) {
			if v.missing == nil {
				v.missing = make(map[int32]lastKnown)
			}
			v.missing[row.Partition], _ = v.offset(row.Partition)
		}
	}
	for partition, last := range v.missing {
		if row := Row(rows, partition); measured(row) {
			delete(v.missing, partition)
		} else if row != nil {
			last.listed = now
			v.missing[partition] = last
		}
	}
	if len(v.missing) == 0 {
		v.missing = nil // a map keeps its size, and one failed sweep fills the maps of all subjects
	}
	v.rows, v.ended = rows, now
}
