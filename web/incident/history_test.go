package incident

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
)

var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// view has two partitions. With a verdict, a transaction with a 15-minute
// timeout has blocked them since start.
func view(minutes time.Duration, verdict lag.Verdict) *lag.View {
	age := minutes * time.Minute
	v := &lag.View{Ended: start.Add(age), Period: time.Minute, Cluster: lag.Known(lag.Cluster{ID: "a"}), Topics: []lag.TopicView{{Name: "orders"}}}
	for n := range int32(2) {
		p := lag.PartitionView{Number: n, LogStart: lag.KnownInt[lag.Offset](0), LastStable: lag.KnownInt[lag.Offset](9), Application: "sink"}
		if verdict != "" {
			p.Below, p.StalledFor, p.LastStable = true, age, lag.KnownInt[lag.Offset](5)
			p.Blocker = &lag.Blocker{Verdict: verdict, TransactionalID: "sink-0-7", Age: age, Groups: []string{"billing"}, Deadline: lag.Known(start.Add(15 * time.Minute))}
		}
		v.Topics[0].Partitions = append(v.Topics[0].Partitions, p)
	}
	return v
}

// observe applies a view with the conditions that a new process would find in it.
func (h *History) observe(v *lag.View) []Incident {
	return h.Observe(judge.New(judge.Options{}).Next(v), time.Minute).Incidents
}

func TestEndings(t *testing.T) {
	logged := view(16, "")
	logged.TransactionLog = &lag.TransactionLog{Ended: []lag.EndedTransaction{{ID: "sink-0-7", Result: lag.TimedOut, Duration: lag.KnownInt(15 * time.Minute)}}}
	for want, views := range map[Ending][2]*lag.View{
		BeforeDeadline: {view(3, lag.OngoingTransaction), view(4, "")},
		AtDeadline:     {view(15, lag.OngoingTransaction), view(16, "")},
		"timed_out":    {view(15, lag.OngoingTransaction), logged},
		MarkerWritten:  {view(3, lag.Hanging), view(4, "")},
		Unknown:        {view(3, lag.Hanging), {Ended: start.Add(time.Hour)}},
	} {
		var h History
		var events []Incident
		for _, v := range []*lag.View{views[0], {Failure: "a gap"}, views[0], views[1], views[1]} {
			events = append(events, h.observe(v)...)
		}
		if len(events) != 2 || !events[0].End.IsZero() || len(h.List()) != 1 {
			t.Fatalf("%s: events %+v, want one start and one end", want, events)
		}
		if i := h.List()[0]; i.Ending != want || i.Start != start || i.End != views[1].Ended || len(i.Partitions) != 2 || !slices.Equal(i.Groups, []string{"billing"}) {
			t.Errorf("%s: %+v", want, i)
		}
	}
}

func TestCheckpointsAreNoIncidents(t *testing.T) {
	var h History
	h.observe(view(3, lag.OngoingTransaction))
	h.observe(view(4, ""))
	learned := view(4, lag.OngoingTransaction)
	for n := range learned.Topics[0].Partitions {
		learned.Topics[0].Partitions[n].UsualTransaction = lag.KnownInt(3 * time.Minute)
	}
	h.observe(learned)
	if len(h.List()) > 0 {
		t.Errorf("%+v", h.List())
	}
}

func TestHistoryIsBounded(t *testing.T) {
	var h History
	var newest int
	for range 2 * maxEnded[paged] {
		h.observe(view(1, lag.Hanging))
		h.observe(view(2, ""))
		newest = h.lastID
	}
	if list := h.List(); len(list) != maxEnded[paged] || list[0].ID != newest {
		t.Errorf("%d incidents, the first with ID %d", len(list), list[0].ID)
	}
}

// Only an LSO that advanced in the same log shows that a hanging transaction got its marker.
func TestRepairNeedsEvidence(t *testing.T) {
	for name, c := range map[string]struct {
		next   *lag.View
		change func(*lag.View, *lag.PartitionView)
		want   Ending // empty if it stays open
	}{
		"a new tracker after a reload": {view(4, lag.Unknown), func(_ *lag.View, p *lag.PartitionView) { p.StalledFor, p.Blocker = 0, nil }, ""},
		"retention inside the transaction": {view(4, lag.Hanging), func(_ *lag.View, p *lag.PartitionView) {
			p.LogStart, p.LastStable = lag.KnownInt[lag.Offset](7), lag.KnownInt[lag.Offset](7)
		}, ""},
		"retention deletes everything": {view(4, ""), func(_ *lag.View, p *lag.PartitionView) { p.LogStart = p.LastStable }, Unknown},
		"a re-created topic":           {view(4, ""), func(v *lag.View, _ *lag.PartitionView) { v.Topics[0].ID[0] = 1 }, Unknown},
		"a truncated log":              {view(4, ""), func(_ *lag.View, p *lag.PartitionView) { p.LastStable = lag.KnownInt[lag.Offset](3) }, Unknown},
		"another cluster":              {view(4, ""), func(v *lag.View, _ *lag.PartitionView) { v.Cluster = lag.Known(lag.Cluster{ID: "b"}) }, Unknown},
	} {
		var h History
		h.observe(view(3, lag.Hanging))
		for i := range c.next.Topics[0].Partitions {
			c.change(c.next, &c.next.Topics[0].Partitions[i])
		}
		h.observe(c.next)
		if len(h.List()) != 1 || h.List()[0].Ending != c.want {
			t.Errorf("%s: %+v, want the ending %q", name, h.List(), c.want)
		}
	}
}

func TestLastingErrorStopsNoCleanup(t *testing.T) {
	var h History
	h.observe(view(3, lag.Hanging))
	for n := range time.Duration(31) {
		if !h.List()[0].End.IsZero() {
			t.Fatalf("ended after %d minutes of incomplete views", n)
		}
		deleted := view(4+n, "")
		deleted.Topics, deleted.Missed = nil, []lag.Miss{{Kind: lag.MissUnauthorized}}
		h.observe(deleted)
	}
	if got := h.List()[0].Ending; got != Unknown {
		t.Errorf("the incident on a deleted topic has the ending %q", got)
	}
}
