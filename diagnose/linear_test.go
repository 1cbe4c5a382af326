//go:build unix

package diagnose

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"syscall"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// wideIncident returns a view with one group per topic. All groups are stopped, or all are blocked.
func wideIncident(groups int, state lag.GroupState, verdict lag.Verdict) *lag.View {
	offset, count := lag.KnownInt[lag.Offset], lag.KnownInt[lag.Count]
	p := lag.PartitionView{LogStart: offset(0), LastStable: offset(100), HighWatermark: offset(100)}
	row := lag.GroupPartitionView{
		Committed: offset(1), LSOLag: count(99), HWMLag: count(99), LSOLagFor: lag.KnownInt(time.Hour),
		State: state, HasUnread: true, RecordSeen: true, WaitingFor: time.Hour,
	}
	if state == lag.StateBlocked {
		p.HighWatermark, p.Below, p.StalledFor = offset(200), true, time.Hour
		row = lag.GroupPartitionView{Committed: offset(100), LSOLag: count(0), HWMLag: count(100), State: state, Waits: true}
	}
	v := &lag.View{Ended: noon, Period: 10 * time.Second, Cluster: lag.Known(lag.Cluster{})}
	for i := range groups {
		name := fmt.Sprintf("n%06d", i)
		if p.Below {
			p.Blocker = &lag.Blocker{Verdict: verdict, Reason: lag.ReasonNone, TransactionalID: name, Age: time.Hour}
		}
		topic := lag.GroupTopicView{Topic: name, State: state, LSOLag: row.LSOLag, HWMLag: row.HWMLag, Partitions: []lag.GroupPartitionView{row}}
		v.Topics = append(v.Topics, lag.TopicView{Name: name, Partitions: []lag.PartitionView{p}})
		v.Groups = append(v.Groups, lag.GroupView{Name: name, Members: lag.KnownInt(1), Topics: []lag.GroupTopicView{topic}})
	}
	return v
}

// userTime returns the CPU time of the process, which other load on the machine barely changes.
func userTime(t *testing.T) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		t.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano())
}

// One large report should cost as much as many small ones with the same number of groups.
func TestReportsTakeLinearTime(t *testing.T) {
	const (
		small, large = 250, 10_000
		// The margins cover cache misses and the resolution of CPU time.
		factor, resolution = 4, 100 * time.Millisecond
	)
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	policy := condition.Policy{Objective: func(string) condition.Objective { return condition.Objective{Age: 10 * time.Minute} }}
	for _, c := range matrix.Sample([]struct {
		state    lag.GroupState
		verdict  lag.Verdict
		selected []string
	}{
		{lag.StateStopped, "", nil},
		{lag.StateBlocked, lag.Hanging, nil},
		{lag.StateBlocked, lag.OngoingTransaction, []string{"n000007"}},
	}, 3) {
		cost := func(groups int) time.Duration {
			w := NewWatch(Options{Unending: true, Selection: Selection{Groups: c.selected}, HeldAfter: 10 * time.Second, StillAfter: time.Minute})
			w.See(judge.New(judge.Options{Conditions: policy}).Next(wideIncident(groups, c.state, c.verdict)))
			runtime.GC()
			began := userTime(t)
			for range large / groups {
				if report := w.Report(); report.Status != HeldBack {
					t.Fatalf("%v: %s", c, report.Summary)
				}
			}
			return userTime(t) - began
		}
		if many, one := cost(small), cost(large); one > factor*many+resolution {
			t.Errorf("%v: one report on %d groups takes %v, and reports on %d at a time take %v", c, large, one, small, many)
		}
	}
}
