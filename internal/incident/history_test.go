package incident

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// view has two partitions. With a verdict, a transaction with a 15-minute
// timeout has blocked them since start.
func view(minutes time.Duration, verdict lag.Verdict) *lag.View {
	age := minutes * time.Minute
	v := &lag.View{Ended: start.Add(age), Period: time.Minute, Topics: []lag.TopicView{{Name: "orders"}}}
	for n := range int32(2) {
		p := lag.PartitionView{Number: n, LastStable: lag.Known[lag.Offset](5), Application: "sink"}
		if verdict != "" {
			p.Below, p.StalledFor = true, age
			p.Blocker = &lag.Blocker{Verdict: verdict, TransactionalID: "sink-0-7", Age: age, Groups: []string{"billing"}, Deadline: lag.Known(start.Add(15 * time.Minute))}
		}
		v.Topics[0].Partitions = append(v.Topics[0].Partitions, p)
	}
	return v
}

func TestEndings(t *testing.T) {
	logged := view(16, "")
	logged.TransactionLog = &lag.TransactionLog{Ended: []lag.EndedTransaction{{ID: "sink-0-7", Result: lag.TimedOut, Duration: lag.Known(15 * time.Minute)}}}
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
			events = append(events, h.Observe(v, time.Minute)...)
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
	h.Observe(view(3, lag.OngoingTransaction), time.Minute)
	h.Observe(view(4, ""), time.Minute)
	learned := view(4, lag.OngoingTransaction)
	for n := range learned.Topics[0].Partitions {
		learned.Topics[0].Partitions[n].UsualTransaction = lag.Known(3 * time.Minute)
	}
	if h.Observe(learned, time.Minute); len(h.List()) > 0 {
		t.Errorf("%+v", h.List())
	}
}

func TestHistoryIsBounded(t *testing.T) {
	var h History
	for range 2 * maxEnded {
		h.Observe(view(1, lag.Hanging), time.Minute)
		h.Observe(view(2, ""), time.Minute)
	}
	if list := h.List(); len(list) != maxEnded || list[0].ID != 2*maxEnded {
		t.Errorf("%d incidents, the first with ID %d", len(list), list[0].ID)
	}
}
