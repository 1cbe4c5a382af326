package tracker

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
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
		"no backlog":            {behind: 50, others: 1, want: 10*minute - tick},
		"another member's":      {behind: 300, others: 1, anotherMember: true, want: 10*minute - tick},
		"it omits a single one": {behind: 300, others: 2, want: 10*minute - tick},
	} {
		tracker := New(lag.Settings{Period: tick})
		var view *lag.View
		for sweep := range lag.Offset(last + 1) {
			now, end := float64(10*sweep), 1000+10*sweep
			g := committed(1000 + 10*min(sweep, warmUp))
			g.Members, g.MemberList, g.Assignment = lag.KnownInt(2), make([]lag.Member, 2), assignedTo(0, "t")
			partitions := []lag.Partition{four(now, 0, 0, end, end, end)}
			for p := range int32(c.others) {
				owner := 0
				if c.anotherMember {
					owner = 1
				}
				partitions = append(partitions, four(now, p+1, 0, end, end, end))
				g.Commits[0].Partitions = append(g.Commits[0].Partitions, lag.Commit{Partition: p + 1, Offset: lag.KnownInt(1000 + 10*min(sweep, last-10) - c.behind)})
				g.Assignment.OrZero()[0].Partitions = append(g.Assignment.OrZero()[0].Partitions, lag.AssignedPartition{Partition: p + 1, Member: owner})
			}
			view = tracker.Observe(sampled(now, topic(1, partitions...), g))
			row := view.Groups[0].Topics[0].Partitions[0]
			if stopped := row.State == lag.StateStopped; stopped != (row.IdleFor() >= minute) || (stopped && view.Groups[0].Topics[0].State != lag.StateStopped) {
				t.Fatalf("%s: %s after %v idle", reason, row.State, row.IdleFor())
			}
		}
		if got := view.Groups[0].Topics[0].Partitions[0].IdleFor(); got != c.want {
			t.Errorf("%s: idle for %v, want %v", reason, got, c.want)
		}
	}
}

func TestAnUnknownAgeProvesNoBacklog(t *testing.T) {
	start, h := time.Unix(1e9, 0), &history{}
	sweep := func(after time.Duration, end lag.Offset) {
		h.observe(end, &lag.Window{Sent: start.Add(after), Answered: start.Add(after)}, false)
	}
	sweep(0, 100)
	sweep(10*time.Minute, 200)
	sweep(11*time.Minute, 300) // the sweeps between these two missed the partition
	now := start.Add(11 * time.Minute)
	c := classifier{
		sample: &lag.Sample{Ended: now}, tracked: &groupTracker{first: start},
		topic: "t", topicTracker: &topicTracker{partitions: []partitionTracker{{history: h, readAt: now}}},
	}
	for committed, want := range map[lag.Offset]time.Duration{50: 11 * time.Minute, 150: time.Minute, 250: 0} {
		if got := c.ageAtCommit("t", &lag.GroupPartitionView{Committed: lag.KnownInt(committed)}); got != want {
			t.Errorf("offset %d is %v old, want %v", committed, got, want)
		}
	}
}
