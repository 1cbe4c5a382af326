package condition

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// TimedOut holds after a coordinator aborted an application's transaction by timeout.
var TimedOut = &Kind{
	Name: "timed_out", Alert: "KafkaTransactionTimedOut", Level: Application, Event: true,
	Summary:  "had a transaction time out",
	Impact:   "The coordinator aborted it, so read_committed consumers never get its records.",
	NextStep: "Check that the application is running.",
	Meaning: "A coordinator aborted a transaction by timeout in the last 10 minutes. One timeout of an ID that commits input offsets counts only " +
		"if its application then commits nothing for 150 seconds. Without the txnlog collector, a timeout of under 6m takes two in a row.",
	Runbook: "transaction-timed-out",
	finder:  func() func(*evaluation) { return make(lastTimeouts).find },
}

// checkOutput is the advice for a two-phase sink after a timeout.
const checkOutput = "A two-phase sink such as Flink has lost the records if they were part of a completed checkpoint, so check its output."

// lastTimeouts holds the last timeout of each transactional ID that had one recently, by subject and ID.
type lastTimeouts map[Subject]map[string]*lastTimeout

type lastTimeout struct {
	// EndedTransaction has the topics of the ID's earlier timeouts too.
	lag.EndedTransaction
	// at is when it happened, and seen when this exporter learned of it.
	at, seen time.Time
	notice   notice
	sequel   sequel
}

// A notice says who learns of a timeout.
type notice int

const (
	inReports    notice = iota // the reader of a report
	awaitsCommit               // a ticket follows, unless the application commits in time
	byTicket
	byPage // the timeout belongs to a series that has paged
)

// A sequel is what else is known of a timeout's producer.
type sequel int

const (
	noCommitYet sequel = iota
	commitFollowed
	timedOutAgain // its ID has had another timeout within EventLasts
)

// noticeIn returns who learns of the timeout now. A single timeout loses nothing if its ID commits input offsets,
// because the application then reads that input again. The application's next commit shows that it runs. The
// commit of an unnamed producer shows nothing about another one.
func (t *lastTimeout) noticeIn(view *lag.View) notice {
	readsAgain := view.OffsetUseOf(t.ID) == lag.OffsetsCommitted && !identity.Shared(t.Application)
	switch {
	case t.notice != byTicket || !readsAgain || t.sequel == timedOutAgain:
		return t.notice
	case t.sequel == commitFollowed:
		return inReports
	}
	return awaitsCommit
}

// dueAfter returns the age from which the timeout has its ticket. A successor needs some time for its first
// commit, and the ticket must not fire and resolve meanwhile.
func (t *lastTimeout) dueAfter(view *lag.View) time.Duration {
	if t.noticeIn(view) == awaitsCommit {
		return t.seen.Sub(t.at) + withoutCommit
	}
	return 0
}

// lasts returns how long the timeout has a condition. A ticket that waits is no shorter for it.
func (t *lastTimeout) lasts(view *lag.View) time.Duration {
	return EventLasts + min(t.dueAfter(view), withoutCommit)
}

func (m lastTimeouts) find(s *evaluation) {
	// A timeout from before the exporter's start keeps its age, so that a restart does not prolong its ticket.
	for _, e := range s.PastLog.TimedOut {
		if age := max(s.Ended.Sub(e.Logged), 0); age < EventLasts {
			m.record(s, e, s.Ended.Add(-age), byTicket)
		}
	}
	for _, e := range s.log().Ended {
		if e.Result == lag.TimedOut {
			m.record(s, e, s.Ended, byTicket)
		}
	}
	// A Fetch sees only some timeouts, and in a sidecar those of other teams, so they get a ticket once they
	// repeat. A timeout whose deadline can page gets it at once, because the end of that page would
	// otherwise read as a rescue.
	for _, e := range s.Fetched {
		if e.Result != lag.TimedOut {
			continue
		}
		n := inReports
		if _, pages := cadence.AtRisk(e.Timeout, 0); pages || s.set.Holds(NotCommitting, s.topics.subjectOf(e)) {
			n = byTicket
		}
		m.record(s, e, s.Ended, n)
	}
	m.noteCommits(s)
	m.expire(s)
	for _, subject := range slices.SortedFunc(maps.Keys(m), compareProducers) {
		s.add(m.condition(s.View, subject))
	}
}

// record adds a timeout. A Fetch and both reads of the transaction log can show the same one, and only its
// time in that log tells it from another.
func (m lastTimeouts) record(s *evaluation, e lag.EndedTransaction, at time.Time, n notice) {
	subject := s.topics.subjectOf(e)
	if m[subject] == nil {
		m[subject] = make(map[string]*lastTimeout)
	}
	next, known := &lastTimeout{EndedTransaction: e, at: at, seen: s.Ended, notice: n}, m[subject][e.ID]
	if known == nil {
		m[subject][e.ID] = next
		return
	}
	bothLogged := !known.Logged.IsZero() && !e.Logged.IsZero()
	next.sequel = known.sequel
	if bothLogged && !known.Logged.Equal(e.Logged) {
		next.sequel = timedOutAgain
	}
	next.Logged = lag.Later(known.Logged, e.Logged)
	next.AbortedOn = slices.Compact(slices.Sorted(slices.Values(slices.Concat(known.AbortedOn, e.AbortedOn))))
	if at.Before(known.at) || n == inReports && known.notice != inReports {
		known.sequel, known.AbortedOn = next.sequel, next.AbortedOn // it must neither shorten nor prolong the ticket
		return
	}
	m[subject][e.ID] = next
}

// noteCommits marks the timeouts after which their application has committed. The transaction log can be read
// late, so the times of its records decide.
func (m lastTimeouts) noteCommits(s *evaluation) {
	if len(m) == 0 {
		return
	}
	latest := make(map[string]time.Time) // by application
	for _, e := range s.log().Ended {
		if e.Result == lag.Committed {
			latest[e.Application] = lag.Later(latest[e.Application], e.Logged)
		}
	}
	for subject, timeouts := range m {
		committed := lag.Later(latest[subject.Application], s.PastLog.LastCommits[subject.Application])
		for _, t := range timeouts {
			if t.sequel == noCommitYet && !t.Logged.IsZero() && committed.After(t.Logged) {
				t.sequel = commitFollowed
			}
		}
	}
}

// expire drops old timeouts. The timeouts of a series end with its page, or with its application's recovery.
// Otherwise their ticket would follow the page's resolution.
func (m lastTimeouts) expire(s *evaluation) {
	for subject, timeouts := range m {
		series := s.set.Find(NotCommitting, subject)
		for id, t := range timeouts {
			_, missedDeadline := cadence.AtRisk(t.Timeout, 0)
			switch {
			case s.Ended.Sub(t.at) >= t.lasts(s.View), t.notice == byPage && series == nil, s.hasRecovered(subject) && !missedDeadline:
				delete(timeouts, id)
			case series != nil && series.Due():
				t.notice = byPage
			}
		}
		if len(timeouts) == 0 {
			delete(m, subject)
		}
	}
}

// condition describes the timeout of a subject that needs the most attention.
func (m lastTimeouts) condition(view *lag.View, subject Subject) Condition {
	t := slices.MaxFunc(slices.Collect(maps.Values(m[subject])), func(a, b *lastTimeout) int { return a.compare(b, view) })
	c := Condition{Subject: subject, For: view.Ended.Sub(t.at), Cause: Cause{TransactionalID: t.ID}, Failed: make(FailedIDs)}
	for _, other := range m[subject] {
		c.Failed.addAbort(other.EndedTransaction, other.at)
	}
	_, c.MissedDeadline = cadence.AtRisk(t.Timeout, 0)
	if t.ID != "" {
		c.Detail = "Transactional ID " + labelText(t.ID) + " timed out after " + text.Duration(t.Timeout) + "."
	}
	switch t.noticeIn(view) {
	case inReports:
		c.Concern = Ordinary
		c.delay(delay.FewFailures, Never)
		if t.notice == byTicket {
			c.Detail += " It commits its input offsets in its transactions, and the application has committed since, so nothing is lost."
		}
	case awaitsCommit:
		c.delay(delay.ReadsAgain, t.dueAfter(view))
		c.Detail += " The application has committed nothing since."
	}
	if advice.MayBeTwoPhase(view, t.ID) {
		c.hint(checkOutput)
	}
	return c
}

// weight is higher for a timeout that needs more attention. A ticket names a possible two-phase sink first.
func (t *lastTimeout) weight(view *lag.View) int {
	n := t.noticeIn(view)
	if n >= byTicket && advice.MayBeTwoPhase(view, t.ID) {
		return int(byTicket) + 1
	}
	return int(min(n, byTicket))
}

// compare orders timeouts by their weight, and then by time. The last one counts most, but among those that await
// a commit it is the first, so that further ones do not postpone the ticket.
func (t *lastTimeout) compare(other *lastTimeout, view *lag.View) int {
	byTime := cmp.Or(t.at.Compare(other.at), t.Logged.Compare(other.Logged), cmp.Compare(t.ID, other.ID))
	if t.noticeIn(view) == awaitsCommit {
		byTime = -byTime
	}
	return cmp.Or(cmp.Compare(t.weight(view), other.weight(view)), byTime)
}
