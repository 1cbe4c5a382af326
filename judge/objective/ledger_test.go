package objective

import (
	"fmt"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// The scenarios objective*.txt in test/e2e check the results on a cluster.

const period = 10 * time.Second

func oneMinute(string) (condition.Objective, bool) {
	return condition.Objective{Age: time.Minute}, true
}

// healthy returns a view in which some groups have read all partitions of one topic.
func healthy(groups, partitions int) *lag.View {
	topic := lag.TopicView{Name: "orders"}
	for n := range int32(partitions) {
		topic.Partitions = append(topic.Partitions, lag.PartitionView{Number: n, LastStable: lag.KnownInt[lag.Offset](0)})
	}
	view := &lag.View{Period: period, Topics: []lag.TopicView{topic}}
	for i := range groups {
		t := lag.GroupTopicView{Topic: topic.Name}
		for n := range int32(partitions) {
			t.Partitions = append(t.Partitions, lag.GroupPartitionView{Partition: n, State: lag.StateCaughtUp})
		}
		view.Groups = append(view.Groups, lag.GroupView{Name: fmt.Sprintf("group-%04d", i), Orphans: lag.KnownInt[lag.Count](0), Topics: []lag.GroupTopicView{t}})
	}
	return view
}

// A watch passes views to a ledger, one period apart.
type watch struct {
	*Ledger
	now time.Time
}

// see repeats a view for some time, and describes the accounts.
func (w *watch) see(view *lag.View, length time.Duration) (accounts string) {
	var last []Account
	for range length / period {
		w.now = w.now.Add(period)
		view.Ended = w.now
		last = w.Count(view)
	}
	for _, a := range last {
		accounts += a.Group
		for _, result := range Results {
			if a.Spent[result] > 0 {
				accounts += fmt.Sprint(" ", result, "=", a.Spent[result])
			}
		}
	}
	return accounts
}

func expect(t *testing.T, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// watching returns a ledger that has just opened the account of one group.
func watching(t *testing.T) *watch {
	w := &watch{Ledger: NewLedger(oneMinute)}
	expect(t, w.see(healthy(1, 2), period), "group-0000")
	return w
}

func TestAnAccountOutlastsAnOutageButNotItsGroup(t *testing.T) {
	w := watching(t)
	expect(t, w.see(&lag.View{Period: period, Failure: "no broker"}, 3*time.Hour), "group-0000 unknown=3h0m0s")
	expect(t, w.see(healthy(0, 2), groupRetention), "group-0000 unknown=4h0m0s")
	expect(t, w.see(healthy(1, 2), time.Minute), "group-0000 met=1m0s unknown=4h0m0s")
	expect(t, w.see(healthy(0, 2), groupRetention+time.Minute), "")
}

func TestTheTimeWithoutSweepsIsUnknown(t *testing.T) {
	w := watching(t)
	w.now = w.now.Add(time.Hour - period)
	expect(t, w.see(healthy(1, 2), period), "group-0000 unknown=1h0m0s")
	w.now = w.now.Add(2 * period) // the last view has not expired yet
	expect(t, w.see(healthy(1, 2), period), "group-0000 met=30s unknown=1h0m0s")
}

func TestAReloadDropsOnlyTheGroupsThatAreNoLongerMeasured(t *testing.T) {
	w := watching(t)
	w.see(healthy(2, 2), time.Minute)
	w.Reconfigure(func(group string) (condition.Objective, bool) {
		return condition.Objective{Offsets: 1}, group == "group-0000"
	})
	expect(t, w.see(healthy(2, 2), time.Minute), "group-0000 met=2m0s")
	w.Reconfigure(nil)
	expect(t, w.see(healthy(2, 2), time.Minute), "")
}

func TestASidecarWithoutPartitionsCountsNothing(t *testing.T) {
	w := watching(t)
	idle, elsewhere, failed := healthy(1, 2), healthy(0, 2), &lag.View{Period: period, Failure: "no broker"}
	idle.Groups[0].Topics = nil
	for _, view := range []*lag.View{idle, elsewhere, failed} {
		view.Coverage.Scoped = true
	}
	expect(t, w.see(idle, time.Minute), "")
	expect(t, w.see(elsewhere, time.Minute), "")
	expect(t, w.see(failed, time.Minute), "group-0000 unknown=1m0s")
}

func TestResults(t *testing.T) {
	late := lag.GroupPartitionView{
		State: lag.StateStopped, HasUnread: true, LSOLag: lag.KnownInt[lag.Count](5), LSOLagFor: lag.KnownInt(time.Hour),
	}
	undated, paused := late, late
	undated.LSOLagFor, paused.Paused = lag.OptionalInt[time.Duration]{}, true
	blocked := func(v *lag.View, _ *lag.GroupTopicView) {
		v.Topics[0].Partitions[0].Below, v.Topics[0].Partitions[0].StalledFor = true, time.Hour
	}
	first := func(row lag.GroupPartitionView) func(*lag.View, *lag.GroupTopicView) {
		return func(_ *lag.View, t *lag.GroupTopicView) { t.Partitions[0] = row }
	}
	unread := func(_ *lag.View, t *lag.GroupTopicView) { t.Partitions[1].State = lag.StateUnknown }
	left := func(how lag.Readership) func(*lag.View, *lag.GroupTopicView) {
		return func(v *lag.View, _ *lag.GroupTopicView) {
			v.Groups[0].Topics = append(v.Groups[0].Topics, lag.GroupTopicView{Topic: "refunds", Left: true, Readership: how, Partitions: []lag.GroupPartitionView{late}})
		}
	}
	type changes = []func(*lag.View, *lag.GroupTopicView)
	for name, c := range map[string]struct {
		changes changes
		want    Result
	}{
		"one unread partition":           {changes{unread}, Unknown},
		"unread beside blocked":          {changes{unread, blocked}, Unknown},
		"unread beside late":             {changes{unread, first(late)}, Behind},
		"undated records":                {changes{first(undated)}, Unknown},
		"Kafka does not serve the group": {changes{first(paused)}, Unknown},
		"deleted records":                {changes{first(lag.GroupPartitionView{State: lag.StateLost, Lost: lag.KnownInt[lag.Count](2)})}, Unknown},
		"deleted before the start":       {changes{first(lag.GroupPartitionView{State: lag.StateCaughtUp, Lost: lag.KnownInt[lag.Count](2)})}, Unknown},
		"a deleted marker":               {changes{first(lag.GroupPartitionView{State: lag.StateLost, Lost: lag.KnownInt[lag.Count](1)})}, Met},
		"a commit beyond the log":        {changes{first(lag.GroupPartitionView{State: lag.StateAhead})}, Unknown},
		"a listener may have died":       {changes{left(lag.ReadershipDropped)}, Unknown},
		"or has died before the start":   {changes{left(lag.ReadershipUnwitnessed)}, Unknown},
		"unread commits":                 {changes{func(v *lag.View, _ *lag.GroupTopicView) { v.Groups[0].Orphans = lag.OptionalInt[lag.Count]{} }}, Unknown},
		"no topic":                       {changes{func(v *lag.View, _ *lag.GroupTopicView) { v.Groups[0].Topics = nil }}, Unknown},
		"an undated older transaction":   {changes{func(v *lag.View, _ *lag.GroupTopicView) { v.Topics[0].Partitions[0].Below = true }}, Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			view := healthy(1, 2)
			for _, change := range c.changes {
				change(view, &view.Groups[0].Topics[0])
			}
			expect(t, watching(t).see(view, period), fmt.Sprint("group-0000 ", c.want, "=10s"))
		})
	}
}

func TestHoldsAreBounded(t *testing.T) {
	h, key, now := make(holds), holdKey{age: time.Hour}, time.Time{}
	for lso := range lag.Offset(10_000) {
		now = now.Add(period)
		h.note(key, hold{lso: lso, seen: now})
	}
	if n := len(h[key]); n > holdsPerAge+2 {
		t.Errorf("%d holds", n)
	}
	if h.expire(now.Add(key.age + period)); len(h) > 0 {
		t.Error("the holds have not expired")
	}
}

// Measures a sweep's cost with an entry for all of 2,000 groups, each with 10 partitions in open transactions.
func BenchmarkCount(b *testing.B) {
	view := healthy(2000, 10)
	for i := range view.Topics[0].Partitions {
		view.Topics[0].Partitions[i].Below = true
	}
	ledger := NewLedger(oneMinute)
	b.ReportAllocs()
	for b.Loop() {
		view.Ended = view.Ended.Add(period)
		ledger.Count(view)
	}
}
