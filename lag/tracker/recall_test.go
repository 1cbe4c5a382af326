package tracker

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// The listener of t hangs, and then loses its member. The group's other listener ends 20 seconds later.
func TestARecalledTopicCountsEachPartOfItsWaitOnce(t *testing.T) {
	const hangs, dropped, empty, length = 10 * minute, 11 * minute, 11*minute + 2*tick, 13 * minute
	tracker := New(lag.Settings{Period: tick, Policy: lag.Policy{CommitInterval: func(string) time.Duration { return minute }}})
	var position lag.Offset
	var row lag.GroupPartitionView
	for now := time.Duration(0); now <= length; now += tick {
		end := lag.Offset(10 + 10*now/tick)
		if now <= hangs {
			position = end - 10
		}
		g := committed(position)
		if now < empty {
			g.Members, g.MemberList = lag.KnownInt(1), []lag.Member{{ID: "m"}}
			g.Assignment = assignedTo(0, "refunds", "t")
		}
		if now >= dropped && now < empty {
			g.Assignment = assignedTo(0, "refunds")
		}
		view := tracker.Observe(sampled(now.Seconds(), topic(1, four(now.Seconds(), 0, 0, end, end, end)), g))
		row = view.Groups[0].Topics[0].Partitions[0]
	}
	const besideTheOtherListener = tick // between the two sweeps that saw only that listener
	if want := length - hangs - besideTheOtherListener; row.WaitingFor != want || row.UnassignedFor != besideTheOtherListener {
		t.Errorf("it has waited for %v and been unassigned for %v, want %v and %v", row.WaitingFor, row.UnassignedFor, want, besideTheOtherListener)
	}
}
