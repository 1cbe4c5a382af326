package handover

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Prometheus remembers the keys of earlier releases, so none may change.
func TestKeysKeepTheirSpelling(t *testing.T) {
	h := &history.Subject{Key: history.Key{Group: "g", Topic: "t"}, Log: &lag.TopicView{ID: lag.TopicID{0xff}}}
	lost := []*lag.GroupPartitionView{{Lost: lag.KnownInt[lag.Count](2)}, {Lost: lag.KnownInt[lag.Count](3)}}
	for want, got := range map[Key]Key{
		"members/g":    WithMembers.Of("g"),
		"group/g":      WithoutMembers.Of("g"),
		"one-record/g": OneRecord.Of("g"),
		"doubt/g":      Doubt.Of("g"),
		"loss/g":       Loss.Of("g"),
		"pending/g":    PendingCommit.Of("g"),

		"stalled/a":          Stalled.Of("a"),
		"blocked/a":          Blocked.Of("a"),
		"deadline/a":         Deadline.Of("a"),
		"blocked/stalled/a/": Blocked.OfStall(Stalled.Of("stalled/a/")),
		"":                   Blocked.OfStall(""),

		"listener/t/g":                 Listener.Of(h),
		"retention/t/g":                Retention.Of(h),
		"pause/members/t/g":            PauseWithMembers.Of(h),
		"pause/empty/t/g":              PauseWithoutMembers.Of(h),
		"pause/members-one-record/t/g": OneRecordPauseWithMembers.Of(h),
		"pause/empty-one-record/t/g":   OneRecordPauseWithoutMembers.Of(h),

		"fault":      Fault,
		"unassigned": Unassigned,
		"lapsed":     Lapsed,
		"repeat":     Repeat,

		"lost/g/t/0@7+5":                       Lost(h, "0@7", lost),
		"cleared/_wAAAAAAAAAAAAAAAAAAAA/4/t/g": BoundaryOf(h, 4, 9).Key,
	} {
		if got != want {
			t.Errorf("got the key %q, want %q", got, want)
		}
	}
}
