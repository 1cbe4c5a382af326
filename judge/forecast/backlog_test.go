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
