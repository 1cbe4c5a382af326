package condition

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// NotCommitting holds while an application's transactions end in aborts, and none commits. Unlike
// Aborting it needs no transaction log, if they time out. Its duration is the time since the first.
var NotCommitting = &Kind{
	Name: "not_committing", Alert: "KafkaProducersNotCommitting", Level: Application, Critical: true,
	Setting:  "alerts.producers_failing",
	Summary:  "commits none of its transactions",
	Impact:   "read_committed consumers get no records from it, and their lag looks normal.",
	NextStep: "Check the application's log. If its transactions time out, make them shorter or increase transaction.timeout.ms.",
	Meaning:  "At least three transactions of a producer have timed out, and it has committed none since. Aborts for other reasons need twice the threshold.",
	Runbook:  "producers-not-committing",
	finder:   func() func(*evaluation) { return make(abortSeries).find },
}

const (
	// repeatedAborts is how many aborts are a pattern. Two may be one restart.
	repeatedAborts = 3
	// restartPause is the longest time between an abort and the next transaction of one series. It
	// is Kubernetes' longest backoff, and two minutes to start.
	restartPause = 7 * time.Minute
)

// abortSeries holds the aborts of each application since its last commit.
type abortSeries map[string]*series

type series struct {
	first, last      time.Time
	aborts, timeouts int           // the sweeps that had one
	lasted           time.Duration // the last transaction
	timeout          time.Duration // of the last transaction that timed out
}

func (m abortSeries) find(s *evaluation) {
	m.observe(s.View)
	for _, application := range slices.Sorted(maps.Keys(m)) {
		a := m[application]
		c := Condition{Subject: Subject{Application: application}, For: s.Ended.Sub(a.first), DueAfter: s.threshold(s.kind)}
		if a.timeouts < repeatedAborts-1 {
			c.DueAfter *= 2 // the ticket of Aborting comes first
		}
		// Only the next abort shows that the producer is still failing.
		if a.aborts < repeatedAborts || a.last.Sub(a.first) < c.DueAfter {
			c.DueAfter = Never
		}
		// A pattern is listed before it is due, because it continues the page of an earlier exporter.
		if a.timeouts == 0 && a.aborts < repeatedAborts {
			continue
		}
		c.Excused = a.timeouts < repeatedAborts-1 && !c.Due()
		if !c.Excused && a.timeouts > 0 {
			c.hint("Its transactions take longer than their transaction.timeout.ms of " + a.timeout.String() + ". Make them shorter, or increase it.")
		}
		s.put(c)
		if !c.Excused {
			s.notCommitting = append(s.notCommitting, application)
		}
	}
}

// observe applies the transactions that have ended. Those of one sweep have no order, so any
// commit ends the series.
func (m abortSeries) observe(view *lag.View) {
	maps.DeleteFunc(m, func(_ string, a *series) bool { return view.Ended.Sub(a.last) > a.lasted+restartPause })
	for e := range view.EndedTransactions {
		if e.Result == lag.Committed {
			continue
		}
		a := m[e.Application]
		if a == nil {
			a = &series{first: view.Ended}
			m[e.Application] = a
		}
		// One abort shows on each of its partitions, and in the log a sweep later.
		if a.aborts > 0 && view.Ended.Sub(a.last) <= a.lasted/2 {
			continue
		}
		a.last, a.lasted = view.Ended, value(e.Duration)
		a.aborts++
		if e.Result == lag.TimedOut {
			a.timeouts++
			a.timeout, a.lasted = e.Timeout, e.Timeout
		}
	}
	for e := range view.EndedTransactions {
		if e.Result == lag.Committed {
			delete(m, e.Application)
		}
	}
}

// joinProducer makes one incident of a group's stop and its own producer that commits nothing. The
// group's page then names the cause, and the producer has none. Only names link the two.
func (s *evaluation) joinProducer(stop *Condition, g *lag.GroupView) {
	if stop.Dormant || stop.Excused && !neverCommitted(g) || !shouldRun(g) {
		return
	}
	for _, application := range s.notCommitting {
		if !extends(application, g.Name) && !extends(g.Name, application) {
			continue
		}
		producer := s.set.Find(NotCommitting, Subject{Application: application})
		producer.DueAfter = Never
		stop.DueAfter, stop.Unlearned = min(stop.DueAfter, s.policy.StoppedAlertsAfter), ""
		stop.DueIn, stop.Excused = stop.DueAfter-stop.For, false
		stop.Detail = strings.TrimPrefix(stop.Detail, stop.Hint+" ") // this cause replaces any guess
		stop.hint(strings.TrimSpace("Its application " + text(application) + " commits none of its transactions. " + producer.Hint))
		return
	}
}

// extends reports whether a name is another one, or adds words to it.
func extends(name, stem string) bool {
	rest, found := strings.CutPrefix(name, stem)
	return found && (rest == "" || strings.ContainsRune("-._", rune(rest[0])))
}
