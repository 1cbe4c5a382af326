package groupstate_test

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// The listener of t hangs, and then loses its member. The group's other listener ends 20 seconds later.
func TestARecalledTopicCountsEachPartOfItsWaitOnce(t *testing.T) {
	const hangs, dropped, empty, length = 10 * time.Minute, 11 * time.Minute, 11*time.Minute + 2*lagtest.Tick, 13 * time.Minute
	views := tracker.New(lag.Settings{Period: lagtest.Tick, Policy: lag.Policy{CommitInterval: func(string) time.Duration { return time.Minute }}})
	var position lag.Offset
	var row lag.GroupPartitionView
	for now := time.Duration(0); now <= length; now += lagtest.Tick {
		end := lag.Offset(10 + 10*now/lagtest.Tick)
		if now <= hangs {
			position = end - 10
		}
		g := lagtest.Committed(position)
		if now < empty {
			g.Members, g.MemberList = lag.KnownInt(1), []lag.Member{{ID: "m"}}
			g.Assignment = lagtest.AssignedTo(0, "refunds", "t")
		}
		if now >= dropped && now < empty {
			g.Assignment = lagtest.AssignedTo(0, "refunds")
		}
		view := views.Observe(lagtest.Sample(now.Seconds(), lagtest.Topic(1, lagtest.Read(now.Seconds(), 0, 0, end, end, end)), g))
		row = view.Groups[0].Topics[0].Partitions[0]
	}
	const besideTheOtherListener = lagtest.Tick // between the two sweeps that saw only that listener
	if want := length - hangs - besideTheOtherListener; row.WaitingFor != want || row.UnassignedFor != besideTheOtherListener {
		t.Errorf("it has waited for %v and been unassigned for %v, want %v and %v", row.WaitingFor, row.UnassignedFor, want, besideTheOtherListener)
	}
}
