package tracker

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/internal/lagtest"
)

func TestWhoCommitsItsLastRecord(t *testing.T) {
	tracker := New(lag.Settings{Period: lagtest.Tick, Policy: lag.Policy{CommitsLastRecord: func(group string) bool { return group == "declared" }}})
	tracker.groups["learned"], tracker.groups["ordinary"] = &groupTracker{style: styleLastRecord}, &groupTracker{}
	for group, want := range map[string]lag.Offset{"declared": 1, "learned": 1, "ordinary": 0, "new": 0} {
		if got := tracker.positionShift(group); got != want {
			t.Errorf("%s: %d, want %d", group, got, want)
		}
	}
}

func TestWhatMembersShow(t *testing.T) {
	type sweep struct {
		members int
		moved   bool
		waiting time.Duration
	}
	for reason, c := range map[string]struct {
		sweeps       []sweep
		selfAssigned bool
		starts       int
		served       time.Duration
	}{
		"it commits without members":      {sweeps: []sweep{{}, {moved: true}, {}}, selfAssigned: true},
		"it does not commit":              {sweeps: []sweep{{}, {}}},
		"the last commit of a member":     {sweeps: []sweep{{}, {members: 1}, {moved: true}}},
		"a member joins such a group":     {sweeps: []sweep{{}, {moved: true}, {members: 1, moved: true}}},
		"a member joins for waiting work": {sweeps: []sweep{{}, {members: 1, waiting: lagtest.Tick}}, starts: 1},
		"a wait is no service":            {sweeps: []sweep{{members: 1}, {members: 1}, {members: 1}, {members: 1, waiting: 3 * lagtest.Tick}}, served: 2 * lagtest.Tick},
	} {
		var m groupTracker
		for i, s := range c.sweeps {
			m.observeMembers(s.members, s.moved, s.waiting, lagtest.Start.Add(time.Duration(i)*lagtest.Tick))
		}
		if m.selfAssigned != c.selfAssigned || m.starts != c.starts || m.served != c.served {
			t.Errorf("%s: self-assigned %t, %d starts, served %v", reason, m.selfAssigned, m.starts, m.served)
		}
	}
}

func TestGroupsAreForgotten(t *testing.T) {
	for unread, want := range map[time.Duration]int{groupRetention: 1, groupRetention + 1: 0} {
		tracker := New(lag.Settings{Period: lagtest.Tick})
		tracker.groups["g"] = &groupTracker{read: lagtest.Start}
		if tracker.forgetGroups(lagtest.Start.Add(unread)); len(tracker.groups) != want {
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
