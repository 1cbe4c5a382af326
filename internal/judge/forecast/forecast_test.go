package forecast

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/history"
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
	state                 lag.GroupState // default: consuming
	record                bool
}

func viewOf(sweep int, topic string, id byte, logs ...log) *lag.View {
	t, g := lag.TopicView{Name: topic, ID: lag.TopicID{id}}, lag.GroupTopicView{Topic: topic}
	for i, l := range logs {
		behind := lag.Count(l.end - max(l.start, l.committed))
		if l.state == "" {
			l.state = lag.StateConsuming
		}
		t.Partitions = append(t.Partitions, lag.PartitionView{Number: int32(i), LogStart: lag.Known(l.start), LastStable: lag.Known(l.end), HighWatermark: lag.Known(l.end)})
		g.Partitions = append(g.Partitions, lag.GroupPartitionView{
			Partition: int32(i), Committed: lag.Known(l.committed), LSOLag: lag.Known(behind), HWMLag: lag.Known(behind), Lost: lag.Known(lag.Count(max(0, l.start-l.committed))),
			LSOLagFor: lag.Known(time.Duration(behind) * time.Second), State: l.state, HasUnread: behind > 0, RecordSeen: l.record,
		})
	}
	return &lag.View{
		Ended: time.Unix(1e9, 0).Add(time.Duration(sweep) * period), Period: period,
		Topics: []lag.TopicView{t}, Groups: []lag.GroupView{{Name: "app", Topics: []lag.GroupTopicView{g}}},
	}
}

func TestSkips(t *testing.T) {
	slow := []log{{committed: 0, end: 1000}, {committed: 10, end: 1000}}
	recreated := func(sweep int, v *lag.View) { v.Topics[0].ID[1] = byte(sweep / 2) }
	for _, tt := range []struct {
		name, topic    string
		logs           []log
		amend          func(sweep int, v *lag.View)
		deleted, reset lag.Count
	}{
		{name: "jump between two sweeps", logs: append(slow, log{start: 400, committed: 1000, end: 1000}), deleted: 390, reset: 600},
		{name: "prefetched records", logs: append(slow, log{start: 400, committed: 20, end: 1000}, log{start: 400, committed: 30, end: 1000}, log{start: 400, committed: 405, end: 1000}), deleted: 370},
		{name: "resets that never reach the log start", logs: append(slow, log{start: 200, committed: 110, end: 1000}, log{start: 300, committed: 190, end: 1000}), deleted: 180},
		{name: "a marker", logs: []log{{committed: 9, end: 10}, {start: 10, committed: 9, end: 10}, {start: 10, committed: 11, end: 11}}},
		{name: "one record", logs: []log{{committed: 9, end: 10, record: true, state: lag.StateStopped}, {start: 10, committed: 9, end: 10}, {start: 10, committed: 11, end: 11}}, deleted: 1},
		{name: "purge by Kafka Streams", topic: "app-x-repartition", logs: append(slow, log{start: 900, committed: 1000, end: 1000})},
		{name: "purge between a sidecar's reads", topic: "app-x-repartition", logs: append(slow, log{start: 20, committed: 10, end: 1000}, log{start: 20, committed: 30, end: 1000}),
			amend: func(_ int, v *lag.View) { v.Coverage.Scoped = true }},
		{name: "re-created topic", logs: append(slow, log{start: 400, committed: 1000, end: 1000}), amend: recreated},
		{name: "compaction", logs: append(slow, log{start: 400, committed: 1000, end: 1000}),
			amend: func(_ int, v *lag.View) { v.Retention = map[string]lag.Retention{"": {Read: true}} }},
		{name: "purge of a foreign-key join", topic: "app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic", logs: append(slow, log{start: 900, committed: 1000, end: 1000})},
		{name: "deletion passes a group that keeps up", logs: []log{{committed: 10, end: 15}, {committed: 20, end: 25}, {start: 2025, committed: 20, end: 2030}, {start: 2025, committed: 2030, end: 2030}}},
		{name: "a loss after an earlier purge", deleted: 390, reset: 600, logs: []log{
			{committed: 0, end: 0}, {start: 5, committed: 10, end: 10}, {start: 5, committed: 10, end: 1000}, {start: 5, committed: 20, end: 1010}, {start: 410, committed: 1010, end: 1010}}},
		{name: "a partition that returns to a sidecar", logs: append(slow, log{}, log{}, log{}, log{start: 400, committed: 1000, end: 1000}),
			amend: func(sweep int, v *lag.View) {
				v.Coverage.Scoped = true
				if sweep >= 2 && sweep <= 4 {
					v.Groups[0].Topics[0].Partitions = nil
				}
			}},
		{name: "fast recovery", logs: append(slow, log{start: 10, committed: 1000, end: 1000})},
	} {
		var tracker tracker
		counted := make(map[history.Cause]lag.Count)
		for sweep, l := range tt.logs {
			view := viewOf(sweep, tt.topic, 1, l)
			if tt.amend != nil {
				tt.amend(sweep, view)
			}
			for _, k := range tracker.Observe(view).Skips {
				counted[k.Cause] += k.Offsets()
			}
		}
		if counted[history.Deleted] != tt.deleted || counted[history.Reset] != tt.reset {
			t.Errorf("%s: counted %v, want %d deleted and %d reset", tt.name, counted, tt.deleted, tt.reset)
		}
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
