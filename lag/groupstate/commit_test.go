package groupstate

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/activity"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

func TestGroupsAreForgotten(t *testing.T) {
	for unread, want := range map[time.Duration]int{groupRetention: 1, groupRetention + 1: 0} {
		tracker := New(&lag.Settings{}, nil)
		tracker.groups["g"] = &groupTracker{seen: activity.Record{Read: lagtest.Start}}
		if tracker.Expire(&lag.View{Ended: lagtest.Start.Add(unread)}); len(tracker.groups) != want {
			t.Errorf("after %v: %d groups", unread, len(tracker.groups))
		}
	}
}

func TestTheWaitThatACommitEnds(t *testing.T) {
	for reason, c := range map[string]struct {
		commitTracker
		length time.Duration
		until  int64
	}{
		"its start was not seen":        {commitTracker{watched: time.Minute, waited: time.Minute}, 0, 0},
		"records arrived at once":       {commitTracker{cycled: true, watched: time.Minute, waited: 50 * time.Second, end: 50}, time.Minute + lagtest.Tick, 50},
		"they arrived later":            {commitTracker{cycled: true, watched: time.Minute, waited: 40 * time.Second, end: 50}, 50 * time.Second, 50},
		"a replay must match its input": {commitTracker{cycled: true, committed: 10, endAtCommit: 9000, end: 9500}, lagtest.Tick, 510},
		"or read a hundred offsets":     {commitTracker{cycled: true, committed: 10, endAtCommit: 9000, end: 9000}, lagtest.Tick, 110},
	} {
		c.read = &lagtest.Start
		if w := c.wait(lagtest.Start.Add(lagtest.Tick), lagtest.Tick); w.Length != c.length || w.Until != c.until || (w.Length > 0 && w.Resolution != 2*lagtest.Tick) {
			t.Errorf("%s: %+v", reason, w)
		}
	}
}

func TestTheOldestRecordDatesAWaitThatBeganEarlier(t *testing.T) {
	for reason, c := range map[string]struct {
		commitTracker
		want time.Duration
	}{
		"a nightly pause":       {commitTracker{waited: 90 * time.Minute}, 20 * time.Hour},
		"perhaps a backfill":    {commitTracker{waited: 90*time.Minute - 1}, 90*time.Minute - 1},
		"its start was watched": {commitTracker{waited: 2 * time.Hour, cycled: true}, 2 * time.Hour},
	} {
		if c.backdate(20 * time.Hour); c.waited != c.want {
			t.Errorf("%s: %v, want %v", reason, c.waited, c.want)
		}
	}
}

func TestARewindIsNoAdvance(t *testing.T) {
	for offset, want := range map[lag.Offset]bool{6: true, 4: false} {
		m := commitTracker{committed: 5, read: &lagtest.Start}
		if m.observe(offset, new(lagtest.Start.Add(lagtest.Tick)), lagtest.Tick); m.advanced != want {
			t.Errorf("from 5 to %d: advanced is %t", offset, m.advanced)
		}
	}
}
