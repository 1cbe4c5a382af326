package condition

import (
	"cmp"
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
	// TransactionalID is the first that was named for this wait. A producer can take a new one for each
	// transaction, and each text is a series.
	TransactionalID string
	// Timeout is the transaction.timeout.ms that they have exceeded. It is 0 if they ended before it.
	Timeout time.Duration
	Pattern AbortPattern
}

// An AbortPattern says how well some aborts explain a stop.
type AbortPattern int

// The patterns, from the weakest to the strongest.
const (
	// Routine: the application aborted like this while its group still worked.
	Routine AbortPattern = iota + 1
	// Isolated: a killed process or a rolling restart explains them too.
	Isolated
	// Repeating: they began with the stop, and go on.
	Repeating
)

// recentAborts holds the aborts of each application with a name of its own, for as long as they can explain a stop.
type recentAborts struct {
	byApplication map[string]map[abortSort]*rounds
	needed        map[string]time.Time    // an application's last abort, or the last view in which it explained a stop
	index         *identity.Index[string] // of byApplication; nil until a view has a waiting group
}

func newRecentAborts() *recentAborts {
	return &recentAborts{byApplication: make(map[string]map[abortSort]*rounds), needed: make(map[string]time.Time)}
}

// abortSort keeps the two sources apart, because a Fetch can find a logged abort again minutes later.
type abortSort struct {
	result  lag.TransactionResult
	fetched bool
}

// rounds holds the aborts of one sort. A round is the aborts of one burst.
type rounds struct {
	began []time.Time // oldest first; those within memory of the last one, and at least two if there were as many
	last  time.Time
	// id and timeout are those of the last abort.
	id      string
	timeout time.Duration
}

const (
	// roundsApart is how many times the last gap the next round may take. Kubernetes doubles its backoff.
	roundsApart = 3
	// shortestSilence is the least time without an abort that shows their end. It spans a slow start.
	shortestSilence = 2 * time.Minute
	// routineWindow is the time before a stop in which two rounds are Routine. Rarer aborts do not repeat before its page.
	routineWindow = 10 * time.Minute
)

func (r *rounds) add(e lag.EndedTransaction, at time.Time) {
	if at.Before(r.last) {
		return // the past hour of the log is read beside the sweeps
	}
	if n := len(r.began); n == 0 || at.Sub(r.began[n-1]) >= burst {
		for len(r.began) > 1 && at.Sub(r.began[0]) > memory {
			r.began = r.began[1:]
		}
		r.began = append(r.began, at)
	}
	r.last, r.id = at, e.ID
	if e.Result == lag.TimedOut {
		r.timeout = e.Timeout
	}
}

// within counts the rounds that began in a period.
func (r *rounds) within(from, to time.Time) (n int) {
	for _, at := range r.began {
		if !at.Before(from) && !at.After(to) {
			n++
		}
	}
	return n
}

// leastRounds is how many rounds are a pattern.
const leastRounds = 2

// routine reports whether the rounds had a pattern well before a stop began.
func (r *rounds) routine(stopped time.Time) bool {
	worked := stopped.Add(-sameOnset)
	return r.within(worked.Add(-routineWindow), worked) >= leastRounds
}

// since rates the rounds from a time on.
func (r *rounds) since(from, now time.Time) AbortPattern {
	if r.within(from.Add(-burst), now) < leastRounds {
		return Isolated
	}
	latest, previous := r.began[len(r.began)-1], r.began[len(r.began)-2]
	if now.Sub(latest) > max(shortestSilence, roundsApart*latest.Sub(previous)) {
		return Isolated
	}
	return Repeating
}

func (m *recentAborts) observe(view *lag.View) {
	m.index = nil
	for application, at := range m.needed {
		if view.Ended.Sub(at) > memory {
			delete(m.needed, application)
			delete(m.byApplication, application)
		}
	}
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
	if m.byApplication[e.Application] == nil {
		m.byApplication[e.Application] = make(map[abortSort]*rounds)
	}
	all := m.byApplication[e.Application]
	if all[sort] == nil {
		all[sort] = new(rounds)
	}
	all[sort].add(e, at)
	m.needed[e.Application] = lag.Later(m.needed[e.Application], at)
}

// related returns the applications with aborts whose name or declaration links them to a group.
func (m *recentAborts) related(g *lag.GroupView) []string {
	if m.index == nil {
		m.index = new(identity.Index[string])
		for application := range m.byApplication {
			m.index.Add(application, application)
		}
	}
	return m.index.Related(g.Name, g.Application)
}

// ownAborts returns the strongest evidence on the producers of a group that has waited for some time. A name that is
// only similar counts if the aborts began with the wait.
func (s *evaluation) ownAborts(h *history.Subject, waiting []*lag.GroupPartitionView, wait time.Duration) (strongest OwnAborts) {
	noticed := s.Ended.Add(-wait)
	if olderThanExporter := s.set.Observed-wait <= sameOnset; olderThanExporter {
		wait = max(wait, oldestLag(waiting))
	}
	// The first abort can precede the first sweep that finds the record unread.
	began := s.Ended.Add(-wait - missedSweeps*s.Period)
	before := s.abortsBefore(Subject{Group: h.Group, Topic: h.Topic}) // it has what the rounds of a long wait have dropped
	for _, application := range s.aborts.related(h.GroupView) {
		for _, r := range s.aborts.byApplication[application] {
			own := s.describeRounds(h.Group, application, r, r.since(began, s.Ended))
			named := application == before.Application
			if r.routine(began) || named && before.Pattern == Routine && (own.Timeout > 0) == (before.Timeout > 0) {
				own.Pattern = Routine
			}
			together := own.Pattern != Routine && (named || r.within(began.Add(-burst), noticed.Add(sameOnset+r.timeout)) > 0)
			linked := !s.DeclaredApart(h.Group, application) && (own.Likeness == identity.Equal || together)
			if linked && !r.last.Before(began) && own.outranks(strongest) {
				strongest = own
			}
		}
	}
	return s.keepNaming(strongest, before)
}

// blame makes the aborts behind a producer's NotCommitting those of a wait, even if they are older or look routine,
// because no commit lies between them.
func (s *evaluation) blame(wait, failure *Condition) {
	var strongest OwnAborts
	first := s.Ended.Add(-failure.For)
	for _, r := range s.aborts.byApplication[failure.Application] {
		if own := s.describeRounds(wait.Group, failure.Application, r, r.since(first, s.Ended)); !r.last.Before(first) && own.outranks(strongest) {
			strongest = own
		}
	}
	if strongest.Pattern > wait.Aborts.Pattern || wait.Producer != "" && wait.Aborts.Application != wait.Producer {
		wait.Aborts = s.keepNaming(strongest, s.abortsBefore(wait.Subject))
	}
}

// abortsBefore returns what the previous view had for a subject's condition of the present kind.
func (s *evaluation) abortsBefore(subject Subject) OwnAborts {
	if s.previous == nil {
		return OwnAborts{}
	}
	if c := s.previous.Find(s.kind, subject); c != nil {
		return c.Aborts
	}
	return OwnAborts{}
}

// keepNaming keeps the record of an application that a wait names, and the transactional ID that it has named.
func (s *evaluation) keepNaming(own, before OwnAborts) OwnAborts {
	if own.Application == "" {
		return OwnAborts{}
	}
	s.aborts.needed[own.Application] = s.Ended
	if own.Application == before.Application && (own.Timeout > 0) == (before.Timeout > 0) {
		own.TransactionalID = before.TransactionalID
	}
	return own
}

func (s *evaluation) describeRounds(group, application string, r *rounds, p AbortPattern) OwnAborts {
	return OwnAborts{Application: application, Likeness: s.Likeness(group, application, ""), TransactionalID: r.id, Timeout: r.timeout, Pattern: p}
}

// outranks puts timeouts before other aborts, which follow when a producer recovers from them. The names
// only make the choice repeatable.
func (o OwnAborts) outranks(other OwnAborts) bool {
	return cmp.Or(cmp.Compare(o.Pattern, other.Pattern), cmp.Compare(o.Likeness, other.Likeness), cmp.Compare(o.Timeout, other.Timeout),
		cmp.Compare(o.Application, other.Application), cmp.Compare(o.TransactionalID, other.TransactionalID)) > 0
}
