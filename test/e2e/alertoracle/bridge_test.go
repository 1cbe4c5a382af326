package alertoracle

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// initialLoad is a new producer with a timeout of 15 minutes. Its first transaction takes 12 minutes,
// its second 30 s, and all others an instant. It then dies in a transaction.
func initialLoad(name string, restart time.Duration) *story {
	const starts, loaded, dies = 5 * minute, 17 * minute, 2 * hour
	return &story{
		name: name, length: dies + 15*minute, scrape: minute,
		setup: func(w *world) {
			w.restarts = func() bool { return w.now == restart }
			w.topic("out", partitions)
			p := w.initProducerFor("loader-0", 15*minute)
			w.once(loaded, func() { p.end(true) })
			w.each(func() {
				if !w.within(starts, dies+w.tick) {
					return
				}
				p.begin("out")
				p.write("out")
				if w.within(loaded+30*time.Second, dies) {
					p.end(true)
				}
			})
		},
		wanted: map[string]wanted{"loader": firesBetween("KafkaTransactionNearTimeout", dies+8*minute, dies+12*minute)},
	}
}

// replacedPod is a frozen consumer that recovers when its pod and its exporter are replaced.
func replacedPod(name string, foreign map[string]float64) *story {
	const replaced = 30 * minute
	return &story{
		name: name, length: 45 * minute, scrape: minute, foreign: foreign,
		setup: func(w *world) {
			w.restarts = func() bool { return w.now == replaced }
			w.busy("orders", 1).consumer("billing", w.unless(at(plenty), at(frozen), fault, replaced))
		},
		wanted: map[string]wanted{"billing": allOf(pages(1, 1), quietFrom(replaced+keepFiring))},
	}
}

func besideAnotherProgram() *story {
	return replacedPod("the job has a target that is no exporter", map[string]float64{`up{job="exporter",instance="web"}`: 1})
}

// shortPauses is a service that pauses for 90 s in every five minutes, and has one outage. Each pause
// is scraped as a pending alert.
func shortPauses(name string, restart, quiet time.Duration) *story {
	return &story{
		name: name, length: 110 * minute, scrape: minute,
		setup: func(w *world) {
			w.restarts = func() bool { return w.now == restart }
			w.busy("orders", 1).consumer("billing", func() int64 {
				pauses := w.now > 0 && (w.now+80*time.Second)%(5*minute) < 90*time.Second
				if pauses || w.within(hour, 70*minute) {
					return frozen
				}
				return plenty
			})
		},
		wanted: map[string]wanted{"billing": allOf(pages(1, 1), quietFrom(quiet))},
	}
}

// raisedThreshold is a dead service whose page the operator ends by a reload.
func raisedThreshold(name string, restart time.Duration) *story {
	const reload = 35 * minute
	return &story{
		name: name, length: 50 * minute, scrape: minute,
		setup: func(w *world) {
			w.restarts = func() bool { return w.now == restart }
			w.swept = func(p *monitor.Pipeline) {
				if w.now == reload {
					p.Configure(settings(w.t, "ALERTS_GROUP_STOPPED=2h"))
				}
			}
			w.busy("orders", 1).consumer("billing", w.unless(at(plenty), at(frozen), fault, never))
		},
		wanted: map[string]wanted{"billing": allOf(pages(1, 1), quietFrom(reload+keepFiring+minute))},
	}
}

func TestTheRulesOnlyBridgeAStart(t *testing.T) {
	const foreignAlert = `ALERTS{alertname="KafkaBrokerDown",alertstate="firing",`
	for _, s := range []*story{
		initialLoad("a slow first transaction", never),
		initialLoad("a slow first transaction, and a restart just after it", 19*minute),
		initialLoad("a slow first transaction, and a restart just before the failure", 110*minute),
		besideAnotherProgram(),
		replacedPod("the job has a blind exporter of another cluster", map[string]float64{
			`up{job="exporter",instance="test"}`: 1, `lso_exporter_alerts_current{job="exporter",instance="test",cluster="test"}`: 0,
		}),
		replacedPod("alerts of other rules differ only in the label id", map[string]float64{
			foreignAlert + `id="1"}`: 1, foreignAlert + `id="2"}`: 1, foreignAlert + `topic="a",id="1"}`: 1, foreignAlert + `topic="a",id="2"}`: 1,
		}),
		shortPauses("short pauses follow an outage", never, 77*minute),
		shortPauses("short pauses follow an outage with a restart", 68*minute, 68*minute+startPeriod+keepFiring+minute),
		raisedThreshold("a reload raises the threshold", never),
		raisedThreshold("a reload raises the threshold of a new exporter", 30*minute),
		{
			name: "the first run of a job ends its ticket", length: 50 * minute, scrape: minute,
			setup: func(w *world) {
				w.busy("orders", 1).consumer("billing", w.unless(at(frozen), at(plenty), 20*minute, 20*minute+10*time.Second))
			},
			wanted: map[string]wanted{"billing": noPage},
		},
		{
			name: "a new service never starts, and the exporter is replaced", length: 3 * hour, scrape: minute,
			setup: func(w *world) {
				w.restarts = func() bool { return w.now == hour }
				w.busy("orders", 1).consumer("billing", w.unless(at(gone), w.crashing(5*minute), fault, never))
			},
			wanted: map[string]wanted{"billing": onePage(fault, 3*hour)},
		},
	} {
		t.Run(s.name, s.check)
	}
}

func TestTheCheckOfVerdictsRejectsBrokenRules(t *testing.T) {
	promtool.Require(t)
	t.Parallel()
	rules, err := os.ReadFile(shipped)
	must(t, err)
	for _, c := range []struct{ right, broken, want string }{
		{"keep_firing_for: 5m", "keep_firing_for: 15m", "KafkaGroupStopped of billing orders fires at"},
		{"alert: KafkaGroupStopped\n", "alert: KafkaGroupStopped\n        for: 5m\n", "KafkaGroupStopped of billing orders is due at"},
	} {
		s := besideAnotherProgram()
		s.rules = bytes.ReplaceAll(rules, []byte(c.right), []byte(c.broken))
		db := play(t, s)
		alerts := db.alerts(t)
		db.verdicts.from = 0
		if found := strings.Join(db.overruled(alerts), "\n"); !strings.Contains(found, c.want) {
			t.Errorf("with %q, the check finds only %q", c.broken, found)
		}
	}
}
