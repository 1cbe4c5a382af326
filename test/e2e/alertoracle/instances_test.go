package alertoracle

import (
	"fmt"
	"strings"
	"testing"
	"time"

	decision "github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// onsets returns the times at which the exporter's alerts became due, by "ALERT subject". It needs no
// Prometheus.
func onsets(t *testing.T, s story) map[string][]time.Duration {
	began, before := make(map[string][]time.Duration), make(map[string]bool)
	setup := s.setup
	s.scrape = s.length
	s.setup = func(w *world) {
		w.tick = time.Second
		w.swept = func(p *monitor.Pipeline) {
			due := make(map[string]bool)
			for _, a := range p.Last().Alerts.All {
				if a.State == decision.Due {
					due[a.Name+" "+a.Group+a.Application()] = true
				}
			}
			for key := range due {
				if !before[key] {
					began[key] = append(began[key], w.now)
				}
			}
			before = due
		}
		setup(w)
	}
	play(t, &s)
	return began
}

// commitsAlways runs a healthy instance that always has a transaction open on a topic.
func commitsAlways(w *world, id, topic string) {
	p := w.initProducerFor(id, minute)
	p.begin(topic)
	w.each(func() {
		p.end(true)
		p.begin(topic)
		p.write(topic)
	})
}

func TestAHealthyInstanceDoesNotHideAFailingOne(t *testing.T) {
	for _, setting := range []string{withoutLog, "COLLECTORS_TXNLOG=true"} {
		t.Run(setting, func(t *testing.T) {
			t.Parallel()
			v := verdictsOf(t, 9*minute, []string{setting}, func(w *world) {
				worker{timeout: minute, work: takes(90 * time.Second)}.start(w, "failing")
				commitsAlways(w, "failing-1", "failing")
				worker{timeout: minute, work: takes(hour)}.start(w, "killed")
				commitsAlways(w, "killed-1", "killed")
			})
			page := condition.NotCommitting.Alert
			if !strings.Contains(v.hints[page+" failing"], "Transactional ID failing-0 ") || v.first[page+" killed"] != 0 {
				t.Errorf("due: %v, hints: %q", v.first, v.hints)
			}
		})
	}
}

// Only the transaction log shows the commits of the healthy instance, because it has its own topic.
func TestTheTransactionLogRemovesNoPage(t *testing.T) {
	for _, setting := range []string{withoutLog, "COLLECTORS_TXNLOG=true"} {
		t.Run(setting, func(t *testing.T) {
			t.Parallel()
			began := onsets(t, story{length: 15 * minute, settings: []string{setting}, setup: func(w *world) {
				w.topic("healthy", partitions)
				commitsAlways(w, "billing-0", "healthy")
				w.topic("failing", partitions)
				w.each(func() {
					if w.every(80 * time.Second) {
						restarted := w.initProducerFor(fmt.Sprint("billing-", 1+int(w.now.Seconds())), minute)
						restarted.begin("failing")
						restarted.write("failing")
					}
				})
			}})
			if pages := began[condition.NotCommitting.Alert+" billing"]; len(pages) != 1 || pages[0] > 8*minute {
				t.Errorf("alerts began at %v", began)
			}
		})
	}
}

func TestARepeatingTimeoutStopsPagingForEachDeadline(t *testing.T) {
	t.Parallel()
	began := onsets(t, story{length: 50 * minute, setup: func(w *world) {
		worker{timeout: 12 * minute, work: takes(12*minute + 30*time.Second)}.start(w, "loop")
	}})
	for kind, want := range map[*condition.Kind]int{condition.NearTimeout: 2, condition.NotCommitting: 1, condition.Stalled: 0} {
		if got := began[kind.Alert+" loop"]; len(got) != want {
			t.Errorf("%s began at %v, want %d times", kind.Alert, got, want)
		}
	}
}

func TestAScheduledLongTransactionPagesOnlyTwice(t *testing.T) {
	t.Parallel()
	began := onsets(t, story{length: 75 * minute, setup: func(w *world) {
		worker{timeout: hour, work: takes(12 * minute), pause: 18 * minute}.start(w, "export")
	}})
	if len(began) != 1 || len(began[condition.Stalled.Alert+" export"]) != 2 {
		t.Errorf("alerts began at %v", began)
	}
}

// A sweep that always falls between two transactions sees the offsets of a healthy producer.
func TestTimeoutsInStepWithTheSweepsAreFoundIfASweepSeesThemOpen(t *testing.T) {
	t.Parallel()
	for offset, seenOpen := range map[time.Duration]bool{9 * time.Second: true, 2 * time.Second: false} {
		began := onsets(t, story{length: 7 * minute, settings: []string{withoutLog}, setup: func(w *world) {
			worker{timeout: 6 * time.Second, work: takes(10 * time.Second)}.start(w, "invoicing")
			w.sim.Advance(offset)
		}})
		if paged := len(began[condition.NotCommitting.Alert+" invoicing"]) == 1; paged != seenOpen {
			t.Errorf("with sweeps %v after the coordinator's scan, alerts began at %v", offset, began)
		}
	}
}

func TestADeadlinePagesWithOnlyDescribeACLs(t *testing.T) {
	t.Parallel()
	began := onsets(t, story{length: 32 * minute, describeOnly: true, setup: func(w *world) {
		worker{timeout: 6 * minute, work: takes(hour)}.start(w, "stuck")
		commitsAlways(w, "neighbour-0", "stuck")
		worker{timeout: 15 * minute, work: takes(minute)}.start(w, "healthy")
		worker{timeout: 15 * minute, work: takes(10 * minute)}.start(w, "learned")
	}})
	stuck, learned := began[condition.NearTimeout.Alert+" stuck"], began[condition.NearTimeout.Alert+" learned"]
	if len(began) != 2 || len(learned) != 2 || len(stuck) != 1 || stuck[0] != 3*minute+10*time.Second {
		t.Errorf("alerts began at %v", began)
	}
}
