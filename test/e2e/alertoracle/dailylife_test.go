package alertoracle

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func clock(hours, minutes time.Duration) time.Duration { return hours*hour + minutes*minute }

// promptly wants a page 3 to 15 minutes after each of some times, and no other.
func promptly(times ...time.Duration) wanted {
	return wanted{fmt.Sprintf("a prompt page after each of %v", times), func(s seen) bool {
		return slices.EqualFunc(s.pages, times, func(n notification, t time.Duration) bool { return n.at >= t+3*minute && n.at <= t+15*minute })
	}}
}

func stays(from time.Duration) wanted { return onePage(from+3*minute, from+15*minute) }

func resolvedBy(at time.Duration) wanted {
	return wanted{fmt.Sprintf("a resolution by %v", at), func(s seen) bool { return len(s.resolutions) > 0 && s.resolutions[0].at <= at }}
}

// patiently is what a failure gets for which the evidence is missing.
func patiently(from time.Duration) wanted {
	return allOf(notifiedBy("", from+30*minute), onePage(from+3*minute, from+2*hour))
}

func tickets(most int) wanted {
	return wanted{fmt.Sprintf("at most %d tickets", most), func(s seen) bool { return len(s.tickets) <= most }}
}

func silentFrom(at time.Duration) wanted {
	return wanted{fmt.Sprintf("no notification from %v on", at), func(s seen) bool {
		return !slices.ContainsFunc(slices.Concat(s.pages, s.tickets), func(n notification) bool { return n.at >= at })
	}}
}

func allOf(list ...wanted) wanted {
	text := list[0].text
	for _, w := range list[1:] {
		text += ", and " + w.text
	}
	return wanted{text, func(s seen) bool { return !slices.ContainsFunc(list, func(w wanted) bool { return !w.holds(s) }) }}
}

// only gives one record at each of some times.
func (w *world) only(times ...time.Duration) func() int {
	return func() int {
		if slices.Contains(times, w.now) {
			return 1
		}
		return 0
	}
}

// oneEvery gives one record at an interval.
func (w *world) oneEvery(interval time.Duration) func() int {
	return func() int { return int(1 - min(1, w.now%interval)) }
}

// dailyLife holds the stories of a cluster whose applications nobody has declared.
var dailyLife = []story{{
	name: "the first hours after installation", length: clock(3, 10), scrape: minute,
	setup: func(w *world) {
		w.absent = func() bool { return w.now < hour }
		orders := w.busy("orders", 3)
		orders.consumer("stuck-before", w.unless(at(plenty), at(frozen), fault, never))
		orders.consumer("sink", at(frozen)).until(0, func(g *group) {
			if w.now%(30*minute) == 10*minute {
				g.read(plenty)
			}
		})
		orders.consumer("killed", w.lives(0, clock(1, 5)))
		orders.consumer("killed-at-once", w.lives(0, clock(1, 2)))
		orders.consumer("crashes", w.unless(at(plenty), w.crashing(2*minute), clock(1, 3), never))
		orders.consumer("replaced-and-frozen", w.unless(w.unless(at(plenty), at(gone), clock(1, 4), clock(1, 5)), at(frozen), clock(1, 3), clock(1, 4), clock(1, 5), never))
		orders.consumer("died-before", w.lives(0, 30*minute))
	},
	wanted: map[string]wanted{
		"stuck-before": patiently(hour), "sink": allOf(noPage, silentFrom(2*hour)), "killed": stays(clock(1, 5)), "killed-at-once": patiently(clock(1, 2)),
		"crashes": stays(clock(1, 3)), "replaced-and-frozen": stays(clock(1, 3)), "died-before": ticketBy(clock(2, 40)),
	},
}, {
	name: "new groups", length: 5 * hour, scrape: minute,
	setup: func(w *world) {
		orders := w.busy("orders", 1)
		orders.consumer("never-commits", w.unless(at(gone), at(frozen), hour, never))
		orders.consumer("crashes-at-once", w.unless(at(gone), w.crashing(30*time.Second), hour, never))
		orders.consumer("crashes", w.unless(w.lives(clock(1, 20), never), w.crashing(5*minute), clock(1, 22), never))
		orders.consumer("freezes", w.unless(w.lives(clock(1, 40), never), at(frozen), clock(1, 43), never))
		orders.consumer("becomes-a-service", w.lives(10*minute, clock(2, 20)))
		orders.consumer("console-consumer-41234", w.unless(at(gone), at(frozen), hour, 4*hour))
		orders.consumer("debug-short", w.lives(30*minute, 35*minute))
		orders.consumer("debug-long", w.lives(40*minute, clock(1, 20)))
		for i := range time.Duration(12) {
			orders.consumer(fmt.Sprint("ci-", 5100+int(i)), w.lives(10*minute+i*20*minute, 12*minute+i*20*minute+i%4*2*minute))
		}
	},
	wanted: map[string]wanted{
		"never-commits": patiently(hour), "crashes-at-once": patiently(hour), "crashes": stays(clock(1, 22)), "freezes": stays(clock(1, 43)),
		"becomes-a-service": stays(clock(2, 20)), "console-.*": nothing,
		"debug-short": onlyTicket(35 * minute), "debug-long": ticketBy(clock(1, 40)), "ci-.*": ticketBy(30 * minute),
	},
}, {
	name: "a deployment replaces groups", length: 70 * minute, scrape: minute,
	setup: func(w *world) {
		orders := w.busy("orders", 1)
		for i := range 12 {
			orders.consumer(fmt.Sprint("cache-old", i), w.lives(0, 15*minute))
			orders.consumer(fmt.Sprint("cache-new", i), w.lives(14*minute, never))
		}
		orders.consumer("feed-3f2b8c1e-9d4a-4e7b-8a65-0c1d2e3f4a5b", w.lives(0, 15*minute))
		orders.consumer("payments", w.lives(0, 45*minute))
	},
	wanted: map[string]wanted{"cache-.*": allOf(noPage, tickets(1)), "feed-.*": nothing, "payments": stays(45 * minute)},
}, {
	name: "a service dies long after a deployment of similar groups", length: 2 * hour, scrape: minute,
	setup: func(w *world) {
		orders := w.busy("orders", 1)
		orders.consumer("tenant-1", w.lives(0, fault))
		orders.consumer("tenant-2", w.lives(fault-minute, never))
		orders.consumer("tenant-3", w.lives(0, 80*minute))
		orders.consumer("tenant-4", w.lives(78*minute, 83*minute)) // a test run
	},
	wanted: map[string]wanted{"tenant-1": ticketBy(40 * minute), "tenant-3": notifiedBy("Stopped", 110*minute)},
}, {
	name: "ten nightly jobs end", length: 2 * hour, scrape: minute,
	setup: func(w *world) {
		orders := w.busy("orders", 1)
		for i := range 10 {
			orders.consumer(fmt.Sprint("report", i), w.lives(10*minute, 25*minute))
		}
		orders.consumer("payments", w.lives(0, 90*minute))
	},
	wanted: map[string]wanted{"report.*": allOf(ticketBy(45*minute), tickets(1)), "payments": stays(90 * minute)},
}, {
	name: "failures of teams", length: clock(3, 30), scrape: minute,
	setup: func(w *world) {
		events := w.topic("events", 24).fed(func() int { return 3 })
		stuck := func(is bool, records int64) int64 {
			if is {
				return frozen
			}
			return records
		}
		turn := func(member int) time.Duration { return w.now%(2*hour) - hour - time.Duration(member)*90*time.Second }
		rolling := events.team("rolling", 6, func(m, _ int) int64 { return stuck(turn(m) >= 0 && turn(m) < 50*time.Second, 10) })
		for m := range 6 {
			w.each(func() {
				if turn(m) == 40*time.Second {
					rolling.replace(m)
				}
			})
		}
		events.team("poison", 6, func(_, p int) int64 { return stuck(p == 7 && w.now >= 2*hour, 10) })
		events.team("frozen-member", 6, func(m, _ int) int64 { return stuck(m == 2 && w.now >= 2*hour, 10) })
		bulk := w.topic("bulk", 24).fed(func() int { return 3 + 1080*w.only(2*hour)() })
		bulk.team("poison-in-backlog", 6, func(_, p int) int64 { return stuck(p == 7 && w.now >= clock(2, 10), 6) })

		growing := w.topic("growing", 6).fed(func() int { return 3 })
		added := growing.team("partitions-added", 2, func(_, _ int) int64 { return 30 })
		w.once(hour, func() {
			send(w.client, &kmsg.CreatePartitionsRequest{Version: 2, TimeoutMillis: 5000, Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "growing", Count: 12}}},
				func(r *kmsg.CreatePartitionsResponse) int16 { return r.Topics[0].ErrorCode })
			growing.end, added.at = append(growing.end, make([]int64, 6)...), append(added.at, make([]int64, 6)...)
		})
		w.once(clock(1, 5), added.rebalance)
	},
	wanted: map[string]wanted{
		"rolling": nothing, "poison": stays(2 * hour), "frozen-member": stays(2 * hour), "poison-in-backlog": stays(clock(2, 10)), "partitions-added": noPage,
	},
}, {
	name: "failures of services", length: 8 * hour, scrape: minute,
	setup: func(w *world) {
		orders := w.busy("orders", 1)
		orders.consumer("bad-deploy", w.unless(at(30), w.crashing(2*minute), 2*hour, clock(2, 30)))
		orders.storms("storm", clock(2, 40), clock(3, 20), w.unless(at(50), at(frozen), clock(2, 40), clock(3, 20)))
		orders.storms("storm-progress", 3*hour, 4*hour, w.unless(at(50), w.during(3*minute, 50*time.Second, minute, 18), 3*hour, 4*hour))
		w.topic("clicks", 1).fed(func() int { return 50 }).consumer("crawl", w.unless(at(plenty), at(1), clock(4, 20), never))
		orders.consumer("third-outage", w.unless(at(60), at(gone), clock(2, 10), clock(2, 40), clock(4, 10), clock(4, 40), clock(6, 10), clock(6, 40)))
		orders.consumer("relapse", w.unless(at(60), at(frozen), 4*hour, clock(4, 30), 5*hour, clock(5, 20), 6*hour, never))
		rare := w.topic("rare", 1).fed(w.oneEvery(5 * minute))
		rare.consumer("quiet-twice", w.unless(at(60), at(gone), 4*hour, clock(4, 40), 6*hour, never))
		rare.consumer("quiet-frozen-twice", w.unless(at(60), at(frozen), 4*hour, clock(4, 40), 6*hour, never))
		flink := orders.groupNamed("flink")
		flink.checkpoints(minute)
		w.once(clock(4, 40), func() { flink.stuck = 1 })
		orders.exactlyOnce("streams", 10*time.Second, 5*hour)
		orders.exactlyOnce("long-timeout", 15*minute, clock(5, 20))
	},
	wanted: map[string]wanted{
		"bad-deploy": allOf(promptly(2*hour), resolvedBy(3*hour)), "storm": allOf(promptly(clock(2, 40)), resolvedBy(clock(3, 45))),
		"storm-progress": allOf(notifiedBy("", clock(3, 30)), pages(0, 1)), "crawl": allOf(notifiedBy("", clock(4, 50)), pages(0, 1)),
		"third-outage": promptly(clock(2, 10), clock(4, 10), clock(6, 10)), "relapse": promptly(4*hour, 5*hour, 6*hour),
		"quiet-twice": promptly(4*hour, 6*hour), "quiet-frozen-twice": promptly(4*hour, 6*hour), "flink": stays(clock(4, 40)),
		"streams.*": stays(5 * hour), "long-timeout.*": allOf(notifiedBy("Stopped", clock(5, 35)), pages(1, 2)),
	},
}, {
	name: "traffic, jobs and maintenance", length: 8 * hour, scrape: minute,
	setup: func(w *world) {
		w.topic("wave", 1).fed(func() int { return 60 - int(math.Round(50*math.Cos(2*math.Pi*w.now.Hours()/8))) }).consumer("peak", at(97))
		rare := w.topic("rare", 1).fed(w.only(50*minute, clock(2, 55), clock(4, 40), clock(7, 5)))
		rare.consumer("quiet", at(plenty))
		rare.consumer("quiet-dies", w.lives(0, clock(5, 30)))
		w.topic("gap", 1).fed(func() int { return int(w.unless(at(10), at(0), 5*hour, 6*hour)()) + 3600*w.only(6*hour)() }).consumer("upstream-gap", at(30))

		orders := w.busy("orders", 1)
		orders.consumer("hourly-short", w.during(hour, 0, 3*minute, plenty))
		orders.consumer("hourly-long", w.during(hour, 0, 15*minute, plenty))
		orders.consumer("hourly-dies", w.unless(w.during(hour, 0, 3*minute, plenty), at(gone), 5*hour, never))
		w.once(clock(5, 43), orders.consumer("deleted", w.lives(0, clock(5, 40))).delete)
		w.once(clock(6, 30), orders.consumer("deleted-late", w.lives(0, 6*hour)).delete)
		replay := orders.consumer("replay", w.unless(at(30), at(gone), clock(6, 40), clock(6, 44)))
		w.once(clock(6, 42), func() { replay.seek(0, replay.at[0]-3600) })
		skips := orders.consumer("skips-ahead", w.unless(w.unless(at(30), at(frozen), clock(6, 50), clock(7, 10)), at(gone), clock(7, 10), clock(7, 12)))
		w.once(clock(7, 11), func() { skips.read(plenty) })
		orders.consumer("maintenance", w.unless(at(20), at(frozen), clock(1, 10), clock(1, 40)))

		doomed := w.topic("doomed", 3).fed(func() int { return int(w.unless(at(10), at(0), clock(5, 49), never)()) })
		doomed.consumer("topic-deleted", at(plenty))
		w.once(clock(5, 50), doomed.delete)
	},
	wanted: map[string]wanted{
		"peak|upstream-gap|hourly-short|replay": noPage, "quiet|topic-deleted": nothing, "quiet-dies": stays(clock(7, 5)),
		"hourly-long": pages(0, 2), "hourly-dies": onePage(5*hour, 7*hour), "maintenance": allOf(pages(1, 1), resolvedBy(clock(2, 25))),
		// Nothing tells a retired group's deletion from an accident, which costs its offsets.
		"deleted": allOf(noPage, tickets(1)), "deleted-late": allOf(promptly(6*hour), resolvedBy(clock(6, 45))),
		"skips-ahead": allOf(promptly(clock(6, 50)), resolvedBy(clock(7, 27))),
	},
}, {
	name: "rare transactions", length: 8 * hour, scrape: minute,
	setup: func(w *world) {
		refunds := w.transactional("refunds", w.only(50*minute, clock(2, 55), clock(4, 40), clock(7, 5)))
		refunds.consumer("quiet", at(plenty))
		refunds.consumer("quiet-dies", w.lives(0, clock(5, 30)))
	},
	wanted: map[string]wanted{"quiet|refunds": nothing, "quiet-dies": stays(clock(7, 5))},
}, {
	name: "only Describe ACLs", length: hour, scrape: minute, describeOnly: true,
	setup: func(w *world) {
		orders := w.busy("orders", 2)
		orders.consumer("healthy", at(plenty))
		orders.consumer("frozen", w.unless(at(plenty), at(frozen), fault, never))
		orders.consumer("gone", w.lives(0, fault))
		poisoned := orders.consumer("poisoned", at(plenty))
		w.once(fault, func() { poisoned.stuck = 1 })
		w.transactional("refunds", w.only(5*minute, fault)).consumer("before-a-marker", at(plenty))
	},
	wanted: map[string]wanted{"healthy|before-a-marker": nothing, "frozen": pagedAtFault, "gone": pagedAtFault, "poisoned": pagedAtFault},
}, {
	name: "shared dependencies fail", length: clock(3, 45), scrape: minute,
	setup: func(w *world) {
		orders := w.busy("orders", 1)
		for i := range 5 {
			orders.consumer(fmt.Sprint("five-", i), w.unless(at(60), at(frozen), 30*minute, hour))
		}
		for i := range 15 {
			stops := clock(1, 40) + time.Duration(i)*12*time.Second
			orders.consumer(fmt.Sprint("fifteen-", i), w.unless(at(60), at(frozen), stops, clock(2, 10)))
		}
		orders.consumer("bystander", w.lives(0, clock(1, 55)))

		w.blind = func() bool { return w.within(3*hour, clock(3, 15)) }
		payments := w.topic("payments", 1).fed(func() int { return int(w.unless(at(10), at(0), 3*hour, clock(3, 15))()) })
		payments.consumer("back-with-the-broker", at(plenty))
		payments.consumer("not-back", w.lives(0, 3*hour))
	},
	wanted: map[string]wanted{
		"five-.*":    allOf(notifiedBy("Stopped", 45*minute), pages(1, 5), quietFrom(clock(1, 30)), tickets(0)),
		"fifteen-.*": allOf(pages(0, 2), quietFrom(clock(2, 40)), tickets(0)),
		"cluster":    allOf(notifiedBy("MassStop", clock(1, 55)), notifiedBy("Blind", clock(3, 15)), pages(2, 2)),
		"bystander":  stays(clock(1, 55)), "back-with-the-broker": nothing, "not-back": stays(clock(3, 15)),
	},
}, {
	name: "ten services are retired", length: 70 * minute, scrape: minute,
	setup: func(w *world) {
		orders := w.busy("orders", 1)
		for i := range 10 {
			orders.consumer(fmt.Sprint("retired-", i), w.lives(0, fault))
		}
		orders.consumer("payments", w.lives(0, 50*minute))
	},
	wanted: map[string]wanted{"retired-.*|cluster": pages(1, 1), "payments": stays(50 * minute)},
}, {
	name: "an outage in the first hour, and then a restart", length: clock(4, 30), scrape: minute,
	setup: func(w *world) {
		w.restarts = func() bool { return w.now == clock(1, 5) }
		w.busy("orders", 1).consumer("billing", w.unless(at(plenty), at(frozen), 15*minute, 55*minute, 4*hour, never))
	},
	wanted: map[string]wanted{"billing": promptly(15*minute, 4*hour)},
}, {
	name: "a retry topic", length: 4 * hour, scrape: minute,
	setup: func(w *world) {
		retries := w.topic("retries", 1).fed(w.oneEvery(12 * minute))
		holds := func() int64 { return max(frozen, w.during(12*minute, 10*minute, 12*minute, plenty)()) }
		retries.consumer("retry", holds)
		retries.consumer("retry-freezes", w.unless(holds, at(frozen), 3*hour, never))
	},
	wanted: map[string]wanted{"retry": allOf(pages(0, 1), silentFrom(hour)), "retry-freezes": onePage(3*hour, clock(3, 40))},
}, {
	name: "the exporter is replaced", length: 4 * hour, scrape: minute,
	setup: func(w *world) {
		w.restarts = func() bool { return w.now == clock(2, 2) }
		w.absent = func() bool { return w.within(clock(3, 20), clock(3, 30)) }
		orders := w.busy("orders", 1)
		orders.consumer("dies-just-before", w.lives(0, 2*hour))
		orders.consumer("dies-in-the-gap", w.lives(0, clock(3, 23)))
		orders.consumer("dead", w.lives(0, hour))
		orders.consumer("ci-1", w.lives(clock(2, 1), clock(2, 8)))
		orders.consumer("ci-2", w.lives(clock(1, 40), clock(1, 45)))
		orders.consumer("early-outage", w.unless(at(plenty), at(frozen), fault, hour, 3*hour, never))
		w.topic("rare", 1).fed(w.only(fault, clock(1, 10), clock(1, 50), clock(2, 50))).consumer("quiet-dies", w.lives(0, clock(2, 20)))
	},
	wanted: map[string]wanted{
		"dies-just-before": stays(2 * hour), "dies-in-the-gap": onePage(clock(3, 26), clock(3, 45)), "dead": stays(hour),
		"ci-1": pages(1, 1), // the new exporter finds the group running, and takes it for a service
		"ci-2": onlyTicket(clock(1, 45)), "early-outage": promptly(fault, 3*hour), "quiet-dies": stays(clock(2, 50)),
	},
}, {
	name: "nightly jobs and daily restarts", length: 88 * hour, scrape: 4 * minute, settings: []string{"SWEEP_INTERVAL=1m"},
	setup: func(w *world) {
		w.absent = func() bool { return w.now < hour }
		w.restarts = func() bool { return w.now%day == 10*hour }
		orders := w.busy("orders", 1)
		orders.consumer("leftover", w.lives(0, 10*minute))
		nightly := w.during(day, 2*hour, clock(2, 10), plenty)
		orders.consumer("nightly-short", nightly)
		orders.consumer("nightly-long", w.during(day, 2*hour, clock(3, 30), plenty))
		orders.consumer("nightly-dies", w.unless(nightly, at(gone), 3*day, never))
		orders.consumer("billing-v1", w.lives(0, 12*hour))
		orders.consumer("billing-v2", w.lives(12*hour, never))
	},
	wanted: map[string]wanted{
		"leftover|nightly-short|billing-v.": noPage, "nightly-long": pages(0, 1),
		// No exporter sees two pauses, so each gives a ticket. The last one stays.
		"nightly-dies": allOf(noPage, firesFrom("KafkaGroupMayBeStopped", 74*hour)),
	},
}, {
	name: "one slow transaction", length: 80 * minute, scrape: minute,
	setup: func(w *world) {
		for name, dies := range map[string]time.Duration{"soon": 35 * minute, "later": hour} {
			w.topic(name, partitions)
			p := w.initProducer(name + "-0")
			w.each(func() {
				if w.now > dies {
					return
				}
				if w.now == fault+12*minute {
					p.end(true) // the next one takes a minute
				}
				p.begin(name)
				p.write(name)
				if w.now < dies && !w.within(fault, fault+13*minute) {
					p.end(true)
				}
			})
		}
	},
	wanted: map[string]wanted{"soon": firesBetween("KafkaTransactionNearTimeout", 43*minute, 47*minute), "later": firesBetween("KafkaTransactionNearTimeout", 68*minute, 72*minute)},
}, {
	name: "the exporter restarts before it has learned a failed group", length: 25 * minute, scrape: minute,
	setup: func(w *world) {
		w.restarts = func() bool { return w.now == 9*minute }
		orders := w.busy("orders", 1)
		orders.consumer("killed-at-once", w.lives(0, 3*minute))
		orders.consumer("killed-soon", w.lives(0, 6*minute))
		orders.consumer("never-commits", at(frozen))
	},
	wanted: map[string]wanted{
		"killed-soon": onePage(11*minute, 15*minute), "never-commits": ticketBy(18 * minute),
		// The tickets of one topic share a notification, so the second waits for its group_interval.
		"killed-at-once": allOf(firesFrom("KafkaGroupMayBeStopped", 20*minute), ticketBy(24*minute)),
	},
}, {
	name: "timeouts", length: 12 * minute, scrape: minute,
	setup: func(w *world) {
		w.tick = time.Second
		worker{timeout: minute, work: takes(75 * time.Second)}.start(w, "invoicing")
	},
	wanted: map[string]wanted{"invoicing": onePage(5*minute, 10*minute)},
}}

// firesBetween wants an alert that begins within a time range.
func firesBetween(name string, from, to time.Duration) wanted {
	return wanted{fmt.Sprintf("%s to begin between %v and %v", name, from, to), func(s seen) bool {
		return slices.ContainsFunc(s.alerts, func(a *alert) bool { return a.labels["alertname"] == name && a.from >= from && a.from <= to })
	}}
}
