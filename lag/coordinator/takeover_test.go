package coordinator

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

func TestTakeovers(t *testing.T) {
	states := map[string]lag.TransactionState{"init": lag.Empty, "begin": lag.Ongoing, "commit": lag.CompleteCommit, "abort": lag.CompleteAbort, "timeout": lag.CompleteAbort}
	for _, c := range []struct {
		reason, log string
		want        int
	}{
		{"one producer", "init a, begin a, commit a, begin a, abort a", 0},
		{"twins between transactions", "init a, begin a, commit a, init a, begin a, commit a, init a", 2},
		{"twins within a transaction", "init f-0-0, begin f-0-0, abort f-0-0, init f-0-0", 1},
		{"twins that never write", "init a, init a, init a", 2},
		{"one producer that times out", "init a, begin a, timeout a, init a, begin a, timeout a, init a", 0},
		{"twins after a timeout", "init a, begin a, timeout a, init a, begin a, abort a, init a, init a", 2},
		{"a pooling sink", "init a, begin a, init b, commit a, begin b, init a, commit b, begin a, init b", 0},
		{"an idle pooling sink", "init f-0-0, init f-0-0, init f-0-0", 0},
	} {
		for _, perSweep := range []int{1, 100} {
			tracker, got, began := New(), 0, map[string]time.Time{}
			var s lag.Sample
			events := strings.Split(c.log, ", ")
			for i, event := range events {
				verb, id, _ := strings.Cut(event, " ")
				s.Ended = lagtest.Start.Add(time.Duration(i) * time.Second)
				if verb == "begin" {
					began[id] = s.Ended
				}
				r := lag.TransactionRecord{ID: id, Application: "app", State: states[verb], Appended: s.Ended, Start: began[id], LastUpdate: s.Ended, Timeout: time.Minute}
				if verb == "timeout" {
					r.Timeout = s.Ended.Sub(r.Start)
				}
				s.TransactionRecords = append(s.TransactionRecords, r)
				if len(s.TransactionRecords) == perSweep || i == len(events)-1 {
					got += len(observe(tracker, s).TransactionLog.TakenOver)
					s = lag.Sample{}
				}
			}
			if got != c.want {
				t.Errorf("%s, %d records per sweep: %d takeovers, want %d", c.reason, perSweep, got, c.want)
			}
		}
	}
}

// A search that compares each commit with each initialization would not end within the time limit of the tests.
func TestASweepWithAnIDForEachTransaction(t *testing.T) {
	const transactions = 200_000
	s := lag.Sample{Ended: lagtest.Start.Add(transactions * time.Second)}
	for n := range transactions {
		id, at := "sink-"+strconv.Itoa(n), lagtest.Start.Add(time.Duration(n)*time.Second)
		s.TransactionRecords = append(s.TransactionRecords,
			lag.TransactionRecord{ID: id, Application: "sink", State: lag.Empty, Appended: at},
			lag.TransactionRecord{ID: id, Application: "sink", State: lag.CompleteCommit, Start: at, Appended: at.Add(time.Millisecond)})
	}
	if log := observe(New(), s).TransactionLog; len(log.Ended) != transactions || len(log.TakenOver) != 0 {
		t.Errorf("%d transactions and %d takeovers, want %d and none", len(log.Ended), len(log.TakenOver), transactions)
	}
}
