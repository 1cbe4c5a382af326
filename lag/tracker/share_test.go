package tracker

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/internal/lagtest"
)

func TestSharePosition(t *testing.T) {
	type sweep struct {
		start, end lag.Offset
		lag        lag.Count
	}
	for reason, c := range map[string]struct {
		sweeps []sweep
		want   lag.Offset
	}{
		"the start offset trails the acknowledgement": {[]sweep{{0, 5, 0}}, 5},
		"a record arrives afterwards":                 {[]sweep{{0, 5, 0}, {0, 6, 1}}, 5},
		"so it is for a new exporter":                 {[]sweep{{0, 6, 1}}, 5},
		"records arrive between the two reads":        {[]sweep{{0, 10, 9}, {0, 20, 15}, {0, 30, 28}}, 1},
		"it catches up":                               {[]sweep{{0, 10, 9}, {0, 10, 0}}, 10},
		"it moves on":                                 {[]sweep{{0, 10, 9}, {4, 10, 3}}, 7},
		"it never moves back":                         {[]sweep{{0, 10, 0}, {4, 12, 5}}, 10},
		"unless it is reset":                          {[]sweep{{8, 10, 0}, {2, 10, 8}}, 2},
		"also to its old start offset":                {[]sweep{{0, 10, 0}, {0, 10, 10}, {0, 10, 10}}, 0},
		"a record arrives between the two reads":      {[]sweep{{0, 10, 0}, {0, 10, 1}, {0, 11, 1}}, 10},
		"the start offset is read after the end":      {[]sweep{{12, 10, 0}}, 10},
	} {
		var m sharePosition
		for i, s := range c.sweeps {
			m = m.advance(i > 0, lag.SharePartition{Start: lag.KnownInt(s.start), Lag: lag.KnownInt(s.lag)}, lag.KnownInt(s.end))
		}
		if m.next != c.want {
			t.Errorf("%s: position %d, want %d", reason, m.next, c.want)
		}
	}
}

// The group has acknowledged everything before an open transaction of 500 records.
func TestAShareGroupHasItsOwnIsolationLevel(t *testing.T) {
	for readCommitted, want := range map[bool]struct {
		state   lag.GroupState
		backlog lag.Count
	}{false: {lag.StateStopped, 500}, true: {lag.StateBlocked, 0}} {
		g := lag.Group{Name: "queue", Type: lag.ShareGroup, Members: lag.KnownInt(1), ShareReadCommitted: readCommitted, Shares: lag.Known([]lag.TopicShares{{
			Topic: "t", Partitions: []lag.SharePartition{{Start: lag.KnownInt[lag.Offset](0), Lag: lag.KnownInt[lag.Count](500)}},
		}})}
		tracker := New(lag.Settings{Period: lagtest.Tick})
		var row lag.GroupPartitionView
		for now := 0.0; now <= 70; now += 10 {
			s := lagtest.Sample(now, lagtest.Topic(1, lagtest.Read(now, 0, 0, 5, 505, 505)), g)
			for _, f := range tracker.WantFetches(&s) {
				s.Topics[0].Partitions[0].Fetches = []lag.Fetch{{From: f.From, Until: 505, All: 500}}
			}
			row = tracker.Observe(s).Groups[0].ShareTopics[0].Partitions[0]
		}
		if row.State != want.state || row.LSOLag != lag.KnownInt(want.backlog) {
			t.Errorf("read_committed %t: %s with a backlog of %d, want %+v", readCommitted, row.State, row.LSOLag.OrZero(), want)
		}
	}
}
