package tracker

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestACommitKeepsOnlyTheFetchedRange(t *testing.T) {
	read := fetchTracker{from: 5, until: 9}
	for _, before := range []fetched{{read, 9, 0}, {read, 0, 7}, {read, 0, 0}} {
		m := commitTracker{committed: 5, read: &start, fetches: &before}
		if m.observe(6, new(start.Add(tick)), tick); m.fetched() != (fetched{fetchTracker: read}) || !m.advanced {
			t.Errorf("after %+v: %+v", before, m.fetched())
		}
	}
}

func TestWhoCommitsItsLastRecord(t *testing.T) {
	tracker := New(lag.Settings{Period: tick, Policy: lag.Policy{CommitsLastRecord: func(group string) bool { return group == "declared" }}})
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
		"a member joins for waiting work": {sweeps: []sweep{{}, {members: 1, waiting: tick}}, starts: 1},
		"a wait is no service":            {sweeps: []sweep{{members: 1}, {members: 1}, {members: 1}, {members: 1, waiting: 3 * tick}}, served: 2 * tick},
	} {
		var m groupTracker
		for i, s := range c.sweeps {
			m.observeMembers(s.members, s.moved, s.waiting, start.Add(time.Duration(i)*tick))
		}
		if m.selfAssigned != c.selfAssigned || m.starts != c.starts || m.served != c.served {
			t.Errorf("%s: self-assigned %t, %d starts, served %v", reason, m.selfAssigned, m.starts, m.served)
		}
	}
}

func TestGroupsAreForgotten(t *testing.T) {
	for unread, want := range map[time.Duration]int{groupRetention: 1, groupRetention + 1: 0} {
		tracker := New(lag.Settings{Period: tick})
		tracker.groups["g"] = &groupTracker{read: start}
		if tracker.forgetGroups(start.Add(unread)); len(tracker.groups) != want {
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
		"its start was not seen":        {commitTracker{watched: minute, waited: minute}, 0, 0},
		"records arrived at once":       {commitTracker{cycled: true, watched: minute, waited: 50 * time.Second, end: 50}, minute + tick, 50},
		"they arrived later":            {commitTracker{cycled: true, watched: minute, waited: 40 * time.Second, end: 50}, 50 * time.Second, 50},
		"a replay must match its input": {commitTracker{cycled: true, committed: 10, endAtCommit: 9000, end: 9500}, tick, 510},
		"or read a hundred offsets":     {commitTracker{cycled: true, committed: 10, endAtCommit: 9000, end: 9000}, tick, 110},
	} {
		c.read = &start
		if w := c.wait(start.Add(tick), tick); w.Length != c.length || w.Until != c.until || (w.Length > 0 && w.Resolution != 2*tick) {
			t.Errorf("%s: %+v", reason, w)
		}
	}
}
