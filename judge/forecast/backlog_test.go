package forecast

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestBacklog(t *testing.T) {
	const unknown = -1
	type row = lag.GroupPartitionView
	// The group is 100 behind on the first partition. Each case amends the second one, where it is 30 behind.
	for reason, c := range map[string]struct {
		amend func(*lag.View, *lag.GroupTopicView, *row)
		want  lag.Count
	}{
		"the lag":          {func(*lag.View, *lag.GroupTopicView, *row) {}, 130},
		"known markers":    {func(_ *lag.View, _ *lag.GroupTopicView, r *row) { r.Empty = 4 }, 126},
		"counted records":  {func(_ *lag.View, _ *lag.GroupTopicView, r *row) { r.Readable = lag.KnownInt[lag.Count](7) }, 107},
		"nothing readable": {func(_ *lag.View, _ *lag.GroupTopicView, r *row) { r.HasUnread = false }, 100},
		"read_uncommitted": {func(_ *lag.View, t *lag.GroupTopicView, r *row) {
			t.ReadUncommitted, r.HWMLag, r.Empty = true, lag.KnownInt[lag.Count](50), 2
		}, 148},
		"no commit on the last":  {func(_ *lag.View, t *lag.GroupTopicView, _ *row) { t.Partitions = t.Partitions[:1] }, 100},
		"no commit on the first": {func(_ *lag.View, t *lag.GroupTopicView, _ *row) { t.Partitions = t.Partitions[1:] }, 30},
		"no commit at all":       {func(_ *lag.View, t *lag.GroupTopicView, _ *row) { t.Partitions = nil }, 1},
		"it has left":            {func(_ *lag.View, t *lag.GroupTopicView, _ *row) { t.Left = true }, 0},
		"an unread commit":       {func(_ *lag.View, _ *lag.GroupTopicView, r *row) { r.State = lag.StateUnknown }, unknown},
		"an unread partition": {func(v *lag.View, _ *lag.GroupTopicView, _ *row) {
			v.Topics[0].Partitions[1].LastStable = lag.OptionalInt[lag.Offset]{}
		}, unknown},
		"an unread topic": {func(v *lag.View, _ *lag.GroupTopicView, _ *row) { v.Topics[0].Unreadable = true }, unknown},
		"a sidecar":       {func(v *lag.View, _ *lag.GroupTopicView, _ *row) { v.Coverage.Scoped = true }, unknown},
	} {
		view := viewOf(0, "orders", 1, log{end: 100}, log{end: 30})
		topic := &view.Groups[0].Topics[0]
		c.amend(view, topic, &topic.Partitions[1])
		got, known := Backlog(view, &view.Groups[0], topic).Get()
		if !known {
			got = unknown
		}
		if got != c.want {
			t.Errorf("%s: %d, want %d", reason, got, c.want)
		}
	}
}

func TestAShareGroupsBacklog(t *testing.T) {
	// The log ends at 100, and a Fetch has found a marker at the group's position.
	for reason, c := range map[string]struct {
		start, position lag.Offset
		reported        lag.Count
		hasUnread       bool
		want            lag.Count
	}{
		"a released record may lie before the marker":      {start: 90, position: 99, reported: 1, want: 1},
		"one released record may lie after the marker":     {start: 90, position: 90, reported: 1, hasUnread: true, want: 1},
		"everything before the marker is acknowledged":     {start: 99, position: 99, reported: 1, want: 0},
		"the start offset trails the last acknowledgement": {start: 90, position: 100, want: 0},
	} {
		for _, readUncommitted := range []bool{false, true} {
			view := viewOf(0, "orders", 1, log{end: 100})
			g, reported := &view.Groups[0], lag.KnownInt(c.reported)
			g.Type, g.ReadUncommitted = lag.ShareGroup, readUncommitted
			g.Shares = []lag.ShareView{{Topic: "orders", SharePartition: lag.SharePartition{Start: lag.KnownInt(c.start), Lag: reported}}}
			row := &g.Topics[0].Partitions[0]
			row.Committed, row.LSOLag, row.HWMLag = lag.KnownInt(c.position), reported, reported
			row.Empty, row.HasUnread = uint32(c.reported), c.hasUnread
			if got := Backlog(view, g, &g.Topics[0]); got != lag.KnownInt(c.want) {
				t.Errorf("%s, read_uncommitted %t: %v, want %d", reason, readUncommitted, got, c.want)
			}
		}
	}
}
