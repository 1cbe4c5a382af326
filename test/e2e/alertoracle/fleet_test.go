package alertoracle

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
)

// In these stories, a day begins at 08:00.

func (w *world) officeHours() bool { return w.now%day < 10*hour }

// nightly runs for 40 minutes at 02:00.
func (w *world) nightly() pace { return w.during(day, 18*hour, 18*hour+40*minute, plenty) }

// source returns a topic that gets a record in each tick in which one arrives.
func (w *world) source(name string, arrives func() bool) *topic {
	return w.topic(name, 1).fed(oneIf(arrives))
}

func oneIf(arrives func() bool) func() int {
	return func() int {
		if arrives() {
			return 1
		}
		return 0
	}
}

// rarely holds in the first tick, and then at random.
func (w *world) rarely(seed uint64, meanGap time.Duration) func() bool {
	random := rand.New(rand.NewPCG(seed, 0))
	return func() bool { return w.now == 0 || random.Float64() < float64(w.tick)/float64(meanGap) }
}

// healthyServices run all the time, apart from a daily deployment. They freeze at a time.
func (w *world) healthyServices(fail time.Duration) {
	running := w.unless(at(plenty), at(frozen), fail, never)
	deployed := func() int64 {
		if into := w.now % day; into >= 6*hour && into < 6*hour+minute {
			return gone
		}
		return running()
	}
	w.source("refunds", always).beside("steady", deployed)
	w.source("rare", w.rarely(1, 90*minute)).beside("sparse", deployed)
	w.source("by-day", w.officeHours).listen("last-record-day", deployed).short = 1
	w.source("signups", w.rarely(4, 40*minute)).listen("last-record-rare", deployed).short = 1
	w.transactional("payouts", oneIf(w.rarely(5, 90*minute))).consumer("txn-reader", deployed)
	flink := w.source("sessions", w.rarely(6, 5*minute)).groupNamed("flink")
	flink.until(0, endingAt(fail, commitsEvery(10*minute)))

	logs := w.source("logs", func() bool { return w.officeHours() || w.every(10*minute) })
	logs.groupNamed("connect-s3").until(minute, func(g *group) {
		const flushSize = 20
		if logs.end[0]-g.at[0] >= flushSize && w.now < fail {
			g.read(plenty)
		}
	})
	retries, ends := w.source("orders-retry", w.rarely(7, 3*hour)), map[time.Duration]int64{}
	retries.beside("retry-10m", running).limit = func() int64 {
		ends[w.now] = retries.end[0]
		return ends[w.now-10*minute]
	}
}

// endingAt runs a group's step until a time. Its members then leave.
func endingAt(end time.Duration, step func(*group)) func(*group) {
	return func(g *group) {
		if g.now < end {
			step(g)
		} else {
			g.attend(false)
		}
	}
}

// healthyJobs run on a schedule or on demand. They die at a time, except for the daily listeners. Their
// failure never pages, and a replacement within their pause loses its ticket (docs/reference/alerts.md).
func (w *world) healthyJobs(fail time.Duration) {
	dying := func(p pace) pace { return w.unless(p, at(gone), fail, never) }
	events, hourly := w.source("events", always), dying(w.during(hour, 10*minute, 15*minute, plenty))
	events.listen("nightly", dying(w.nightly()))
	events.listen("hourly", hourly)
	events.listen("downscaled", dying(w.during(day, 0, 11*hour, plenty)))
	w.source("tickets", w.officeHours).listen("office", dying(w.during(day, 0, 10*hour+10*minute, plenty)))
	for _, threshold := range []int64{1, 10} {
		atNight := w.rarely(2, 20*minute)
		input := w.source(fmt.Sprint("keda-", threshold), func() bool { return atNight() || w.officeHours() })
		input.group().until(10*hour, endingAt(fail, scalesToZero(threshold)))
	}
	w.source("exports", always).beside("scheduled-hourly", hourly)
	w.source("statements", always).beside("scheduled-nightly", w.nightly())
	w.source("orders-dlt", w.rarely(3, 2*hour)).beside("scheduled-replay", w.during(day, 2*hour, 2*hour+2*minute, plenty))
}

// healthyReleases drop topics and rename groups.
func (w *world) healthyReleases() {
	w.source("legacy", always).beside("dropped", w.lives(0, 6*hour))
	w.source("beta", always).beside("flag", w.lives(3*hour, 3*hour+10*minute))
	w.source("samples", always).listen("dev-laptop", w.lives(3*hour, 4*hour))
	bills, prices := w.source("bills", always), w.source("prices", always)
	bills.listen("billing-v1", w.lives(0, 30*hour))
	bills.listen("billing-v2", w.lives(30*hour, never))
	for i, pod := range []string{"7d9f8b6c5-x2k4p", "5c8d7f9b4-m7q2z", "6b7c9d8f5-t4w8n"} {
		replaced := time.Duration(i)*day + 6*hour
		prices.listen("cache-"+pod, w.lives(replaced-day, replaced))
	}
	prices.listen("cache-84f6c5d7b-r9v3j", w.lives(2*day+6*hour, never))
}

func noAlertBeginsFrom(at time.Duration) wanted {
	return wanted{fmt.Sprintf("no new alert from %v on", at), func(s seen) bool {
		return !slices.ContainsFunc(s.alerts, func(a *alert) bool { return a.from >= at })
	}}
}

// No consumer fails here, so testdata/fleet.txt is the price of the exporter's doubts.
func TestStoriesOfAHealthyFleet(t *testing.T) {
	longStory(t)
	s := &story{
		length: 3 * day, scrape: 2 * minute, cluster: promptCluster, settings: []string{"SWEEP_INTERVAL=30s"},
		setup: func(w *world) {
			w.healthyServices(never)
			w.healthyJobs(never)
			w.healthyReleases()
		},
		wanted: map[string]wanted{
			"scheduled-.*|last-record-.*": noAlertBeginsFrom(2 * day), "steady|sparse|txn-reader|billing-v2": nothing, ".*": noLoss,
			"billing-v1":            allOf(noPage, notifiedBy("MayBeStopped", 30*hour+25*minute)),
			"cache-6b7c9d8f5-t4w8n": allOf(noPage, notifiedBy("MayBeStopped", 54*hour+25*minute)),
		},
	}
	alerts := play(t, s).alerts(t)
	s.compare(t, alerts)
	golden.Check(t, "testdata/fleet.txt", listOf(notify(t, alerts, s.length)))
}

// The fleet runs twice, once with one exporter and once with a new one on each day from the fourth. Its
// consumers fail on the eighth day, and the story goes on until the nightly job is late.
func TestStoriesOfDailyReplacements(t *testing.T) {
	longStory(t)
	const fail, length = 7*day + 7*hour, 8*day + 8*hour
	pagesWith := func(replacements ...time.Duration) []*alert {
		s := &story{
			length: length, scrape: 2 * minute, cluster: promptCluster,
			settings: []string{"SWEEP_INTERVAL=30s", "GROUPS_COMMIT_INTERVALS=keda-declared 5h"},
			setup: func(w *world) {
				w.healthyServices(fail)
				w.healthyJobs(fail)
				w.healthyReleases()
				w.topics["keda-10"].groupNamed("keda-declared").until(10*hour, endingAt(fail, scalesToZero(10)))
				w.replacedAt(replacements...)
			},
		}
		alerts := play(t, s).alerts(t)
		t.Logf("with %d replacements:\n%s", len(replacements), listOf(notify(t, alerts, length)))
		return slices.DeleteFunc(alerts, func(a *alert) bool { return a.labels["severity"] != "critical" })
	}
	kept := pagesWith()
	// At midday, in the evening, in the nightly job's run, just before the evening, and in the hourly job's run.
	replaced := pagesWith(3*day+4*hour, 4*day+14*hour, 5*day+18*hour+10*minute, 6*day+9*hour+30*minute, 7*day+2*hour+12*minute)

	// firesBy reports whether a run has the same page, not much later.
	firesBy := func(run []*alert, a *alert) bool {
		tolerance := 5 * minute
		if a.subject() == "keda-10" && a.from >= fail {
			tolerance = 30 * minute // its waits are random, so exporters learn different limits unless it is declared
		}
		return slices.ContainsFunc(run, func(o *alert) bool { return o.key() == a.key() && o.from <= a.from+tolerance && o.to > a.from })
	}
	for _, a := range replaced {
		ofFailure := a.from >= fail && slices.ContainsFunc(kept, func(o *alert) bool { return o.key() == a.key() && o.from >= fail })
		if !ofFailure && !firesBy(kept, a) {
			t.Errorf("only replacements page for %v at %v", a.key(), a.from)
		}
	}
	failed := make(map[string]bool)
	for _, a := range kept {
		if a.from < fail {
			continue
		}
		failed[a.subject()] = true
		if !firesBy(replaced, a) {
			t.Errorf("replacements delay the page for %v at %v", a.key(), a.from)
		}
	}
	// A scheduled listener's failure is a ticket.
	const want = "[connect-s3 downscaled flink hourly keda-1 keda-10 keda-declared last-record-day last-record-rare nightly office retry-10m sparse steady txn-reader]"
	if got := fmt.Sprint(slices.Sorted(maps.Keys(failed))); got != want {
		t.Errorf("the failures page for %s, want %s", got, want)
	}
}

// listOf returns one line for each notification, in the order of time.
func listOf(sent []notification) string {
	var lines []string
	for _, n := range sent {
		names, status := make(map[string]bool), "firing"
		for _, a := range n.alerts {
			names[a.labels["alertname"]+" "+a.subject()] = true
		}
		if n.resolved {
			status = "resolved"
		}
		alerts := strings.Join(slices.Sorted(maps.Keys(names)), ", ")
		lines = append(lines, fmt.Sprintf("%02d:%02d %-13s %-8s %s\n", n.at/hour, n.at%hour/minute, n.receiver, status, alerts))
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

func TestStoriesOfNightlyLosses(t *testing.T) {
	longStory(t)
	const missed = 3*day + 18*hour
	s := &story{
		length: missed + 9*hour, scrape: 4 * minute, settings: []string{"SWEEP_INTERVAL=1m"},
		setup: func(w *world) {
			late := w.unless(w.nightly(), w.lives(missed+8*hour, never), missed, never)
			w.retained("one-day", day).listen("late-24h", late)
			w.retained("thirty-hours", 30*hour).listen("late-30h", late)
			w.topics["thirty-hours"].listen("punctual", w.nightly())
			w.retained("six-hours", 6*hour).listen("downscaled", w.during(day, 0, 11*hour, plenty))
		},
		wanted: map[string]wanted{
			"late-24h":   firesBetween("KafkaGroupRetentionImminent", missed, missed+20*minute),
			"late-30h":   firesBetween("KafkaGroupRetentionImminent", missed+2*hour, missed+150*minute),
			"punctual":   allOf(noPage, noAlertBeginsFrom(3*day)), // after its second pause
			"downscaled": firesBetween("KafkaGroupCommitsLost", 3*day+17*hour, 3*day+18*hour),
		},
	}
	s.compare(t, play(t, s).alerts(t))
}
