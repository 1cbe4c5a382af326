package forecast

import (
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// behindAfter is the age of the next unread record from which a group counts as behind.
const behindAfter = time.Minute

// fewOffsets is the lag that may consist of transaction markers alone.
const fewOffsets = 10

// age returns the age of a group's next record, if it has one.
func age(row *lag.GroupPartitionView) lag.Optional[time.Duration] {
	if row.LSOLagFor.IsKnown() {
		return row.LSOLagFor
	}
	return row.HWMLagFor
}

// stuck reports whether a group makes no progress on a partition.
func stuck(row *lag.GroupPartitionView) bool {
	return row.State == lag.StateStopped || row.State == lag.StateBlocked || row.State == lag.StateLost || row.State == lag.StateInactive
}

// behind reports whether a group has had a record to read for some time, be it behind an
// open transaction.
func behind(row *lag.GroupPartitionView) bool {
	switch unread := value(row.HWMLag) - lag.Count(row.Empty); {
	case unread <= 0 || row.Unassigned && row.State != lag.StateStopped:
		return false
	case row.State == lag.StateStopped || row.State == lag.StateBlocked:
		return true
	case value(age(row)) < behindAfter || row.State == lag.StateCaughtUp:
		return false
	default:
		return row.RecordSeen || unread > fewOffsets || value(row.HWMLag) > value(row.LSOLag)
	}
}

// next returns the offset of a group's next record.
func next(row *lag.GroupPartitionView) lag.Offset {
	return value(row.Committed) + lag.Offset(value(row.Lost)) + lag.Offset(row.Empty)
}

// topicOf returns a topic of a view, or nil.
func topicOf(view *lag.View, name string) *lag.TopicView {
	i, found := slices.BinarySearchFunc(view.Topics, name, func(t lag.TopicView, name string) int { return strings.Compare(t.Name, name) })
	if !found {
		return nil
	}
	return &view.Topics[i]
}

// partitionOf returns a partition of a topic, or nil.
func partitionOf(t *lag.TopicView, number int32) *lag.PartitionView {
	if i := int(number); i >= 0 && i < len(t.Partitions) && t.Partitions[i].Number == number {
		return &t.Partitions[i]
	}
	i, found := slices.BinarySearchFunc(t.Partitions, number, func(p lag.PartitionView, n int32) int { return int(p.Number) - int(n) })
	if !found {
		return nil
	}
	return &t.Partitions[i]
}
