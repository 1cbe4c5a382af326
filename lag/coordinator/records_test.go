package coordinator

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// logged is a record of transactional ID x, of application a, with a timeout of
// 60 s.
func logged(state lag.TransactionState, appended, start, lastUpdate float64, partitions int) lag.TransactionRecord {
	r := lag.TransactionRecord{ID: "x", Application: "a", State: state, Timeout: lagtest.Seconds(60), Partitions: partitions}
	r.Appended = lagtest.At(appended).Answered
	if start != lagtest.None {
		r.Start = lagtest.At(start).Answered
	}
	if lastUpdate != lagtest.None {
		r.LastUpdate = lagtest.At(lastUpdate).Answered
	}
	return r
}

// showLog renders a view's transaction log data.
func showLog(log *lag.TransactionLog) string {
	if log == nil {
		return "-"
	}
	var list []string
	for _, e := range log.Ended {
		list = append(list, fmt.Sprintf("%s %s after %s, completed in %s, partitions %s",
			e.Application, e.Result, lagtest.Show(e.Duration), lagtest.Show(e.Completion), lagtest.Show(e.Partitions)))
	}
	for _, a := range log.Initialized {
		list = append(list, a+" initialized")
	}
	return strings.Join(list, "; ")
}

func TestTransactionLog(t *testing.T) {
	for _, c := range []struct {
		reason  string
		records []lag.TransactionRecord
		want    string
	}{
		{"a commit: partitions are those of Prepare, and LastUpdate is the time of that", []lag.TransactionRecord{
			logged(lag.Empty, 1, lagtest.None, 1, 0), logged(lag.Ongoing, 2, 2, 2, 1), logged(lag.Ongoing, 3, 2, 3, 2),
			logged(lag.PrepareCommit, 7, 2, 7, 2), logged(lag.CompleteCommit, 7.5, 2, 7, 0),
		}, "a committed after 5.5s, completed in 500ms, partitions 2; a initialized"},
		{"the marker was refused for eight seconds", []lag.TransactionRecord{
			logged(lag.PrepareCommit, 10, 2, 10, 3), logged(lag.CompleteCommit, 18, 2, 10, 0),
		}, "a committed after 16s, completed in 8s, partitions 3"},
		{"an abort by the client", []lag.TransactionRecord{
			logged(lag.PrepareAbort, 61.9, 2, 61.9, 1), logged(lag.CompleteAbort, 62.1, 2, 61.9, 0),
		}, "a aborted after 1m0.1s, completed in 200ms, partitions 1"},
		{"an abort at the timeout, by its decision", []lag.TransactionRecord{
			logged(lag.PrepareAbort, 62, 2, 62, 1), logged(lag.CompleteAbort, 62.1, 2, 62, 0),
		}, "a timed_out after 1m0.1s, completed in 100ms, partitions 1"},
		{"a commit later than the timeout is a commit", []lag.TransactionRecord{
			logged(lag.PrepareCommit, 70, 2, 70, 1), logged(lag.CompleteCommit, 71, 2, 70, 0),
		}, "a committed after 1m9s, completed in 1s, partitions 1"},
		{"an empty abort under protocol 2 is not a transaction", []lag.TransactionRecord{
			logged(lag.PrepareAbort, 3, 3, 3, 0), logged(lag.CompleteAbort, 3.1, 3, 3, 0),
		}, ""},
		{"nor if its Prepare was not read", []lag.TransactionRecord{logged(lag.CompleteAbort, 3.1, 3, 3, 0)}, ""},
		{"an abort in the millisecond of its beginning is one, if it wrote", []lag.TransactionRecord{
			logged(lag.PrepareAbort, 3, 3, 3, 1), logged(lag.CompleteAbort, 3.1, 3, 3, 0),
		}, "a aborted after 100ms, completed in 100ms, partitions 1"},
		{"a Complete record alone gives everything but the partitions", []lag.TransactionRecord{logged(lag.CompleteAbort, 72, 2, 70, 0)},
			"a timed_out after 1m10s, completed in 2s, partitions -"},
		{"fencing: an abort and the new producer's initialization", []lag.TransactionRecord{
			logged(lag.PrepareAbort, 8, 2, 8, 1), logged(lag.CompleteAbort, 8.1, 2, 8, 0), logged(lag.Empty, 8.3, lagtest.None, 8.3, 0),
		}, "a aborted after 6.1s, completed in 100ms, partitions 1; a initialized"},
		{"the clock of a new coordinator is behind", []lag.TransactionRecord{
			logged(lag.PrepareCommit, 10, 9, 10, 1), logged(lag.CompleteCommit, 9.5, 9, 10, 0),
		}, "a committed after 500ms, completed in -, partitions 1"},
		{"an id that expires", []lag.TransactionRecord{logged(lag.PrepareCommit, 10, 9, 10, 1), logged("", 20, lagtest.None, lagtest.None, 0), logged(lag.CompleteCommit, 30, 9, 10, 0)},
			"a committed after 21s, completed in 20s, partitions -"},
		{"no transaction ends", []lag.TransactionRecord{logged(lag.Ongoing, 2, 2, 2, 1), logged("Dead", 3, 2, 3, 0)}, ""},
		{"nothing", nil, "-"},
	} {
		// Run with all records in one sweep, and with one record per sweep.
		tracker := New()
		s := lagtest.Sample(1, nil)
		s.TransactionRecords = c.records
		if got := showLog(observe(tracker, s).TransactionLog); got != c.want {
			t.Errorf("%s:\ngot  %s\nwant %s", c.reason, got, c.want)
		}
		if n := len(tracker.prepared); n > 0 {
			t.Errorf("%s: %d transactions are remembered that are over", c.reason, n)
		}
		var parts lag.TransactionLog
		for i := range c.records {
			s.TransactionRecords = c.records[i : i+1]
			log := observe(tracker, s).TransactionLog
			parts.Ended = append(parts.Ended, log.Ended...)
			parts.Initialized = append(parts.Initialized, log.Initialized...)
		}
		if got := showLog(&parts); c.records != nil && got != c.want {
			t.Errorf("%s, one by one:\ngot  %s\nwant %s", c.reason, got, c.want)
		}
	}
}
