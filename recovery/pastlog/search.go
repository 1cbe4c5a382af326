package pastlog

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

const (
	// period outlasts a restart, a rescheduled pod and a short outage of the exporter's node.
	period = time.Hour
	// logBudget is the bytes of records that are read from all partitions of the transaction log together. It
	// is about half a million small transactions.
	logBudget = 256 << 20
	// retryPause is the least time between two attempts at a partition. Once it has failed for longer than
	// retryShare such pauses, they grow with that time.
	retryPause, retryShare = 30 * time.Second, 10
	// logAttemptsLast is how long a partition of the transaction log is tried. The sweeps have read it, so it has a
	// leader. abortAttemptsLast is for a partition with an abort, whose leader can be gone for hours.
	logAttemptsLast, abortAttemptsLast = 15 * time.Minute, 24 * time.Hour
)

// A search is the progress in one cluster.
type search struct {
	cluster    string
	began, now time.Time
	// finished is the last time at which a partition was finished or given up.
	finished time.Time

	// logs has an attempt for each partition of the transaction log that remains to be read. It is nil while
	// the sweeps have no position there, because the records in between would be read by neither.
	logs   map[int32]*attempt
	budget logread.Budget
	// complete is the time from which every partition that was read lacks no record, and cut says why that is
	// not the start of the period.
	complete time.Time
	cut      error

	// aborted has the partitions whose elections remain to be found.
	aborted map[logread.TopicPartition]*aborted
	// unexamined has the cause for each partition that was given up.
	unexamined map[logread.TopicPartition]error

	// These are the fields of lag.PastLog. Views share them, so a change replaces them.
	committedOffsets map[string]bool
	lastCommits      map[string]time.Time

	// The next view gets these.
	timedOut  []lag.EndedTransaction
	elections []Election
	outputs   lag.Outputs
}

// An attempt schedules a read that can fail. The zero value is due.
type attempt struct{ firstFailure, next time.Time }

func (a *attempt) due(now time.Time) bool { return !now.Before(a.next) }

// retries records a failure, and reports whether another attempt follows.
func (a *attempt) retries(now time.Time, lasting time.Duration) bool {
	a.firstFailure = cmp.Or(a.firstFailure, now)
	failing := now.Sub(a.firstFailure)
	a.next = now.Add(max(retryPause, failing/retryShare))
	return failing < lasting
}

type aborted struct {
	evidence.Aborts
	attempt
}

func newSearch(cluster string, partitions int, now time.Time) *search {
	s := &search{
		cluster: cluster, began: now, budget: logBudget, complete: now.Add(-period), logs: make(map[int32]*attempt),
		aborted: make(map[logread.TopicPartition]*aborted), unexamined: make(map[logread.TopicPartition]error),
	}
	for n := range partitions {
		s.logs[int32(n)] = nil
	}
	return s
}

// since returns the start of the period.
func (s *search) since() time.Time { return s.began.Add(-period) }

// observe schedules the partitions of the transaction log that a view's sweep has read to their end.
func (s *search) observe(view *lag.View) {
	s.now = view.Ended
	if s.now.Sub(s.began) > lag.OffsetUseLasts {
		s.committedOffsets, s.lastCommits = nil, nil
	}
	for n, unread := range view.LogCoverage.Unread {
		if a, remains := s.logs[int32(n)]; remains && a == nil && !unread {
			s.logs[int32(n)] = &attempt{}
		}
	}
}

func (s *search) hasWork() bool { return len(s.dueLogs())+len(s.dueAborts()) > 0 }

func (s *search) dueLogs() []int32 {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.logs)), func(n int32) bool { return s.logs[n] == nil || !s.logs[n].due(s.now) })
}

func (s *search) dueAborts() map[logread.TopicPartition]evidence.Aborts {
	due := make(map[logread.TopicPartition]evidence.Aborts)
	for tp, a := range s.aborted {
		if a.due(s.now) {
			due[tp] = a.Aborts
		}
	}
	return due
}

// share returns the budget for the next partition of the transaction log. What it leaves goes to the others.
func (s *search) share() logread.Budget { return s.budget / logread.Budget(len(s.logs)) }

// addLog applies a read of one partition of the transaction log. What a failed read has found counts too.
func (s *search) addLog(partition int32, f *findings) {
	s.budget -= f.bytes
	if s.outputs == nil {
		s.outputs = make(lag.Outputs)
	}
	s.outputs.AddAll(f.outputs)
	s.committedOffsets = joined(s.committedOffsets, f.committedOffsets, func(_, _ bool) bool { return true })
	s.lastCommits = joined(s.lastCommits, f.lastCommits, lag.Later)
	s.timedOut = append(s.timedOut, f.timedOut...)
	for tp, found := range f.aborts() {
		a := cmp.Or(s.aborted[tp], &aborted{Aborts: found})
		a.Longest, a.MayEndOlderHang = max(a.Longest, found.Longest), a.MayEndOlderHang || found.MayEndOlderHang
		s.aborted[tp] = a
	}
	if f.err != nil && !lasts(f.err) && s.logs[partition].retries(s.now, logAttemptsLast) {
		return
	}
	delete(s.logs, partition)
	s.finished = s.now
	if oldest := cmp.Or(f.oldest, s.began); f.err != nil && oldest.After(s.complete) {
		s.complete, s.cut = oldest, f.err
	}
}

// joined returns a new map with the entries of two, of which it takes at most lag.MaxOffsetUses.
func joined[V any](known, found map[string]V, join func(known, found V) V) map[string]V {
	all := make(map[string]V)
	maps.Copy(all, known)
	for _, name := range slices.Sorted(maps.Keys(found)) {
		if value, has := all[name]; has || len(all) < lag.MaxOffsetUses {
			all[name] = join(value, found[name])
		}
	}
	return all
}

// addElections applies a search for the elections of one partition.
func (s *search) addElections(tp logread.TopicPartition, found []Election, err error) {
	if err != nil && !lasts(err) && s.aborted[tp].retries(s.now, abortAttemptsLast) {
		return
	}
	delete(s.aborted, tp)
	s.finished = s.now
	s.elections = append(s.elections, found...)
	if err != nil {
		s.unexamined[tp] = err
	}
}

// report returns the state, and what is new since the last call.
func (s *search) report(o Options) (past lag.PastLog, elections []Election) {
	switch {
	case slices.ContainsFunc(slices.Collect(maps.Values(s.logs)), func(a *attempt) bool { return a != nil }):
		past.State = lag.PastLogReading
	case len(s.logs) > 0:
		past.State = lag.PastLogUnread
	case o.OnlyTimeouts:
		past.State = lag.PastLogRead
	default:
		past.State = lag.PastLogExamined
	}
	topics := make(map[string]bool)
	for tp := range s.aborted {
		topics[tp.Topic] = true
	}
	past.CommittedOffsets, past.LastCommits = s.committedOffsets, s.lastCommits
	past.PendingTopics = slices.Sorted(maps.Keys(topics))
	slices.SortStableFunc(s.timedOut, func(a, b lag.EndedTransaction) int { return a.Logged.Compare(b.Logged) })
	past.TimedOut, s.timedOut = s.timedOut, nil
	if past.State != lag.PastLogReading && s.now.Sub(s.finished) < period {
		past.Shortfall = s.shortfall()
	}
	past.Cut = s.cut != nil
	past.Outputs, s.outputs = s.outputs, nil
	elections, s.elections = s.elections, nil
	return past, elections
}

// shortfall says what is missing of the period, or returns "".
func (s *search) shortfall() string {
	var parts []string
	if s.cut != nil {
		parts = append(parts, fmt.Sprintf("of the hour before its start, the exporter has read the transaction log for only the last %s (%v)",
			text.Span(max(s.began.Sub(s.complete), 0)), s.cut))
	}
	if len(s.unexamined) > 0 && len(s.aborted) == 0 {
		first := slices.MinFunc(slices.Collect(maps.Keys(s.unexamined)), logread.TopicPartition.Compare)
		parts = append(parts, fmt.Sprintf("the exporter could not check whether the aborts before its start have lost committed records in %s (%v)",
			text.Count(len(s.unexamined), "partition"), s.unexamined[first]))
	}
	return strings.Join(parts, "; ")
}
