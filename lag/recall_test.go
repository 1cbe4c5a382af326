package lag

import (
	"testing"
	"time"
)

// The listener of t hangs, and then loses its member. The group's other listener ends 20 seconds later.
func TestARecalledTopicCountsEachPartOfItsWaitOnce(t *testing.T) {
	const hangs, dropped, empty, length = 10 * minute, 11 * minute, 11*minute + 2*tick, 13 * minute
	tracker := NewTracker(Settings{Period: tick, Policy: Policy{CommitInterval: func(string) time.Duration { return minute }}})
	var position Offset
	var row GroupPartitionView
	for now := time.Duration(0); now <= length; now += tick {
		end := Offset(10 + 10*now/tick)
		if now <= hangs {
			position = end - 10
		}
		g := committed(position)
		if now < empty {
			g.Members, g.MemberList = KnownInt(1), []Member{{ID: "m"}}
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
