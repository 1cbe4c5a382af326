package alertoracle

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// worker is a transactional producer that writes to the topic of its name.
type worker struct {
	timeout time.Duration
	// work returns how long the transaction with a number takes. After a timeout the worker restarts.
	work   func(n int) time.Duration
	pause  time.Duration // between transactions
	steady bool          // it writes every second, instead of once
	aborts func(n int) bool
}

func takes(d time.Duration) func(int) time.Duration { return func(int) time.Duration { return d } }

// start runs a worker in a world that ticks every second.
func (k worker) start(w *world, name string) {
	w.topic(name, partitions)
	p, n, began := w.initProducerFor(name+"-0", k.timeout), 0, time.Second
	w.each(func() {
		if w.now-began >= k.work(n) {
			if k.work(n) < k.timeout {
				p.end(k.aborts == nil || !k.aborts(n))
			} else {
				p = w.initProducerFor(name+"-0", k.timeout)
			}
			n, began = n+1, w.now+k.pause
		}
		if w.now == began {
			p.begin(name)
		}
		if age := w.now - began; age == 0 || k.steady && age > 0 && age < k.timeout-time.Second {
			p.write(name)
		}
	})
}

// verdicts is what an exporter decided in a story. It needs no Prometheus.
type verdicts struct {
	first   map[string]time.Duration // when an alert was first due, by "ALERT subject"
	hints   map[string]string        // at that time
	last    *condition.Set
	fetches int
}

func verdictsOf(t *testing.T, length time.Duration, settings []string, setup func(*world)) *verdicts {
	v := &verdicts{first: make(map[string]time.Duration), hints: make(map[string]string)}
	play(t, &story{length: length, scrape: length, settings: settings, setup: func(w *world) {
		w.tick = time.Second
		w.requested = func(key int16) {
			if key == fetchKey {
				v.fetches++
			}
		}
		w.swept = func(p *monitor.Pipeline) {
			v.last = p.Last().Conditions
			for _, c := range v.last.All {
				key := c.Kind.Alert + " " + c.Group + c.Application
				if _, seen := v.first[key]; !seen && c.Due() {
					v.first[key], v.hints[key] = w.now, c.Hint
				}
			}
		}
		setup(w)
	}})
	return v
}

const fetchKey = 1

// The coordinator looks for timeouts every ten seconds, as the exporter does for stalls. The offset
// between the two decides how often a sweep sees a short transaction.
// withoutLog is the setting of an exporter that must find timeouts with Fetch requests to the producer's topics.
const withoutLog = "COLLECTORS_TXNLOG=false"

func TestAProducerThatOnlyTimesOutPages(t *testing.T) {
	const second = time.Second
	workers := map[string]worker{
		"java":    {timeout: minute, work: takes(75 * second)},
		"backoff": {timeout: minute, work: takes(75 * second), pause: 90 * second},
		"streams": {timeout: 10 * second, work: takes(15 * second), pause: 4 * second},
		"steady":  {timeout: 10 * second, work: takes(12 * second), steady: true},
	}
	for name, c := range map[string]struct {
		offset   time.Duration
		settings []string
	}{
		"just after the coordinator": {offset: 0, settings: []string{withoutLog}},
		"just before it":             {offset: 8 * second, settings: []string{withoutLog}},
		"with the transaction log":   {offset: 4 * second},
		"in a sidecar":               {offset: 4 * second, settings: []string{"SCOPE_KIND=auto", "SCOPE_TRANSACTIONAL_IDS=.*-0"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := verdictsOf(t, 10*minute, c.settings, func(w *world) {
				for name, k := range workers {
					k.start(w, name)
				}
				w.sim.Advance(c.offset)
			})
			for name, k := range workers {
				key := condition.NotCommitting.Alert + " " + name
				hint := fmt.Sprintf("transaction.timeout.ms of %v.", model.Duration(k.timeout))
				if at := v.first[key]; at < 5*minute || at > 8*minute || !strings.Contains(v.hints[key], hint) {
					t.Errorf("%s: due at %v with the hint %q", name, at, v.hints[key])
				}
			}
		})
	}
}

// The output topic has no open transaction for a part of each cycle, and its reader lags by aborted records.
func TestTheTopicOfAProducerThatTimesOutIsNotHealthy(t *testing.T) {
	t.Parallel()
	const paged, length = 8 * minute, 12 * minute
	var reports reporter
	play(t, &story{length: length, scrape: length, settings: []string{withoutLog}, setup: func(w *world) {
		w.tick = time.Second
		worker{timeout: minute, work: takes(80 * time.Second)}.start(w, "invoices")
		w.commit("mailing", noMember, "invoices", 0, 0)
		w.swept = func(p *monitor.Pipeline) {
			reports.follow(p)
			report := reports.watch.ReportOn(diagnose.Selection{Topics: []string{"invoices"}})
			if w.now >= paged && (report.Status == diagnose.Healthy || !strings.Contains(fmt.Sprint(report.Alerts, report.Conditions), "transaction.timeout.ms")) {
				t.Errorf("at %v the report does not name the timeouts: %s: %s", w.now, report.Status, report.Summary)
			}
		}
	}})
}

func TestProducersThatCommitStayQuiet(t *testing.T) {
	t.Parallel()
	const second = time.Second
	slowAt := func(slow func(n int) bool) func(int) time.Duration {
		return func(n int) time.Duration {
			if slow(n) {
				return 75 * second
			}
			return 2 * second
		}
	}
	v := verdictsOf(t, 14*minute, []string{withoutLog}, func(w *world) {
		worker{timeout: minute, work: slowAt(func(n int) bool { return n == 5 })}.start(w, "once")
		worker{timeout: minute, work: slowAt(func(n int) bool { return n%3 == 0 })}.start(w, "often")
		worker{timeout: minute, work: takes(58 * second)}.start(w, "close")
		worker{timeout: 10 * second, work: takes(8 * second), pause: 7 * second, aborts: func(n int) bool { return n%4 < 2 }}.start(w, "half")
	})
	if len(v.first) > 0 {
		t.Errorf("due: %v", v.first)
	}
}

// The page on a deadline resolves after a commit and after a timeout alike.
func TestAMissedDeadlineGivesATicket(t *testing.T) {
	t.Parallel()
	v := verdictsOf(t, 8*minute, []string{withoutLog}, func(w *world) {
		worker{timeout: 6 * minute, work: takes(hour)}.start(w, "missed")
		worker{timeout: 6 * minute, work: takes(6*minute - 2*time.Second)}.start(w, "rescued")
	})
	missed, rescued := v.first[condition.TimedOut.Alert+" missed"], v.first[condition.TimedOut.Alert+" rescued"]
	if missed < 6*minute || missed > 7*minute || rescued != 0 {
		t.Errorf("due: %v", v.first)
	}
}

func TestHealthyProducersCostNoFetch(t *testing.T) {
	t.Parallel()
	const second = time.Second
	v := verdictsOf(t, 6*minute, []string{withoutLog}, func(w *world) {
		worker{timeout: 10 * second, work: takes(second), steady: true}.start(w, "streams")
		worker{timeout: minute, work: takes(7 * second), steady: true}.start(w, "batches")
		worker{timeout: minute, work: takes(second), pause: 13 * second}.start(w, "sporadic")
		worker{timeout: 15 * minute, work: takes(15 * second), steady: true}.start(w, "fast-checkpoints")
		worker{timeout: 15 * minute, work: takes(minute), steady: true}.start(w, "checkpoints")
	})
	if v.fetches > 0 || len(v.first) > 0 {
		t.Errorf("%d Fetch requests, due: %v", v.fetches, v.first)
	}
}

func TestThePageOnTimeoutsEndsWithACommit(t *testing.T) {
	t.Parallel()
	v := verdictsOf(t, 9*minute, []string{withoutLog}, func(w *world) {
		worker{timeout: minute, work: func(n int) time.Duration {
			if n < 6 {
				return 75 * time.Second
			}
			return time.Second
		}}.start(w, "fixed")
	})
	if v.first[condition.NotCommitting.Alert+" fixed"] == 0 || v.last.Find(condition.NotCommitting, condition.Subject{Application: "fixed"}) != nil {
		t.Errorf("due: %v, at the end: %v", v.first, v.last.All)
	}
}

func TestAnApplicationAndItsGroupAreOneIncident(t *testing.T) {
	t.Parallel()
	v := verdictsOf(t, 9*minute, []string{withoutLog}, func(w *world) {
		w.topic("input", 1).fed(func() int { return 1 }).groupNamed("pricing").until(time.Second, func(*group) {})
		worker{timeout: minute, work: takes(75 * time.Second)}.start(w, "pricing")
	})
	stop := v.last.Find(condition.Stopped, condition.Subject{Group: "pricing", Topic: "input"})
	if _, second := v.first[condition.NotCommitting.Alert+" pricing"]; second || !stop.Due() || stop.Aborts.Pattern != condition.Repeating || stop.Aborts.Timeout != minute {
		t.Errorf("due: %v, aborts %+v", v.first, stop.Aborts)
	}
}
