package alertoracle

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// These stories shorten a day to an hour. The first exporter needs three such days to learn them.
const learned = 3 * hour

// shortDays works for 20 minutes of every hour.
func (w *world) shortDays() pace { return w.during(hour, 0, 20*minute, plenty) }

// pagesSince wants exactly these critical alerts of a subject from a time on, each at most 3 minutes late.
func pagesSince(since time.Duration, times ...time.Duration) wanted {
	return wanted{fmt.Sprintf("from %v on, critical alerts only at %v", since, times), func(s seen) bool {
		var began []time.Duration
		for _, a := range s.alerts {
			if a.labels["severity"] == "critical" && a.from >= since {
				began = append(began, a.from)
			}
		}
		slices.Sort(began)
		return slices.EqualFunc(began, times, func(got, want time.Duration) bool { return got >= want-minute && got <= want+3*minute })
	}}
}

// lateInput is source for input that a sweep sees before the consumers do. Call its result after they have started.
func (w *world) lateInput(name string, arrives func() bool) (t *topic, feed func()) {
	t = w.topic(name, 1)
	return t, func() { t.fed(oneIf(arrives)) }
}

// pausesAcrossReplacements has one replacement during the work, and one during the pause that follows.
func (w *world) pausesAcrossReplacements() {
	const fails = learned + 14*minute
	w.replacedAt(learned+minute, learned+35*minute)
	events := w.source("events", always)
	events.listen("pauses", w.shortDays())
	events.listen("freezes", w.unless(w.shortDays(), at(frozen), fails, never))
	events.listen("dies", w.unless(w.shortDays(), at(gone), fails, never))

	flushes := func() int64 { return max(frozen, w.shortDays()()) }
	events.beside("sink", flushes)
	events.listen("prompt-topic", flushes)
	w.topics["orders"].listen("prompt-topic", w.unless(at(plenty), at(frozen), fails, never))

	byDay, feed := w.lateInput("by-day", func() bool { return w.shortDays()() > 0 })
	byDay.listen("last-record", at(plenty)).short = 1
	byDay.listen("last-record-freezes", w.unless(at(plenty), at(frozen), learned+30*minute, never)).short = 1
	feed()
}

var replacementStories = []*story{{
	name: "a pause delays only what it delayed before", length: learned + 90*minute,
	setup: (*world).pausesAcrossReplacements,
	wanted: map[string]wanted{
		"pauses|sink|last-record": noAlertBeginsFrom(learned),
		"freezes":                 pagesSince(learned, learned+20*minute),
		"prompt-topic":            pagesSince(learned, learned+20*minute),
		"dies":                    pagesSince(learned, learned+79*minute),
		"last-record-freezes":     pagesSince(learned, learned+66*minute),
	},
}, {
	name: "the new exporter gives a group up before its pause is over", length: learned + 130*minute,
	settings: []string{"ALERTS_GROUP_SEEN=30m"},
	setup: func(w *world) {
		w.replacedAt(learned + minute)
		events := w.source("events", always)
		events.listen("pauses", w.shortDays())
		events.listen("dies", w.unless(w.shortDays(), at(gone), learned+20*minute, never))
		events.listen("service", w.lives(0, learned+20*minute))
	},
	wanted: map[string]wanted{
		"pauses":  pagesSince(learned),
		"dies":    allOf(pagesSince(learned, learned+85*minute), quietFrom(learned+125*minute)),
		"service": allOf(pagesSince(learned, learned+26*minute), quietFrom(learned+58*minute)),
	},
}, {
	name: "an outage is no pause", length: 2 * hour,
	setup: func(w *world) {
		w.replacedAt(hour)
		events := w.source("events", always)
		events.listen("forgotten", w.unless(at(plenty), at(gone), 12*minute, 30*minute, 33*minute, 36*minute, 90*minute, never))
		events.listen("recent", w.unless(at(plenty), at(gone), 12*minute, 50*minute, 57*minute, 61*minute, 90*minute, never))
	},
	wanted: map[string]wanted{"forgotten": pagesSince(hour, 96*minute), "recent": pagesSince(hour, 96*minute)},
}, {
	// The new sidecar never sees these groups work. Only its predecessor's limits tell them from jobs and leftovers.
	name: "a release breaks its undeclared consumer and replaces its sidecar", length: fault + 15*minute,
	exporters: [][]string{{"SCOPE_KIND=auto", "SCOPE_POD=" + pod(0), "GROUPS_INCLUDE=hangs|crashes|works"}},
	setup: func(w *world) {
		w.replacedAt(fault)
		orders := w.busy("orders", 1)
		released := func(then int64) pace {
			return w.unless(w.unless(at(plenty), at(then), fault, never), at(gone), fault, fault+startup)
		}
		orders.listen("hangs", released(frozen))
		orders.listen("crashes", released(gone))
		orders.listen("works", released(plenty))
	},
	wanted: map[string]wanted{"hangs": pagedAtFault, "crashes": pagedAtFault, "works": nothing},
}, {
	name: "a rollback ends the sidecars that took a bad release's outages for pauses", length: 165 * minute,
	exporters: [][]string{{"SCOPE_KIND=auto", "SCOPE_POD=" + pod(0), "GROUPS_INCLUDE=hangs|killed"}},
	setup: func(w *world) {
		const rollback, dies = 2 * hour, 150 * minute
		w.replacedAt(rollback)
		orders, good := w.busy("orders", 1), w.lives(0, dies)
		orders.listen("hangs", w.unless(good, at(frozen), 20*minute, 50*minute, 70*minute, 110*minute))
		orders.listen("killed", w.unless(good, w.during(10*minute, 0, 3*minute, plenty), 20*minute, rollback))
	},
	wanted: map[string]wanted{"hangs": pagesSince(140*minute, 156*minute), "killed": pagesSince(140*minute, 156*minute)},
}, {
	name: "a pause does not excuse the operator's objective", length: learned + hour,
	settings: []string{"ALERTS_GROUP_LAG=.* - 20m"},
	setup: func(w *world) {
		w.replacedAt(learned + minute)
		w.source("events", always).listen("pauses", w.shortDays())
	},
	wanted: map[string]wanted{"pauses": allOf(pagesSince(learned), firesFrom("KafkaGroupLSOLagSeconds", learned+48*minute))},
}, {
	name: "a deadline waits for a pause while time to act remains", length: learned + 160*minute,
	setup: func(w *world) {
		w.replacedAt(learned + 12*minute)
		hourly := w.during(hour, 0, 10*minute, plenty)
		dying := w.unless(hourly, at(gone), learned+hour, never)
		backfill := w.source("backfill", always)
		backfill.age = 6 * day
		backfill.listen("old-timestamps", hourly)
		backfill.listen("old-timestamps-paused", w.during(hour, 40*minute, 50*minute, plenty))
		backfill.listen("old-timestamps-dies", w.unless(hourly, at(gone), learned+2*hour, never))
		kept := w.retained("kept", 72*minute)
		kept.listen("punctual", hourly)
		kept.listen("dies", dying)
		kept.listen("died-before", w.unless(w.during(hour, 25*minute, 35*minute, plenty), at(gone), learned, never))
		w.busy("compacted", 1, "cleanup.policy", "compact", "delete.retention.ms", "3600000").listen("tombstones", hourly)
	},
	wanted: map[string]wanted{
		"old-timestamps(-paused)?|punctual|tombstones": pagesSince(learned),
		"old-timestamps-dies":                          firesBetween("KafkaGroupRetentionImminent", learned+148*minute, learned+154*minute),
		"dies":                                         firesBetween("KafkaGroupRetentionImminent", learned+65*minute, learned+72*minute),
		"died-before":                                  firesBetween("KafkaGroupRetentionImminent", learned+30*minute, learned+36*minute),
	},
}}

func TestStoriesOfReplacements(t *testing.T) {
	for _, s := range replacementStories {
		t.Run(s.name, s.coarse().check)
	}
}

// coarse returns a story with fewer sweeps and scrapes, on a cluster without Kafka's usual delays.
func (s story) coarse() *story {
	s.scrape, s.cluster = minute, promptCluster
	s.settings = append(slices.Clip(s.settings), "SWEEP_INTERVAL=30s")
	return &s
}
