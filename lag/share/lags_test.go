package share_test

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

func TestShareGroupsUseTheBrokersFigures(t *testing.T) {
	g := lag.Group{Name: "g", Type: lag.ShareGroup, ProtocolType: "share", Shares: lag.Known([]lag.TopicShares{{Topic: "t", Partitions: []lag.SharePartition{
		{Partition: 0}, {Partition: 1, Start: lag.KnownInt(lag.Offset(5)), Lag: lag.KnownInt(lag.Count(6))},
	}}})}
	v := tracker.New(lag.Settings{Period: lagtest.Tick}).Observe(lagtest.Sample(0, lagtest.Topic(1, lagtest.Read(0, 0, 0, 9, 9, 9), lagtest.Read(0, 1, 0, 9, 9, 9)), g)).Groups[0]
	if len(v.Shares) != 2 || v.Shares[0].Start.IsKnown() || v.Shares[1].Start != lag.KnownInt(lag.Offset(5)) || v.Shares[1].Lag != lag.KnownInt(lag.Count(6)) {
		t.Errorf("shares %+v", v.Shares)
	}
	if len(v.Topics) > 0 || v.Uncommitted.IsKnown() || v.Orphans.IsKnown() {
		t.Errorf("a share group has no commits: %+v", v)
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
		views := tracker.New(lag.Settings{Period: lagtest.Tick})
		var row lag.GroupPartitionView
		for now := 0.0; now <= 70; now += 10 {
			s := lagtest.Sample(now, lagtest.Topic(1, lagtest.Read(now, 0, 0, 5, 505, 505)), g)
			for _, f := range views.WantFetches(&s) {
				s.Topics[0].Partitions[0].Fetches = []lag.Fetch{{From: f.From, Until: 505, All: 500}}
			}
			row = views.Observe(s).Groups[0].ShareTopics[0].Partitions[0]
		}
		if row.State != want.state || row.LSOLag != lag.KnownInt(want.backlog) {
			t.Errorf("read_committed %t: %s with a backlog of %d, want %+v", readCommitted, row.State, row.LSOLag.OrZero(), want)
		}
	}
}
