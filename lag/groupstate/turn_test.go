package groupstate_test

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// Partition 0 waits for almost ten minutes. Its member commits on other partitions until 100 s before the
// end. Each gets one offset per second.
func TestWorkOnABacklogRestartsAWait(t *testing.T) {
	const warmUp, last = 60, 120 // sweeps; the first ones date the records
	for reason, c := range map[string]struct {
		behind        lag.Offset
		others        int
		anotherMember bool
		want          time.Duration
	}{
		"a backlog half as old": {behind: 260, others: 1, want: 100 * time.Second},
		"a younger one":         {behind: 110, others: 1, want: 380 * time.Second},
		"no backlog":            {behind: 50, others: 1, want: 10*time.Minute - lagtest.Tick},
		"another member's":      {behind: 300, others: 1, anotherMember: true, want: 10*time.Minute - lagtest.Tick},
		"it omits a single one": {behind: 300, others: 2, want: 10*time.Minute - lagtest.Tick},
	} {
		views := tracker.New(lag.Settings{Period: lagtest.Tick})
		var view *lag.View
		for sweep := range lag.Offset(last + 1) {
			now, end := float64(10*sweep), 1000+10*sweep
			g := lagtest.Committed(1000 + 10*min(sweep, warmUp))
			g.Members, g.MemberList, g.Assignment = lag.KnownInt(2), make([]lag.Member, 2), lagtest.AssignedTo(0, "t")
			partitions := []lag.Partition{lagtest.Read(now, 0, 0, end, end, end)}
			for p := range int32(c.others) {
				owner := 0
				if c.anotherMember {
					owner = 1
				}
				partitions = append(partitions, lagtest.Read(now, p+1, 0, end, end, end))
				g.Commits[0].Partitions = append(g.Commits[0].Partitions, lag.Commit{Partition: p + 1, Offset: lag.KnownInt(1000 + 10*min(sweep, last-10) - c.behind)})
				g.Assignment.OrZero()[0].Partitions = append(g.Assignment.OrZero()[0].Partitions, lag.AssignedPartition{Partition: p + 1, Member: owner})
			}
			view = views.Observe(lagtest.Sample(now, lagtest.Topic(1, partitions...), g))
			row := view.Groups[0].Topics[0].Partitions[0]
			if stopped := row.State == lag.StateStopped; stopped != (row.IdleFor() >= time.Minute) || (stopped && view.Groups[0].Topics[0].State != lag.StateStopped) {
				t.Fatalf("%s: %s after %v idle", reason, row.State, row.IdleFor())
			}
		}
		if got := view.Groups[0].Topics[0].Partitions[0].IdleFor(); got != c.want {
			t.Errorf("%s: idle for %v, want %v", reason, got, c.want)
		}
	}
}
