package recovery_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

const repairAll = "repair --all --execute --backup saved.jsonl"

func newCompacted(t *testing.T) *harness.Site {
	s := harness.NewFragile(t, "")
	s.Create("orders", harness.Fragile)
	s.Configure("orders", "cleanup.policy", "compact")
	return s
}

// merge leaves committed records open together with an aborted one.
func merge(s *harness.Site, id string, committed ...*kgo.Record) {
	s.T.Helper()
	cl := s.Writer(id)
	s.LeaveOpen(cl, kgo.TryCommit, committed...)
	s.LeaveOpen(cl, kgo.TryAbort, harness.Keyed("a", "withdrawn"))
}

// liveWriter writes a record and leaves its transaction running.
func liveWriter(s *harness.Site, r *kgo.Record) *kgo.Client {
	s.T.Helper()
	cl := s.Writer("live")
	s.Must(cl.BeginTransaction())
	s.Must(cl.ProduceSync(s.T.Context(), r).FirstErr())
	return cl
}

// Only a committed value or tombstone supersedes a record.
func TestANewerValueInAnOpenTransaction(t *testing.T) {
	for name, c := range map[string]struct {
		newer []byte
		how   kgo.TransactionEndTry
		want  []string
	}{
		"aborted value":       {[]byte("new"), kgo.TryAbort, []string{"old", "other"}},
		"aborted tombstone":   {nil, kgo.TryAbort, []string{"old", "other"}},
		"committed value":     {[]byte("new"), kgo.TryCommit, []string{"new", "other"}},
		"committed tombstone": {nil, kgo.TryCommit, []string{"", "other"}},
	} {
		for dryRun, prepare := range map[string]func(*harness.Site){
			"repair --all": func(s *harness.Site) { merge(s, "app", harness.Keyed("a", "old"), harness.Keyed("b", "other")) },
			"restore":      func(s *harness.Site) { lose(s, harness.Keyed("a", "old"), harness.Keyed("b", "other")) },
		} {
			t.Run(name+", "+dryRun, func(t *testing.T) {
				harness.InDirectory(t, func(t *testing.T) {
					s, command := newCompacted(t), dryRun+" --backup saved.jsonl"
					prepare(s)
					live := liveWriter(s, &kgo.Record{Topic: "orders", Key: []byte("a"), Value: c.newer})
					s.Command(0, command, "Skipped 1: the key has a newer value in an open transaction", "wait until it has ended")
					s.Command(1, command+" --execute", "wait until it has ended")
					s.End(live, c.how)
					time.Sleep(time.Second)
					s.Command(0, command+" --execute")
					mustShow(s, "orders", 0, c.want...)
				})
			})
		}
	}
}

// An equal record of an application is a newer value, which can still be aborted.
func TestRewriteWaitsForAnOpenEqualRecord(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s, original := newCompacted(t), harness.Keyed("a", "old")
		merge(s, "app", original, harness.Keyed("b", "other"))
		duplicate := harness.Keyed("a", "old")
		duplicate.Timestamp = original.Timestamp
		live := liveWriter(s, duplicate)
		s.Command(1, repairAll, "refused", "wait until it has ended")
		s.End(live, kgo.TryAbort)
		time.Sleep(time.Second)
		s.Command(0, repairAll)
		mustShow(s, "orders", 0, "old", "other")
	})
}

// Each of the two merged transactions has a newer value for a key of the other.
func TestHangingTransactionsShareKeys(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newCompacted(t)
		first, second := s.Writer("first"), s.Writer("second")
		s.LeaveOpen(first, kgo.TryCommit, harness.Keyed("a", "1"), harness.Keyed("b", "2"), harness.Keyed("c", "3"), harness.Keyed("d", "4"))
		s.LeaveOpen(second, kgo.TryCommit, harness.Keyed("b", "5"))
		s.LeaveOpen(second, kgo.TryAbort, harness.Keyed("a", "withdrawn"))
		s.LeaveOpen(first, kgo.TryAbort, harness.Keyed("b", "withdrawn"))
		s.LeaveOpen(s.Writer("third"), kgo.TryAbort, harness.Keyed("c", "withdrawn"))
		s.LeaveOpen(s.Writer("fourth"), kgo.TryCommit, harness.Keyed("d", "6"))
		s.Command(0, "repair --transactional-id first", "Refused: the only newer value")
		s.Command(0, "repair --all", "at offset 0 to produce again: 3", "Skipped 1: the key has a newer value in the compacted topic", "Ready: 4.")
		s.Command(0, repairAll)
		mustShow(s, "orders", 0, "6", "1", "2", "3", "5")
	})
}

func TestRewriteIsRefusedBeyondRetention(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s, old := harness.NewFragile(t, ""), harness.Keyed("a", "old")
		s.Create("orders", harness.Fragile)
		old.Timestamp = time.Now().Add(-30 * 24 * time.Hour)
		merge(s, "app", old)
		s.Command(0, "repair --all", "to produce again: 1", "WARNING: Some timestamps are older", "Refused: 1.")
		s.Command(0, "repair --all --output json", `"code": "expired"`, `"warnings"`, `"skipped"`)
		s.Command(1, repairAll, "raise the topic's retention.ms")
		s.Configure("orders", "retention.ms", "-1")
		s.Command(0, repairAll)
		mustShow(s, "orders", 0, "old")
	})
}

// The copy of an earlier record is not a newer value for a later one.
func TestACopyIsAsOldAsItsOriginal(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newCompacted(t)
		merge(s, "app", harness.Keyed("a", "old"))
		s.Command(0, repairAll)
		mustShow(s, "orders", 0, "old")
		s.Command(0, "restore --backup saved.jsonl --include aborted --execute", "Records restored: 1")
		mustShow(s, "orders", 0, "old", "withdrawn")
	})
}
