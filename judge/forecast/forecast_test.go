package forecast

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

const period = 10 * time.Second

// tracker forecasts consecutive views.
type tracker struct{ store history.Store }

func (t *tracker) Observe(view *lag.View) *Set {
	t.store.Observe(view, time.Minute)
	return From(view, &t.store)
}

// log is a partition with one group. One record arrives per second.
type log struct {
	start, committed, end lag.Offset
}

func viewOf(sweep int, topic string, id byte, logs ...log) *lag.View {
	t, g := lag.TopicView{Name: topic, ID: lag.TopicID{id}}, lag.GroupTopicView{Topic: topic}
	for i, l := range logs {
		behind := lag.Count(l.end - max(l.start, l.committed))
		t.Partitions = append(t.Partitions, lag.PartitionView{Number: int32(i), LogStart: lag.KnownInt(l.start), LastStable: lag.KnownInt(l.end), HighWatermark: lag.KnownInt(l.end)})
		g.Partitions = append(g.Partitions, lag.GroupPartitionView{
			Partition: int32(i), Committed: lag.KnownInt(l.committed), LSOLag: lag.KnownInt(behind), HWMLag: lag.KnownInt(behind), Lost: lag.KnownInt(lag.Count(max(0, l.start-l.committed))),
			LSOLagFor: lag.KnownInt(time.Duration(behind) * time.Second), State: lag.StateConsuming, HasUnread: behind > 0,
		})
	}
	return &lag.View{
		Ended: time.Unix(1e9, 0).Add(time.Duration(sweep) * period), Period: period,
		Topics: []lag.TopicView{t}, Groups: []lag.GroupView{{Name: "app", Topics: []lag.GroupTopicView{g}}},
	}
}

// One partition falls behind while the other one drains faster, so the total lag shrinks.
func TestSkewIsNotHidden(t *testing.T) {
	var tracker tracker
	var f *Forecast
	for sweep := range 150 {
		n := lag.Offset(sweep)
		f = tracker.Observe(viewOf(sweep, "orders", 1, log{committed: 8 * n, end: 100 + 10*n}, log{committed: 30 * n, end: 10_000 + 10*n})).Of("app", "orders")
	}
	if len(f.Notable) != 1 || f.Notable[0].Row.Partition != 0 || f.Notable[0].FallingFor == 0 || f.CatchUp.IsKnown() {
		t.Errorf("partitions %+v, topic %v", f.Notable, f.CatchUp)
	}
}

func TestOnlySubjectsThatAreBehindOrSkippedHaveAForecast(t *testing.T) {
	var tracker tracker
	for sweep, step := range []struct {
		log
		state           lag.GroupState
		behind, waiting bool
		deleted         lag.Count
	}{
		{log{committed: 0, end: 10}, lag.StateConsuming, false, false, 0},
		{log{committed: 10, end: 1000}, lag.StateConsuming, true, false, 0},
		{log{committed: 10, end: 1000}, lag.StateBlocked, true, true, 0},
		{log{committed: 10, end: 1000}, lag.StateStopped, true, true, 0},
		{log{start: 400, committed: 1000, end: 1000}, lag.StateCaughtUp, false, false, 390},
	} {
		view := viewOf(sweep, "orders", 1, step.log)
		view.Groups[0].Topics[0].Partitions[0].State = step.state
		f := tracker.Observe(view).Of("app", "orders")
		if f == nil != (sweep == 0) || (f != nil && (f.Behind != step.behind || f.Waiting != step.waiting || f.Deleted != step.deleted)) {
			t.Errorf("sweep %d: %+v", sweep, f)
		}
	}
}

// BenchmarkTracker has 100,000 committed offsets, of which 40% are behind.
func BenchmarkTracker(b *testing.B) {
	view := viewOf(0, "orders", 1, make([]log, 20)...)
	view.Groups = nil
	for i := range 5000 {
		l := log{committed: 1000, end: 1020}
		if i%10 >= 6 {
			l.end = 1300
		}
		logs := make([]log, 20)
		for j := range logs {
			logs[j] = l
		}
		g := viewOf(0, "orders", 1, logs...).Groups[0]
		g.Name = fmt.Sprint("group-", i)
		view.Groups = append(view.Groups, g)
	}
	heap := func() float64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return float64(stats.HeapAlloc) / (1 << 20)
	}
	var tracker tracker
	var set *Set
	var waits []Wait
	before := heap()
	b.ReportAllocs()
	for b.Loop() {
		view.Ended = view.Ended.Add(period)
		set, waits = tracker.Observe(view), Waits(view, waits)
	}
	b.ReportMetric(heap()-before, "MiB-heap")
	runtime.KeepAlive([]any{&tracker, set, waits, view})
}
