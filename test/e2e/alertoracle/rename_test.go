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

// commitsLastRecord runs a group for some time that commits the offset of each partition's last record.
func (t *topic) commitsLastRecord(name string, from, to time.Duration) {
	g := t.groupNamed(name)
	t.each(func() {
		g.attend(t.within(from, to))
		if !g.hasMembers() {
			return
		}
		for partition, end := range t.end {
			g.seek(partition, end-1)
		}
	})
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

		hasty := w.busy("hasty", 1) // the order of the names is not that of the releases
		hasty.consumer("hasty-1f", w.lives(0, renamed))
		hasty.consumer("hasty-9c", w.lives(renamed, renamed+3*minute))
		hasty.consumer("hasty-5e", w.lives(renamed+3*minute, renamed+6*minute))
		hasty.consumer("hasty-7a", w.lives(renamed+6*minute, settledIn))

		pods := w.busy("pods", 1)
		pods.releases(renamed, settledIn)
		pods.consumer("pods-v2-1", w.lives(renamed, settledIn+5*minute))

		recovers := w.busy("recovers", 1)
		recovers.releases(renamed)
		recovers.consumer("recovers-v2", w.unless(w.lives(renamed, never), at(gone), settledIn+5*minute, settledIn+20*minute))

		backlog := w.source("backlog", func() bool { return w.now < renamed+5*minute })
		backlog.releases(renamed)
		backlog.listen("backlog-v2", w.lives(renamed, renamed+5*minute)).short = 1 // it dies on the last record

		tidied := w.busy("tidied", 1)
		w.once(renamed+20*minute, tidied.consumer("tidied-v1", w.lives(0, renamed)).delete)
		tidied.consumer("tidied-v2", w.lives(renamed, renamed+25*minute))
	},
	paged: dueBy{
		"early-v1": renamed + 22*minute, "late-v2": settledIn + 12*minute, "twice-v2": settledIn + 37*minute,
		"recovers-v2": settledIn + 17*minute, "tidied-v2": renamed + 37*minute, "pods-v2": settledIn + 17*minute,
		"backlog-v1": renamed + 17*minute, "hasty-7a": settledIn + 12*minute,
	},
	wanted: map[string]wanted{
		"early-.*": stays(renamed + 10*minute), "late-.*": stays(settledIn), "twice-.*": stays(settledIn + 15*minute),
		"tidied-.*": stays(renamed + 25*minute), "recovers-.*": allOf(pages(1, 1), resolvedBy(settledIn+32*minute)),
		"pods-.*": stays(settledIn + 5*minute), "backlog-.*": stays(renamed + 5*minute), "hasty-.*": stays(settledIn),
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

		hotfix := w.busy("hotfix", 1) // v3 replaces both earlier names, and only v2 returns
		hotfix.releases(renamed)
		hotfix.consumer("hotfix-v2", w.unless(w.lives(renamed, never), at(gone), renamed+20*minute, settledIn+20*minute))
		hotfix.consumer("hotfix-v3", w.lives(renamed+20*minute, settledIn+20*minute))

		pods := w.busy("pods", 1) // an autoscaler removes the first pod
		pods.consumer("pods-7f3a", w.lives(0, renamed))
		pods.consumer("pods-91bc", w.lives(renamed, settledIn))
		pods.consumer("pods-92de", w.lives(renamed, never))

		for name, starts := range map[string]time.Duration{"overlap": settledIn - 15*minute, "gap": settledIn + 8*minute} {
			t := w.busy(name, 1)
			t.releases(renamed, settledIn)
			t.consumer(name+"-v3", w.lives(starts, never))
		}

		hasInput := func() bool { return w.now < settledIn-2*minute }
		for _, t := range []*topic{w.source("last-record", hasInput), w.transactional("last-marker", oneIf(hasInput))} {
			t.commitsLastRecord(t.name+"-v1", 0, renamed)
			t.commitsLastRecord(t.name+"-v2", renamed, settledIn)
		}

		tests := w.busy("tests", 1)
		tests.consumer("test-1", w.lives(5*minute, renamed))
		tests.consumer("test-2", w.lives(renamed, settledIn))
	},
	paged: dueBy{}, wanted: map[string]wanted{".*": noPage},
}, {
	name: "a removed pod does not page for a later outage", length: 200 * minute, scrape: minute, settings: []string{"SWEEP_INTERVAL=30s"},
	setup: func(w *world) {
		pods := w.busy("pods", 1)
		pods.consumer("pods-7f3a", w.lives(0, renamed))
		pods.consumer("pods-91bc", w.lives(renamed, settledIn))
		pods.consumer("pods-92de", w.unless(w.lives(renamed, never), at(gone), 160*minute, 180*minute))
	},
	paged:  dueBy{"pods-92de": 168 * minute},
	wanted: map[string]wanted{"pods-.*": allOf(pages(1, 1), resolvedBy(192*minute))},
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
