package lag

import (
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
