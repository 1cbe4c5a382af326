package alertoracle

import (
	"fmt"
	"testing"
	"time"
)

// releases gives a topic the groups NAME-v1, NAME-v2 and so on. Each runs until its time, when the next starts.
func (t *topic) releases(ends ...time.Duration) {
	var start time.Duration
	for i, end := range ends {
		t.consumer(fmt.Sprint(t.name, "-v", i+1), t.lives(start, end))
		start = end
	}
}

const (
	renamed = 15 * minute
	// settledIn is when a renamed group has outlived a test, but has not worked for as long as a service.
	settledIn = renamed + 40*minute
)

var renameStories = []*story{{
	name: "a renamed service dies", length: settledIn + 35*minute, scrape: minute, settings: []string{"SWEEP_INTERVAL=30s"},
	setup: func(w *world) {
		w.busy("early", 1).releases(renamed, renamed+10*minute)
		w.busy("late", 1).releases(renamed, settledIn)
		w.busy("twice", 1).releases(renamed, settledIn-5*minute, settledIn+15*minute)

		pods := w.busy("pods", 1)
		pods.releases(renamed, settledIn)
		pods.consumer("pods-v2-1", w.lives(renamed, settledIn+5*minute))

		recovers := w.busy("recovers", 1)
		recovers.releases(renamed)
		recovers.consumer("recovers-v2", w.unless(w.lives(renamed, never), at(gone), settledIn+5*minute, settledIn+20*minute))

		tidied := w.busy("tidied", 1)
		w.once(renamed+20*minute, tidied.consumer("tidied-v1", w.lives(0, renamed)).delete)
		tidied.consumer("tidied-v2", w.lives(renamed, renamed+25*minute))
	},
	paged: dueBy{
		"early-v1": renamed + 22*minute, "late-v2": settledIn + 12*minute, "twice-v2": settledIn + 37*minute,
		"recovers-v2": settledIn + 17*minute, "tidied-v2": renamed + 37*minute, "pods-v2": settledIn + 17*minute,
	},
	wanted: map[string]wanted{
		"early-.*": stays(renamed + 10*minute), "late-.*": stays(settledIn), "twice-.*": stays(settledIn + 15*minute),
		"tidied-.*": stays(renamed + 25*minute), "recovers-.*": allOf(pages(1, 1), resolvedBy(settledIn+32*minute)),
		"pods-.*": stays(settledIn + 5*minute),
	},
}, {
	name: "a renamed group leaves for a good reason", length: 110 * minute, scrape: minute, settings: []string{"SWEEP_INTERVAL=30s"},
	setup: func(w *world) {
		w.busy("again", 1).releases(renamed, settledIn, never)

		for name, ends := range map[string][]time.Duration{"rollback": {settledIn}, "far-rollback": {settledIn, settledIn + 35*minute}} {
			t, start := w.busy(name, 1), renamed
			t.consumer(name+"-v1", w.unless(at(plenty), at(gone), renamed, ends[len(ends)-1]))
			for i, end := range ends {
				t.consumer(fmt.Sprint(name, "-v", i+2), w.lives(start, end))
				start = end
			}
		}

		pods := w.busy("pods", 1) // an autoscaler removes the first pod
		pods.consumer("pods-7f3a", w.lives(0, renamed))
		pods.consumer("pods-91bc", w.lives(renamed, settledIn))
		pods.consumer("pods-92de", w.lives(renamed, never))

		for name, starts := range map[string]time.Duration{"overlap": settledIn - 15*minute, "gap": settledIn + 8*minute} {
			t := w.busy(name, 1)
			t.releases(renamed, settledIn)
			t.consumer(name+"-v3", w.lives(starts, never))
		}

		lastRecord := w.source("last-record", func() bool { return w.now < settledIn-2*minute })
		lastRecord.listen("last-record-v1", w.lives(0, renamed)).short = 1
		lastRecord.listen("last-record-v2", w.lives(renamed, settledIn)).short = 1

		tests := w.busy("tests", 1)
		tests.consumer("test-1", w.lives(5*minute, renamed))
		tests.consumer("test-2", w.lives(renamed, settledIn))
	},
	paged: dueBy{}, wanted: map[string]wanted{".*": noPage},
}, {
	name: "a renamed service scales to zero", length: 170 * minute, scrape: minute, cluster: promptCluster, settings: []string{"SWEEP_INTERVAL=30s"},
	setup: func(w *world) {
		const period, release = 30 * minute, 62 * minute
		for name, dies := range map[string]time.Duration{"healthy": never, "early": 80 * minute, "late": 140 * minute} {
			jobs, awake := w.source(name, func() bool { return w.now%period < 5*minute }), w.during(period, 0, 10*minute, plenty)
			jobs.consumer(name+"-v1", w.unless(awake, at(gone), release, never))
			jobs.consumer(name+"-v2", w.unless(at(gone), awake, release, dies))
		}
	},
	paged:  dueBy{"early-v1": 102 * minute, "late-v2": 162 * minute},
	wanted: map[string]wanted{"healthy-v1": noPage, "healthy-v2": nothing, "early-.*": stays(90 * minute), "late-.*": stays(150 * minute)},
}, {
	name: "the exporter is replaced while a successor pages", length: settledIn + 45*minute, scrape: minute, settings: []string{"SWEEP_INTERVAL=30s"},
	setup: func(w *world) {
		w.busy("billing", 1).releases(renamed, settledIn)
		w.restarts = func() bool { return w.now == settledIn+18*minute }
	},
	wanted: map[string]wanted{"billing-.*": stays(settledIn)},
}, {
	name: "a deployment replaces a group per pod", length: 110 * minute, scrape: minute, cluster: promptCluster, settings: []string{"SWEEP_INTERVAL=30s"},
	setup: func(w *world) {
		prices := w.retained("prices", 2*hour)
		for pod := range 6 {
			prices.listen(fmt.Sprintf("cache-7d9f8-x%dk4p", pod), w.lives(0, 35*minute))
			prices.listen(fmt.Sprintf("cache-5c8d7-m%dq2z", pod), w.lives(35*minute, never))
		}
	},
	// One ticket says that they have left, and one that their records will be deleted.
	wanted: map[string]wanted{"cache-.*": allOf(noPage, tickets(2), notifiedBy("RetentionNear", 110*minute))},
}}

func TestRenamedGroups(t *testing.T) {
	for _, s := range renameStories {
		t.Run(s.name, s.check)
	}
}
