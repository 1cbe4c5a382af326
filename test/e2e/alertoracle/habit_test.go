package alertoracle

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

var habitStories = []*story{{
	name: "services relapse after an early outage", length: 2 * hour,
	setup: func(w *world) {
		events := w.source("events", always)
		events.listen("dies", w.unless(at(plenty), at(gone), 30*minute, 90*minute, 110*minute, never))
		events.listen("freezes", w.unless(at(plenty), at(frozen), 30*minute, 90*minute, 110*minute, never))
	},
	wanted: map[string]wanted{"dies": pagesSince(0, 36*minute, 116*minute), "freezes": pagesSince(0, 36*minute, 116*minute)},
}, {
	name: "a rare producer stalls once, and later freezes", length: 80 * minute,
	setup: func(w *world) {
		w.topic("reports", partitions)
		p := w.initProducerFor("reports-0", 15*minute)
		for _, at := range []time.Duration{10 * minute, hour} {
			w.once(at, func() {
				p.begin("reports")
				p.write("reports")
			})
		}
		w.once(22*minute, func() { p.end(true) })
	},
	wanted: map[string]wanted{"reports": firesBetween("KafkaTransactionNearTimeout", 68*minute, 71*minute)},
}, {
	name: "somebody investigates a dead service for long", length: 80 * minute,
	setup: func(w *world) {
		orders := w.busy("payments", 1)
		orders.consumer("billing", w.lives(0, fault))
		orders.consumer("billing-debug1", w.lives(fault+3*minute, fault+40*minute))
	},
	paged:  dueBy{"billing": fault + 7*minute},
	wanted: map[string]wanted{"billing": stays(fault), "billing-debug1": noPage},
}, {
	name: "consumers have died before the installation", length: 226 * minute,
	setup: func(w *world) {
		const installed = 2 * hour
		w.absent = func() bool { return w.now < installed }
		w.restarts = func() bool { return w.now == installed+95*minute }
		for i := range 3 {
			w.source(fmt.Sprint("input-", i), always).listen(fmt.Sprint("dead-", i), w.lives(0, 30*minute))
		}
		w.source("refunds", always).beside("dead-listener", w.lives(0, installed-5*minute))
		w.source("exports", always).listen("hourly", w.during(hour, 30*minute, 33*minute, plenty))
	},
	wanted: map[string]wanted{
		"dead-.*": allOf(tickets(1), ticketBy(215*minute)), "dead-0": stillAlerting, "dead-2": stillAlerting, "dead-listener": stillAlerting,
		"hourly": allOf(noPage, noAlertOfTheInstallation),
	},
}}

var noAlertOfTheInstallation = wanted{"no alert with the label never_seen", func(s seen) bool {
	return !slices.ContainsFunc(s.alerts, func(a *alert) bool { return a.labels["never_seen"] != "" })
}}

func TestOneEventIsNoHabit(t *testing.T) {
	for _, s := range habitStories {
		t.Run(s.name, s.coarse().check)
	}
}
