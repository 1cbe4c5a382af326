package condition

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// TimedOut holds after a coordinator aborted an application's transaction by timeout.
var TimedOut = &Kind{
	Name: "timed_out", Alert: "KafkaTransactionTimedOut", Level: Application, Event: true,
	Summary:  "had a transaction time out",
	Impact:   "The coordinator aborted it, so read_committed consumers never get its records.",
	NextStep: "Check that the application is running.",
	Meaning:  "A coordinator aborted a transaction by timeout in the last 10 minutes. Without the txnlog collector, a timeout of under 6m takes two in a row.",
	Runbook:  "transaction-timed-out",
	finder:   func() func(*evaluation) { return make(lastTimeouts).find },
}

// checkOutput is the advice for a two-phase sink after a timeout.
const checkOutput = "A two-phase sink such as Flink has lost the records if they were part of a completed checkpoint, so check its output."

// lastTimeouts holds the last timeout of each application that had one recently.
type lastTimeouts map[string]lastTimeout

type lastTimeout struct {
	at              time.Time
	transactionalID string
	timeout         time.Duration
	notice          notice
	// failed also has the earlier timeouts, within EventLasts.
	failed FailedIDs
}

// A notice says who learns of a timeout.
type notice int

const (
	inReports notice = iota // the reader of a report
	byTicket
	byPage // the timeout belongs to a series that has paged
)

func (m lastTimeouts) find(s *evaluation) {
	// A timeout from before the exporter's start keeps its age, so that a restart does not prolong its ticket.
	for _, e := range s.PastLog.TimedOut {
		if age := max(s.Ended.Sub(e.Logged), 0); age < EventLasts && m[e.Application].notice == inReports {
			m.record(e, s.Ended.Add(-age), byTicket)
		}
	}
	for _, e := range s.log().Ended {
		if e.Result == lag.TimedOut {
			m.record(e, s.Ended, byTicket)
		}
	}
	// A Fetch sees only some timeouts, and in a sidecar those of other teams, so they get a ticket once they
	// repeat. A timeout whose deadline can page gets it at once, because the end of that page would
	// otherwise read as a rescue.
	for _, e := range s.Fetched {
		if e.Result != lag.TimedOut {
			continue
		}
		_, pages := cadence.AtRisk(e.Timeout, 0)
		switch {
		case pages || s.set.Holds(NotCommitting, Subject{Application: e.Application}):
			m.record(e, s.Ended, byTicket)
		case m[e.Application].notice == inReports:
			m.record(e, s.Ended, inReports)
		}
	}
	m.expire(s)
	for _, name := range slices.Sorted(maps.Keys(m)) {
		c := Condition{Application: name, For: s.Ended.Sub(m[name].at), Cause: Cause{TransactionalID: m[name].transactionalID}}
		m[name].failed.forgetBefore(s.Ended.Add(-EventLasts))
		c.Failed = maps.Clone(m[name].failed)
		_, c.MissedDeadline = cadence.AtRisk(m[name].timeout, 0)
		if m[name].notice == inReports {
			c.Concern = Ordinary
			c.delay(delay.FewFailures, Never)
		}
		if id := m[name].transactionalID; id != "" {
			c.Detail = "Transactional ID " + labelText(id) + " timed out after " + text.Duration(m[name].timeout) + "."
		}
		if advice.MayBeTwoPhase(s.View, m[name].transactionalID) {
			c.hint(checkOutput)
		}
		s.add(c)
	}
}

func (m lastTimeouts) record(e lag.EndedTransaction, at time.Time, n notice) {
	failed := m[e.Application].failed
	if failed == nil {
		failed = make(FailedIDs)
	}
	failed.addAbort(e, at)
	m[e.Application] = lastTimeout{at: at, transactionalID: e.ID, timeout: e.Timeout, notice: n, failed: failed}
}

// expire drops old timeouts. The timeouts of a series end with its page, or with its application's recovery.
// Otherwise their ticket would follow the page's resolution.
func (m lastTimeouts) expire(s *evaluation) {
	for name, last := range m {
		series := s.set.Find(NotCommitting, Subject{Application: name})
		_, missedDeadline := cadence.AtRisk(last.timeout, 0)
		switch {
		case s.Ended.Sub(last.at) >= EventLasts, last.notice == byPage && series == nil, s.hasRecovered(name) && !missedDeadline:
			delete(m, name)
		case series != nil && series.Due():
			last.notice = byPage
			m[name] = last
		}
	}
}
