package condition

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// OwnAborts are the transactions of a waiting group's application that have not committed since the wait began.
// They explain a stop, and decide nothing. Unlike NotCommitting they count between commits, because a consumer
// can fail on one partition and commit the others.
type OwnAborts struct {
	// Application is empty if there are none.
	Application string
	// Likeness says how sure it is that the application is the group's.
	Likeness identity.Likeness
	// TransactionalID is that of one of them.
	TransactionalID string
	// Timeout is the transaction.timeout.ms that they have exceeded. It is 0 if they ended before it.
	Timeout time.Duration
	// Repeating means that they go on, so that no restart explains them.
	Repeating bool
}

// recentAborts holds the aborts of each application with a name of its own, for as long as they can explain a stop.
type recentAborts struct {
	byApplication map[string]*abortRecord
	index         *identity.Index[string] // of byApplication; nil until a view has a waiting group
}

type abortRecord struct {
	first  time.Time
	needed time.Time // its last abort, or the last view in which it explained a stop
	// rounds has the two sources apart, because a Fetch can find a logged abort again minutes later.
	rounds  map[abortSort]rounds
	timeout time.Duration
	failed  FailedIDs
}

type abortSort struct {
	result  lag.TransactionResult
	fetched bool
}

// rounds holds when the last two rounds of aborts began. A round is the aborts of one burst.
type rounds struct{ previous, latest time.Time }

const (
	// roundsApart is how many times the last gap the next round may take. Kubernetes doubles its backoff.
	roundsApart = 3
	// shortestSilence is the least time without an abort that shows their end. It spans a slow start.
	shortestSilence = 2 * time.Minute
)

// repeating reports whether two rounds have begun since a time, and the next one is not overdue. A rolling restart
// also has several rounds, but then ends.
func (r rounds) repeating(since, now time.Time) bool {
	return !r.previous.Before(since) && now.Sub(r.latest) <= max(shortestSilence, roundsApart*r.latest.Sub(r.previous))
}

func (m *recentAborts) observe(view *lag.View) {
	m.index = nil
	maps.DeleteFunc(m.byApplication, func(_ string, a *abortRecord) bool { return view.Ended.Sub(a.needed) > memory })
	for _, e := range view.PastLog.TimedOut {
		m.add(e, abortSort{result: e.Result}, e.Logged)
	}
	if view.TransactionLog != nil {
		for _, e := range view.TransactionLog.Ended {
			m.add(e, abortSort{result: e.Result}, view.Ended)
		}
	}
	for _, e := range view.Fetched {
		m.add(e, abortSort{result: e.Result, fetched: true}, view.Ended)
	}
}

func (m *recentAborts) add(e lag.EndedTransaction, sort abortSort, at time.Time) {
	if e.Result == lag.Committed || identity.Shared(e.Application) {
		return
	}
	a := m.byApplication[e.Application]
	if a == nil {
		a = &abortRecord{first: at, rounds: make(map[abortSort]rounds), failed: make(FailedIDs)}
		m.byApplication[e.Application] = a
	}
	if r := a.rounds[sort]; at.Sub(r.latest) >= burst {
		a.rounds[sort] = rounds{previous: r.latest, latest: at}
		a.failed.forgetBefore(at.Add(-memory))
	}
	if e.Result == lag.TimedOut {
		a.timeout = e.Timeout
	}
	a.needed = lag.Later(a.needed, at)
	a.failed.addAbort(e, at)
}

// related returns the applications with aborts whose name or declaration links them to a group, sorted.
func (m *recentAborts) related(g *lag.GroupView) []string {
	if m.index == nil {
		m.index = new(identity.Index[string])
		for application := range m.byApplication {
			m.index.Add(application, application)
		}
	}
	related := m.index.Related(g.Name, g.Application)
	slices.Sort(related)
	return slices.Compact(related)
}

// ownAborts returns the strongest evidence on the producers of a group that has waited for some time.
func (s *evaluation) ownAborts(h *history.Subject, waiting []*lag.GroupPartitionView, wait time.Duration) (strongest OwnAborts) {
	noticed := s.Ended.Add(-wait)
	if olderThanExporter := s.set.Observed-wait <= sameOnset; olderThanExporter {
		wait = max(wait, oldestLag(waiting))
	}
	// The first abort can precede the first sweep that finds the record unread.
	began := s.Ended.Add(-wait - missedSweeps*s.Period)
	for _, application := range s.aborts.related(h.GroupView) {
		a := s.aborts.byApplication[application]
		own, found := s.sumUp(h.Group, application, began)
		beganTogether := a.first.After(began.Add(-sameOnset)) && a.first.Before(noticed.Add(sameOnset+a.timeout))
		if !found || s.DeclaredApart(h.Group, application) || own.Likeness != identity.Equal && !beganTogether {
			continue
		}
		a.needed = s.Ended
		if own.outranks(strongest) {
			strongest = own
		}
	}
	return strongest
}

// sumUp describes the aborts of an application in recentAborts, from a time on. Timeouts come before other aborts,
// which follow when a producer recovers from them.
func (s *evaluation) sumUp(group, application string, began time.Time) (strongest OwnAborts, found bool) {
	a := s.aborts.byApplication[application]
	for sort, r := range a.rounds {
		if r.latest.Add(burst).Before(began) {
			continue
		}
		own := OwnAborts{Repeating: r.repeating(began.Add(-burst), s.Ended)}
		if sort.result == lag.TimedOut {
			own.Timeout = a.timeout
		}
		if own.outranks(strongest) {
			strongest = own
		}
	}
	// The least ID is the one that changes least often, and each text is a series.
	for id, f := range a.failed {
		if !f.last.Before(began) && (!found || id < strongest.TransactionalID) {
			strongest.TransactionalID, found = id, true
		}
	}
	strongest.Application, strongest.Likeness = application, s.Likeness(group, application, "")
	return strongest, found
}

func (o OwnAborts) outranks(other OwnAborts) bool {
	if o.Repeating != other.Repeating {
		return o.Repeating
	}
	return cmp.Or(cmp.Compare(o.Likeness, other.Likeness), cmp.Compare(o.Timeout, other.Timeout)) > 0
}
