package lag

import (
	"fmt"
	"testing"
	"time"
)

// A group's sums and maxima cover all its topics, and are absent if any part is
// unknown.
func TestGroupSums(t *testing.T) {
	row := func(lso, hwm Count, age time.Duration) GroupPartitionView {
		return GroupPartitionView{LSOLag: KnownInt(lso), HWMLag: KnownInt(hwm), LSOLagFor: KnownInt(age), HWMLagFor: KnownInt(2 * age)}
	}
	orders := TopicSums("orders", []GroupPartitionView{row(3, 4, time.Second), row(1, 1, 3*time.Second)})
	read := TopicSums("read", []GroupPartitionView{{LSOLag: KnownInt(Count(0)), HWMLag: KnownInt(Count(0))}})
	unread := TopicSums("unread", []GroupPartitionView{row(5, 5, time.Second), {Committed: KnownInt(Offset(1))}})
	for _, c := range []struct {
		reason         string
		topics         []GroupTopicView
		lso, hwm       OptionalInt[Count]
		lsoFor, hwmFor OptionalInt[time.Duration]
	}{
		{reason: "no commit"},
		{"one topic", []GroupTopicView{orders}, KnownInt(Count(4)), KnownInt(Count(5)), KnownInt(3 * time.Second), KnownInt(6 * time.Second)},
		{"a topic on which nothing is readable", []GroupTopicView{orders, read}, KnownInt(Count(4)), KnownInt(Count(5)), KnownInt(3 * time.Second), KnownInt(6 * time.Second)},
		{"a partition that was not read", []GroupTopicView{orders, unread}, OptionalInt[Count]{}, OptionalInt[Count]{}, OptionalInt[time.Duration]{}, OptionalInt[time.Duration]{}},
	} {
		g := GroupView{Topics: c.topics}
		if g.LSOLag() != c.lso || g.HWMLag() != c.hwm || g.LSOLagFor() != c.lsoFor || g.HWMLagFor() != c.hwmFor {
			t.Errorf("%s: %v %v %v %v", c.reason, g.LSOLag(), g.HWMLag(), g.LSOLagFor(), g.HWMLagFor())
		}
	}
}

func TestMaxAge(t *testing.T) {
	second, nothing := KnownInt(time.Second), OptionalInt[time.Duration]{}
	row := func(lag Count, age OptionalInt[time.Duration]) GroupPartitionView {
		return GroupPartitionView{LSOLag: KnownInt(lag), LSOLagFor: age}
	}
	behindMarker := row(1, nothing)
	behindMarker.Readable = KnownInt(Count(0))
	for _, c := range []struct {
		reason string
		rows   []GroupPartitionView
		want   OptionalInt[time.Duration]
	}{
		{"the greatest", []GroupPartitionView{row(3, second), row(5, KnownInt(time.Minute))}, KnownInt(time.Minute)},
		{"one that has read everything counts as 0", []GroupPartitionView{row(0, KnownInt(time.Duration(0)))}, KnownInt(time.Duration(0))},
		{"one that waits for a transaction does not count", []GroupPartitionView{row(0, nothing), row(3, second)}, second},
		{"one behind a marker does not count", []GroupPartitionView{behindMarker, row(3, second)}, second},
		{"an unknown age makes the maximum unknown", []GroupPartitionView{row(3, nothing), row(3, second)}, nothing},
		{"one whose lag is unknown withholds the greatest", []GroupPartitionView{{}, row(3, second)}, nothing},
		{"no partition has an age", []GroupPartitionView{row(0, nothing)}, nothing},
	} {
		if got := maxAge(c.rows, lsoAge); got != c.want {
			t.Errorf("%s: %v, want %v", c.reason, fmt.Sprint(got), fmt.Sprint(c.want))
		}
	}
}
