package command

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const repairAll = "repair --all --execute --backup saved.jsonl"

func keyed(key, value string) *kgo.Record {
	return &kgo.Record{Topic: "orders", Key: []byte(key), Value: []byte(value)}
}

func newCompacted(t *testing.T) *site {
	s := newFragile(t, "")
	s.create("orders", fragile)
	s.configure("orders", "cleanup.policy", "compact")
	return s
}

// merge leaves committed records open together with an aborted one.
func (s *site) merge(id string, committed ...*kgo.Record) {
	s.t.Helper()
	cl := s.writer(id)
	s.leaveOpen(cl, kgo.TryCommit, committed...)
	s.leaveOpen(cl, kgo.TryAbort, keyed("a", "withdrawn"))
}

// live writes a record and leaves its transaction running.
func (s *site) live(r *kgo.Record) *kgo.Client {
	s.t.Helper()
	cl := s.writer("live")
	s.must(cl.BeginTransaction())
	s.must(cl.ProduceSync(s.t.Context(), r).FirstErr())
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
		for dryRun, prepare := range map[string]func(*site){
			"repair --all": func(s *site) { s.merge("app", keyed("a", "old"), keyed("b", "other")) },
			"restore":      func(s *site) { s.lose(keyed("a", "old"), keyed("b", "other")) },
		} {
			t.Run(name+", "+dryRun, func(t *testing.T) {
				inDirectory(t, func(t *testing.T) {
					s, command := newCompacted(t), dryRun+" --backup saved.jsonl"
					prepare(s)
					live := s.live(&kgo.Record{Topic: "orders", Key: []byte("a"), Value: c.newer})
					s.command(0, command, "Skipped 1: the key has a newer value in an open transaction", "wait until it has ended")
					s.command(1, command+" --execute", "wait until it has ended")
					s.end(live, c.how)
					time.Sleep(time.Second)
					s.command(0, command+" --execute")
					s.mustShow("orders", 0, c.want...)
				})
			})
		}
	}
}

// An equal record of an application is a newer value, which can still be aborted.
func TestRewriteWaitsForAnOpenEqualRecord(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s, original := newCompacted(t), keyed("a", "old")
		s.merge("app", original, keyed("b", "other"))
		duplicate := keyed("a", "old")
		duplicate.Timestamp = original.Timestamp
		live := s.live(duplicate)
		s.command(1, repairAll, "refused", "wait until it has ended")
		s.end(live, kgo.TryAbort)
		time.Sleep(time.Second)
		s.command(0, repairAll)
		s.mustShow("orders", 0, "old", "other")
	})
}

// Each of the two merged transactions has a newer value for a key of the other.
func TestHangingTransactionsShareKeys(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newCompacted(t)
		first, second := s.writer("first"), s.writer("second")
		s.leaveOpen(first, kgo.TryCommit, keyed("a", "1"), keyed("b", "2"), keyed("c", "3"), keyed("d", "4"))
		s.leaveOpen(second, kgo.TryCommit, keyed("b", "5"))
		s.leaveOpen(second, kgo.TryAbort, keyed("a", "withdrawn"))
		s.leaveOpen(first, kgo.TryAbort, keyed("b", "withdrawn"))
		s.leaveOpen(s.writer("third"), kgo.TryAbort, keyed("c", "withdrawn"))
		s.leaveOpen(s.writer("fourth"), kgo.TryCommit, keyed("d", "6"))
		s.command(0, "repair --transactional-id first", "Refused: the only newer value")
		s.command(0, "repair --all", "at offset 0 to produce again: 3", "Skipped 1: the key has a newer value in the compacted topic", "Ready: 4.")
		s.command(0, repairAll)
		s.mustShow("orders", 0, "6", "1", "2", "3", "5")
	})
}

func TestRewriteIsRefusedBeyondRetention(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s, old := newFragile(t, ""), keyed("a", "old")
		s.create("orders", fragile)
		old.Timestamp = time.Now().Add(-30 * 24 * time.Hour)
		s.merge("app", old)
		s.command(0, "repair --all", "to produce again: 1", "WARNING: Some timestamps are older", "Refused: 1.")
		s.command(0, "repair --all --output json", `"code": "expired"`, `"warnings"`, `"skipped"`)
		s.command(1, repairAll, "raise the topic's retention.ms")
		s.configure("orders", "retention.ms", "-1")
		s.command(0, repairAll)
		s.mustShow("orders", 0, "old")
	})
}

// The copy of an earlier record is not a newer value for a later one.
func TestACopyIsAsOldAsItsOriginal(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newCompacted(t)
		s.merge("app", keyed("a", "old"))
		s.command(0, repairAll)
		s.mustShow("orders", 0, "old")
		s.command(0, "restore --backup saved.jsonl --include aborted --execute", "Records restored: 1")
		s.mustShow("orders", 0, "old", "withdrawn")
	})
}
