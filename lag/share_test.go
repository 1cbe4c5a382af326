package lag

import "testing"

func TestSharePosition(t *testing.T) {
	type sweep struct {
		start, end Offset
		lag        Count
	}
	for reason, c := range map[string]struct {
		sweeps []sweep
		want   Offset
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
			m = m.advance(i > 0, SharePartition{Start: KnownInt(s.start), Lag: KnownInt(s.lag)}, KnownInt(s.end))
		}
		if m.next != c.want {
			t.Errorf("%s: position %d, want %d", reason, m.next, c.want)
		}
	}
}

// The group has acknowledged everything before an open transaction of 500 records.
func TestAShareGroupHasItsOwnIsolationLevel(t *testing.T) {
	for readCommitted, want := range map[bool]struct {
		state   GroupState
		backlog Count
	}{false: {StateStopped, 500}, true: {StateBlocked, 0}} {
		g := Group{Name: "queue", Type: ShareGroup, Members: KnownInt(1), ShareReadCommitted: readCommitted, Shares: Known([]TopicShares{{
			Topic: "t", Partitions: []SharePartition{{Start: KnownInt[Offset](0), Lag: KnownInt[Count](500)}},
		}})}
		tracker := NewTracker(Settings{Period: tick})
		var row GroupPartitionView
		for now := 0.0; now <= 70; now += 10 {
			s := sampled(now, topic(1, four(now, 0, 0, 5, 505, 505)), g)
			for _, f := range tracker.WantFetches(&s) {
				s.Topics[0].Partitions[0].Fetches = []Fetch{{From: f.From, Until: 505, All: 500}}
			}
			row = tracker.Observe(s).Groups[0].ShareTopics[0].Partitions[0]
		}
		if row.State != want.state || row.LSOLag != KnownInt(want.backlog) {
			t.Errorf("read_committed %t: %s with a backlog of %d, want %+v", readCommitted, row.State, row.LSOLag.OrZero(), want)
		}
	}
}
