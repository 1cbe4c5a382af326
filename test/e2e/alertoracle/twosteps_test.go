package alertoracle

import (
	"testing"
	"time"
)

// In these stories, a declared service has a listener for orders and one for refunds, and loses the
// first before the second.

const second = time.Second

// declaresAll gives every group the interval of a service.
var declaresAll = []string{"GROUPS_COMMIT_INTERVALS=.* 10s"}

// inTwoSteps starts a service with a pace for each listener. Records arrive on orders all the time, and on
// refunds only at the start, so that only orders can page.
func (w *world) inTwoSteps(name string, orders, refunds pace) {
	if w.topics["orders"] == nil {
		w.busy("orders", 1)
		w.topic("refunds", 1).fed(w.only(minute))
	}
	w.topics["orders"].listen(name, orders)
	w.topics["refunds"].listen(name, refunds)
}

// goneBetween is a listener that works except between pairs of times.
func (w *world) goneBetween(times ...time.Duration) pace {
	return w.unless(at(plenty), at(gone), times...)
}

// A failingPod starts once in each period after the fault. Its listener for orders runs from
// joins to fails, and the one for refunds until the pod ends.
type failingPod struct {
	period, joins, fails, ends time.Duration
	records                    int64         // what the listener for orders reads in each tick
	later                      time.Duration // how much later than usual it may page
}

func (p failingPod) listener(w *world, from, to time.Duration, records int64) pace {
	return func() int64 {
		switch into := (w.now - fault) % p.period; {
		case w.now < fault:
			return plenty
		case into >= from && into < to:
			return records
		}
		return gone
	}
}

var failingPods = map[string]failingPod{
	"short-backoff":    {period: 50 * second, fails: 20 * second, ends: 30 * second},
	"long-backoff":     {period: 330 * second, fails: 20 * second, ends: 30 * second},
	"slow-check":       {period: 3 * minute, fails: 20 * second, ends: 80 * second},
	"joins-late":       {period: 330 * second, joins: 10 * second, fails: 20 * second, ends: 30 * second},
	"joins-late-often": {period: 60 * second, joins: 10 * second, fails: 20 * second, ends: 30 * second},
	"never-joins":      {period: 90 * second, ends: 10 * second},
	// Its first two rounds look like restarts of a release without that listener.
	"never-joins-slowly": {period: 330 * second, ends: 30 * second, later: 5 * minute},
	"commits-a-little":   {period: 3 * minute, fails: 10 * second, ends: 20 * second, records: 1},
}

var twoStepStories = []*story{{
	name: "it dies", length: failsAt + 45*minute, settings: declaresAll, cluster: promptCluster,
	setup: func(w *world) {
		w.inTwoSteps("at-once", w.lives(0, failsAt), w.lives(0, failsAt))
		w.inTwoSteps("soon", w.lives(0, failsAt), w.lives(0, failsAt+10*second))
		w.inTwoSteps("before-the-ticket", w.lives(0, failsAt), w.lives(0, failsAt+14*minute))
		w.inTwoSteps("after-the-ticket", w.lives(0, failsAt), w.lives(0, failsAt+16*minute))
	},
	paged: dueBy{"at-once": failsAt + 390*second, "soon": failsAt + 390*second, "before-the-ticket": failsAt + 14*minute + 390*second},
	wanted: map[string]wanted{
		"at-once":           allOf(stays(failsAt), tickets(0)),
		"soon":              allOf(stays(failsAt), tickets(0)),
		"before-the-ticket": stays(failsAt + 14*minute),
		"after-the-ticket":  onlyTicket(failsAt),
	},
}, {
	name: "it dies beside its sidecar", length: failsAt + 12*minute, settings: declaresAll, cluster: promptCluster,
	exporters: [][]string{{"SCOPE_KIND=auto", "SCOPE_POD=" + pod(0), "GROUPS_INCLUDE=billing"}},
	setup:     func(w *world) { w.inTwoSteps("billing", w.lives(0, failsAt), w.lives(0, failsAt+10*second)) },
	paged:     dueBy{"billing": failsAt + 390*second},
	wanted:    map[string]wanted{"billing": allOf(stays(failsAt), tickets(0))},
}, {
	name: "its interval counts from its last commit", length: 40 * minute, cluster: promptCluster,
	settings: []string{"GROUPS_COMMIT_INTERVALS=sink 8m"},
	setup: func(w *world) {
		w.inTwoSteps("sink", w.unless(w.lives(0, failsAt), at(frozen), failsAt, failsAt+7*minute), w.lives(0, failsAt+7*minute+10*second))
	},
	paged:  dueBy{"sink": failsAt + 17*minute + 30*second},
	wanted: map[string]wanted{"sink": onePage(failsAt+16*minute, failsAt+20*minute)},
}, {
	name: "it restarts", length: failsAt + 45*minute, settings: declaresAll, cluster: promptCluster,
	setup: func(w *world) {
		const down = 4 * minute // of each restart
		w.inTwoSteps("returns", w.goneBetween(failsAt, failsAt+down), w.goneBetween(failsAt+10*second, failsAt+down))
		dropped := w.lives(0, failsAt)
		w.inTwoSteps("drops-orders", dropped, w.goneBetween(failsAt+10*second, failsAt+down))
		w.inTwoSteps("dropped-before", dropped, w.goneBetween(failsAt+8*minute, failsAt+8*minute+down))
		w.inTwoSteps("twice", dropped, w.goneBetween(failsAt+10*second, failsAt+down, failsAt+10*minute, failsAt+10*minute+down))
		w.inTwoSteps("twice-soon", w.lives(0, fault), w.goneBetween(fault+10*second, fault+down, fault+7*minute, fault+7*minute+down))
		w.retained("expiring", 12*minute).listen("near-retention", dropped)
		w.topics["orders"].listen("near-retention", w.goneBetween(failsAt+10*minute, failsAt+12*minute))
	},
	paged: dueBy{},
	wanted: map[string]wanted{
		"returns": nothing, "drops-orders": ticketBy(failsAt + 26*minute), "dropped-before": ticketBy(failsAt + 26*minute), "twice": ticketBy(failsAt + 26*minute),
		"twice-soon": ticketBy(fault + 26*minute), "near-retention": noPage,
	},
}, {
	name: "a job has dropped a topic", length: 2 * hour, scrape: minute, cluster: promptCluster,
	settings: []string{"GROUPS_COMMIT_INTERVALS=job 20m"},
	setup: func(w *world) {
		runs := w.during(20*minute, 0, 2*minute, plenty)
		w.busy("orders", 1).listen("job", w.unless(runs, at(gone), 30*minute, never))
		w.busy("refunds", 1).listen("job", runs)
	},
	paged: dueBy{}, wanted: map[string]wanted{"job": ticketBy(70 * minute)},
}, {
	name: "a job reads one topic only now and then", length: 100 * minute, scrape: minute, cluster: promptCluster,
	settings: []string{"GROUPS_COMMIT_INTERVALS=job 5m"},
	setup: func(w *world) {
		w.inTwoSteps("job", w.during(30*minute, 0, minute, plenty), w.during(5*minute, 0, 2*minute, plenty))
	},
	paged: dueBy{}, wanted: map[string]wanted{"job": allOf(noPage, noAlertBeginsFrom(35*minute))},
}, {
	name: "it dies in two pods of the classic protocol", length: failsAt + 12*minute, settings: declaresAll,
	setup: func(w *world) {
		s := w.service("billing", classicProtocol, 2, w.topic("refunds", 2).fed(w.only(minute)), w.busy("orders", 2))
		s.closes(failsAt)
		for range s.pods {
			w.once(failsAt+10*second, func() { s.leave(s.listeners[0]) })
		}
	},
	paged: dueBy{"billing": failsAt + 390*second}, wanted: map[string]wanted{"billing": allOf(stays(failsAt), tickets(0))},
}, {
	name: "it restarts while a scheduled listener pauses", length: 130 * minute, scrape: minute, settings: declaresAll, cluster: promptCluster,
	setup: func(w *world) {
		const restart = 115 * minute // the records of the pause are near their retention
		w.busy("orders", 1).listen("billing", w.goneBetween(restart, restart+4*minute))
		w.retained("replays", 36*minute).listen("billing", w.during(30*minute, 0, 3*minute, plenty))
	},
	paged: dueBy{}, wanted: map[string]wanted{"billing": noPage},
}, {
	name: "an undeclared group gets a ticket", length: failsAt + 28*minute, cluster: promptCluster,
	setup: func(w *world) { w.inTwoSteps("billing", w.lives(0, failsAt), w.lives(0, failsAt+10*second)) },
	paged: dueBy{}, wanted: map[string]wanted{"billing": onlyTicket(failsAt)},
}}

func TestADeclaredServiceLosesItsListenersInTwoSteps(t *testing.T) {
	for _, s := range twoStepStories {
		t.Run(s.name, s.check)
	}
}

func TestACrashLoopPagesAsWithOneListener(t *testing.T) {
	const onTime = fault + 7*minute + 30*second // a loop that commits shows only a minute after its third commit
	for name, p := range failingPods {
		by := onTime + p.later
		s := &story{
			length: fault + 40*minute, settings: declaresAll, cluster: promptCluster,
			setup: func(w *world) {
				orders := p.listener(w, p.joins, p.fails, p.records)
				w.inTwoSteps("two-listeners", orders, p.listener(w, 0, p.ends, plenty))
				w.topics["orders"].listen("one-listener", orders)
				w.topics["orders"].listen("both-busy", orders)
				w.busy("payments", 1).listen("both-busy", p.listener(w, 0, p.ends, plenty))
			},
			paged: dueBy{"one-listener": onTime, "two-listeners": by, "both-busy": by},
			wanted: map[string]wanted{
				"one-listener": onePage(fault+6*minute, onTime+2*minute), "two-listeners": onePage(fault+6*minute, by+2*minute), "both-busy": onePage(fault+6*minute, by+2*minute),
			},
		}
		t.Run(name, s.check)
	}
}
