package activity

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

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
		var r Record
		for i, s := range c.sweeps {
			r.observeMembers(Sweep{At: lagtest.Start.Add(time.Duration(i) * lagtest.Tick), Members: lag.KnownInt(s.members), Moved: s.moved, Waiting: s.waiting})
		}
		if r.CommitsWithoutMembers != c.selfAssigned || r.Starts != c.starts || r.Served != c.served {
			t.Errorf("%s: self-assigned %t, %d starts, served %v", reason, r.CommitsWithoutMembers, r.Starts, r.Served)
		}
	}
}
