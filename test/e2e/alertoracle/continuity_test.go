package alertoracle

import (
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

var restartSeeds = flag.Int("restarts", 2, "number of random restart times")

// lastingIncidents has failures that begin at the time fault and last, beside healthy workloads.
func lastingIncidents(w *world) {
	orders := w.busy("orders", 2)
	orders.consumer("healthy", at(plenty))
	orders.consumer("deployed", w.unless(at(plenty), at(gone), fault, fault+3*minute))
	orders.consumer("gone", w.lives(0, fault))
	orders.consumer("frozen", w.unless(at(plenty), at(frozen), fault, never))
	orders.consumer("crashing", w.unless(at(plenty), w.crashing(2*minute), fault, never))
	orders.groupNamed("looping").until(fault, crashLoop(2*minute))
	poisoned := orders.consumer("poisoned", at(plenty))
	w.once(fault, func() { poisoned.stuck = 1 })

	w.topic("ledger", partitions)
	p := w.initProducerFor("ledger-0", hour)
	w.once(fault, func() {
		p.begin("ledger")
		p.write("ledger")
	})
}

// paging lists the subjects of lastingIncidents that need a page.
var paging = []string{"crashing", "frozen", "gone", "ledger", "looping", "poisoned"}

// reporter builds the reports of whichever exporter runs.
type reporter struct {
	pipeline *monitor.Pipeline
	watch    *diagnose.Watch
	// silent has the minutes in which a subject's report showed no alert and was not UNKNOWN.
	silent map[string][]time.Duration
}

// follow passes an exporter's newest view to its watch.
func (r *reporter) follow(p *monitor.Pipeline) {
	if p != r.pipeline {
		r.pipeline = p
		r.watch = diagnose.NewWatch(diagnose.Options{
			Unending: true, HeldAfter: sweepInterval, StillAfter: minute,
			Principal: func() string { return "User:exporter" },
		})
	}
	r.watch.See(p.Last())
}

func (r *reporter) see(p *monitor.Pipeline, now time.Duration) {
	r.follow(p)
	if now%minute != 0 {
		return
	}
	for _, subject := range paging {
		selection := diagnose.Selection{Groups: []string{subject}}
		if subject == "ledger" {
			selection = diagnose.Selection{Topics: []string{subject}}
		}
		report := r.watch.ReportOn(selection)
		if report.Status == diagnose.Healthy || report.Status != diagnose.Unknown && len(report.Alerts) == 0 {
			r.silent[subject] = append(r.silent[subject], now)
		}
	}
}

// With and without a restart, the same incidents page, no page resolves, and the exporter's report
// on the subject of a firing alert shows an alert or is UNKNOWN.
func TestRestartsChangeNoPage(t *testing.T) {
	const length = 55 * minute // before the deadline of the transaction pages again
	restarts := []time.Duration{never}
	for seed := range *restartSeeds {
		random := rand.New(rand.NewPCG(uint64(*first+seed), 0))
		restarts = append(restarts, fault-5*minute+time.Duration(random.IntN(150))*10*time.Second)
	}
	for _, restart := range restarts {
		t.Run(fmt.Sprint("restart at ", restart), func(t *testing.T) {
			promtool.Require(t)
			t.Parallel()
			reports := reporter{silent: make(map[string][]time.Duration)}
			alerts := play(t, &story{length: length, scrape: minute, setup: func(w *world) {
				lastingIncidents(w)
				w.restarts = func() bool { return w.now == restart }
				w.swept = func(p *monitor.Pipeline) { reports.see(p, w.now) }
			}}).alerts(t)
			sent := notify(t, alerts, length)

			for _, subject := range paging {
				got := seenOf(subject, alerts, sent)
				if want := onePage(fault+3*minute, length); !want.holds(got) {
					t.Errorf("%s: want %s, got %v", subject, want.text, got)
				}
				for _, at := range reports.silent[subject] {
					if slices.ContainsFunc(got.alerts, func(a *alert) bool { return a.firesAt(at) }) {
						t.Errorf("%s: the report at %v shows nothing of %v", subject, at, got)
					}
				}
			}
			if got := seenOf("healthy|deployed|cluster", alerts, sent); !nothing.holds(got) {
				t.Errorf("healthy subjects got %v", got)
			}
		})
	}
}

// Each incident runs alone, because any other one would keep the cluster's report from being HEALTHY.
func TestStoriesOfReportsAfterARestart(t *testing.T) {
	const restart, length = 36*minute + 10*time.Second, 45 * minute
	const event = "deleted offsets"
	incidents := map[string]func(*topic){
		"gone":       func(orders *topic) { orders.consumer("billing", orders.lives(0, fault)) },
		"frozen":     func(orders *topic) { orders.groupNamed("billing").until(fault, func(*group) {}) },
		"crash loop": func(orders *topic) { orders.groupNamed("billing").until(fault, crashLoop(110*time.Second)) },
		event: func(orders *topic) {
			orders.once(34*minute, orders.consumer("billing", orders.lives(0, 33*minute)).delete)
		},
	}
	selections := map[string]diagnose.Selection{"cluster": {}, "topic": {Topics: []string{"orders"}}, "group": {Groups: []string{"billing"}}}
	for name, incident := range incidents {
		t.Run(name, func(t *testing.T) {
			longStory(t)
			var reports reporter
			healthy := make(map[string][]time.Duration) // by selection
			alerts := play(t, &story{length: length, scrape: minute, setup: func(w *world) {
				incident(w.busy("orders", 1))
				w.restarts = func() bool { return w.now == restart }
				w.swept = func(p *monitor.Pipeline) {
					reports.follow(p)
					for subject, selection := range selections {
						report := reports.watch.ReportOn(selection)
						// An event leaves no trace in Kafka. Its group is UNKNOWN, and wider reports state that limit.
						statesLimit := name == event && subject != "group" && strings.Contains(report.Summary, "before the exporter's start are unknown")
						if report.Status == diagnose.Healthy && !statesLimit {
							healthy[subject] = append(healthy[subject], w.now)
						}
					}
				}
			}}).alerts(t)

			quiet := func(at time.Duration) bool {
				return !slices.ContainsFunc(alerts, func(a *alert) bool { return a.firesAt(at) })
			}
			if quiet(restart) {
				t.Fatal("no alert fires at the restart")
			}
			for subject, times := range healthy {
				if wrong := slices.DeleteFunc(times, quiet); len(wrong) > 0 {
					t.Errorf("the %s is HEALTHY in %d sweeps from %v to %v, while an alert fires", subject, len(wrong), wrong[0], wrong[len(wrong)-1])
				}
			}
		})
	}
}

// An upgrade replaces the exporters and then the rules, or both at once. Each page that fires
// continues with the same labels before Alertmanager would resolve it.
func TestAnUpgradeResolvesNoPage(t *testing.T) {
	const (
		length, rulesReplaced = 55 * minute, 45 * minute
		// Alertmanager keeps an alert for four minutes after Prometheus last sent it.
		resumed = rulesReplaced + minute
	)
	releasedRules, err := os.ReadFile(released)
	must(t, err)
	for _, exportersReplaced := range []time.Duration{rulesReplaced - 5*minute, rulesReplaced} {
		t.Run(fmt.Sprint("exporters at ", exportersReplaced), func(t *testing.T) {
			promtool.Require(t)
			t.Parallel()
			s := story{length: length, scrape: minute, setup: func(w *world) {
				lastingIncidents(w)
				w.restarts = func() bool { return w.now == exportersReplaced }
			}}
			upgraded := play(t, &s)
			upgraded.forgetBefore(rulesReplaced)
			upgraded.alertOnlyFrom(t, rulesReplaced)
			s.rules = releasedRules
			before := play(t, &s)
			upgraded.inheritRecords(t, before, rulesReplaced-minute)

			var pages []*alert
			for _, a := range before.alerts(t) {
				if a.labels["severity"] == "critical" && a.firesAt(rulesReplaced) {
					pages = append(pages, a)
					upgraded.fired(a, rulesReplaced-minute)
				}
			}
			if len(pages) < len(paging) {
				t.Fatalf("the released rules have %d pages, want %d", len(pages), len(paging))
			}
			alerts := upgraded.alerts(t)
			for _, page := range pages {
				continues := func(a *alert) bool { return maps.Equal(a.labels, page.labels) && a.from <= resumed && a.to == never }
				if !slices.ContainsFunc(alerts, continues) {
					t.Errorf("%v does not continue: %v", page.labels, seenOf(page.subject(), alerts, nil))
				}
			}
		})
	}
}

// forgetBefore drops the samples before a time, so that the rules record nothing until then.
func (db *database) forgetBefore(at time.Duration) {
	db.verdicts.from = max(db.verdicts.from, at)
	for _, values := range db.series {
		for i := range at / db.step {
			values[i] = math.NaN()
		}
	}
}

// inheritRecords stores what the rules of another database have recorded at a time. The series get no
// staleness marker, so these rules can continue them.
func (db *database) inheritRecords(t *testing.T, other *database, at time.Duration) {
	input := promtool.Input{Rules: [][]byte{other.rules}, Scrape: other.step, Evaluation: other.step, Series: promtool.Notation(other.series)}
	for _, sample := range input.Query(t, `{__name__=~"lso_exporter:.*"} > -Inf < +Inf`, at) { // Query reads only finite values
		series := seriesOf(sample.Labels["__name__"], sample.Labels)
		db.add(series, at, sample.Value)
		db.series[series] = db.series[series][:at/db.step+1]
	}
}

// seriesOf returns a series in promtool's notation.
func seriesOf(metric string, labels map[string]string) string {
	var pairs []string
	for name, value := range labels {
		if name != "__name__" {
			pairs = append(pairs, name+"="+strconv.Quote(value))
		}
	}
	return metric + "{" + strings.Join(pairs, ",") + "}"
}

// fired stores the series ALERTS that other rules have written for an alert until a time.
func (db *database) fired(a *alert, until time.Duration) {
	series := seriesOf("ALERTS", a.labels)
	for at := a.from; at < until; at += db.step {
		db.add(series, at, 1)
	}
}
