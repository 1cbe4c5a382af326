package alertoracle

import (
	"testing"
	"time"
)

var guessStories = []*story{{
	name: "groups with similar names come and go", length: fault + 25*minute, scrape: minute,
	setup: func(w *world) {
		replaced := func(name string, at time.Duration) *topic {
			t := w.busy(name, 1)
			t.consumer(name, w.lives(0, at))
			return t
		}
		replaced("paged", fault).consumer("paged-debug1", w.lives(fault+7*minute, never))
		replaced("inspected", fault).consumer("inspected-debug1", w.lives(fault+2*minute, fault+3*minute))
		deleted := replaced("cleaned", fault+8*minute).consumer("cleaned-debug1", w.lives(fault+9*minute, fault+10*minute))
		w.once(fault+10*minute, deleted.delete)
		replaced("restarts", fault).consumer("restarts-v2", w.unless(w.lives(fault, never), at(gone), fault+5*minute, fault+13*minute))
		recovered := w.busy("recovered", 1)
		recovered.consumer("recovered", w.unless(w.lives(0, fault), at(gone), fault-4*minute, fault-2*minute))
		recovered.consumer("recovered-v2", w.lives(fault+minute/2, never))
		twice := replaced("twice", fault)
		twice.consumer("twice-v2", w.lives(fault, fault+14*minute))
		twice.consumer("twice-v3", w.unless(w.lives(fault+14*minute, never), at(gone), fault+23*minute, never))
	},
	paged: dueBy{"paged": fault + 7*minute, "inspected": fault + 14*minute, "cleaned": fault + 21*minute},
	wanted: map[string]wanted{
		"paged": stays(fault), "inspected": stays(fault), "cleaned": stays(fault + 8*minute), "restarts": onlyTicket(fault), "twice": onlyTicket(fault),
	},
}, {
	name: "a worker is slow on one record and hangs on the next", length: 55 * minute, scrape: minute, cluster: promptCluster,
	setup: func(w *world) {
		const slow = 40 * minute
		tasks := w.source("tasks", func() bool { return w.now <= slow && w.now%(5*minute) == 0 || w.now == slow+90*time.Second })
		tasks.listen("worker", w.unless(at(1), at(frozen), slow, slow+2*minute, slow+2*minute+w.tick, never))
	},
	paged: dueBy{"worker": 52 * minute}, wanted: map[string]wanted{"worker": stays(42 * minute)},
}, {
	name: "a transaction stalls topics that a sidecar's group has left", length: 16 * minute, scrape: minute, cluster: promptCluster,
	exporters: [][]string{{"SCOPE_KIND=auto", "SCOPE_POD=" + pod(0), "GROUPS_INCLUDE=billing"}},
	setup: func(w *world) {
		w.absent = func() bool { return w.now < 2*minute }
		w.busy("orders", 1).listen("billing", at(plenty))
		for name, leaves := range map[string]time.Duration{"before": minute, "after": 3 * minute} {
			w.busy(name, partitions).listen("billing", w.lives(0, leaves))
			p := w.initProducerFor(name+"-0", hour)
			w.once(4*minute, func() {
				p.begin(name)
				p.write(name)
			})
		}
	},
	paged: dueBy{"after": 15 * minute}, wanted: map[string]wanted{"before": nothing},
}, {
	name: "listeners run on a schedule", length: 95 * minute, scrape: minute, cluster: promptCluster, settings: []string{"SWEEP_INTERVAL=30s"},
	setup: func(w *world) {
		exports, scheduled := w.retained("exports", 45*minute), w.during(30*minute, 0, 3*minute, plenty)
		exports.beside("punctual", scheduled)
		exports.beside("starts-slowly", w.unless(scheduled, at(frozen), hour, hour+2*minute))
		exports.beside("freezes", w.unless(scheduled, at(frozen), hour, never))
		w.busy("reports", 1).beside("dies", w.unless(scheduled, at(gone), hour, never))
		exports.listen("all-leave", w.unless(scheduled, at(gone), 40*minute, never))
		w.topics["orders"].listen("all-leave", w.lives(0, 40*minute))
	},
	paged: dueBy{"freezes": 67 * minute, "all-leave": 47 * minute},
	wanted: map[string]wanted{
		"punctual|starts-slowly": silentFrom(35 * minute), "dies": firesBetween("KafkaGroupMayBeStopped", 77*minute, 81*minute),
	},
}, {
	name: "the exporter is replaced in a listener's pause", length: 90 * minute, scrape: minute, cluster: promptCluster, settings: []string{"SWEEP_INTERVAL=30s"},
	setup: func(w *world) {
		scheduled := w.during(30*minute, 0, 3*minute, plenty)
		w.busy("exports", 1).beside("punctual", scheduled)
		w.busy("reports", 1).beside("dies", w.unless(scheduled, at(gone), hour, never))
		w.restarts = func() bool { return w.now == 37*minute }
	},
	wanted: map[string]wanted{"punctual": silentFrom(35 * minute), "dies": firesBetween("KafkaGroupMayBeStopped", 77*minute, 85*minute)},
}}

func TestAGuessExcusesNoStop(t *testing.T) {
	for _, s := range guessStories {
		t.Run(s.name, s.check)
	}
}
