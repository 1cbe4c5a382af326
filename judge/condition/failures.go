package condition

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// failureWindow is how long a failure of a producer counts.
	failureWindow = 4 * time.Minute
	// burst is how long the failures of one restart take. They are no pattern yet.
	burst = 30 * time.Second
)

// log returns the view's transaction log, which may be empty.
func (s *evaluation) log() *lag.TransactionLog {
	if s.TransactionLog == nil {
		return &lag.TransactionLog{}
	}
	return s.TransactionLog
}

// failures tracks one sort of failure for each subject that had one recently.
type failures map[Subject]*failing

type failing struct {
	recent []failure // within failureWindow, oldest first
	id     string    // the transactional ID of the last failure, if that is known
	last   time.Time // of any failure
	read   time.Time // until when its failures are known
	since  time.Time // of the condition; zero if it does not hold
	found  time.Time // when the condition was first reported
	held   time.Time // when the condition last held
	failed FailedIDs // within failureWindow
}

// failure counts the failures of one sweep.
type failure struct {
	at    time.Time
	count int
}

// record counts a failure of a subject.
func (m failures) record(subject Subject, at time.Time) {
	f := m[subject]
	if f == nil {
		f = &failing{failed: make(FailedIDs)}
		m[subject] = f
	}
	if !f.last.Equal(at) {
		f.recent, f.last = append(f.recent, failure{at: at}), at
		f.read = at
	}
	f.recent[len(f.recent)-1].count++
}

// report adds a condition for each subject whose failures outlast a burst and pass a
// test. While its part of the transaction log is unread, its condition neither grows older nor ends.
func (m failures) report(s *evaluation, test func(subject Subject, count int) bool) {
	for _, f := range m {
		if !s.awaitsLog(f.failed, f.last) {
			f.read = s.Ended
		}
	}
	maps.DeleteFunc(m, func(_ Subject, f *failing) bool { return f.read.Sub(f.last) > EventLasts })
	for _, subject := range slices.SortedFunc(maps.Keys(m), compareProducers) {
		f, count := m[subject], 0
		f.recent = slices.DeleteFunc(f.recent, func(e failure) bool { return f.read.Sub(e.at) > failureWindow })
		f.failed.forgetBefore(f.read.Add(-failureWindow))
		for _, e := range f.recent {
			count += e.count
		}
		repeated := count > 0 && f.outlastsBurst()
		if !repeated || !test(subject, count) {
			f.since = time.Time{}
			if s.Ended.Sub(f.held) < endedFor {
				s.add(Condition{Subject: subject, Ended: true})
			}
			continue
		}
		f.held = f.read
		if f.since.IsZero() {
			f.since = f.recent[0].at
			f.found = f.read
		}
		c := Condition{Subject: subject, For: f.read.Sub(f.since), Cause: Cause{TransactionalID: f.id}, Failed: maps.Clone(f.failed)}
		c.delay(delay.Threshold, f.found.Sub(f.since)+s.failingAlertsAfter(subject.Application))
		s.add(c)
	}
}

// wasDue reports whether the condition held for its threshold when it was last reported.
func (f *failing) wasDue(threshold time.Duration) bool {
	return !f.since.IsZero() && f.held.Sub(f.found) >= threshold
}

// outlastsBurst reports whether the recent failures, of which there must be one, are more than a burst.
func (f *failing) outlastsBurst() bool {
	alreadyReported := !f.since.IsZero()
	return alreadyReported || f.last.Sub(f.recent[0].at) >= burst
}
