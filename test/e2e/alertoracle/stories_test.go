package alertoracle

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const often = 30 * time.Second

// pagedAtFault is what a service that fails at the time fault gets.
var pagedAtFault = onePage(fault+5*minute, fault+9*minute)

// runs is a job with a member for two minutes of each period, until a time.
func (w *world) runs(period, last time.Duration) func() bool {
	return func() bool { return w.now%period < 2*minute && w.now < last }
}

// burst gives ten records per tick, and more for ten minutes.
func (w *world) burst(from time.Duration, records int) func() int {
	return func() int {
		if w.within(from, from+10*minute) {
			return records
		}
		return 10
	}
}

// trickle gives ten records per tick, but for some time only one in each interval.
func (w *world) trickle(from, to, interval time.Duration) func() int {
	return func() int {
		switch {
		case !w.within(from, to):
			return 10
		case w.now%interval == interval-2*minute:
			return 1
		}
		return 0
	}
}

// backfill returns a busy topic whose timestamps have used six of seven days of retention.
func (w *world) backfill(name string) *topic {
	t := w.busy(name, 1)
	t.age = 6 * day
	return t
}

// moves makes a service change its topic at the time fault.
func (w *world) moves(from *topic, up func() bool) {
	next := w.busy(from.name+"-next", 1)
	g := from.group().serves(plenty, func() bool { return w.now != fault && up() })
	w.each(func() {
		if w.now == fault {
			g.input, g.at = next, []int64{0}
		}
	})
}

// inTurn reads some records per tick, and finishes what it has fetched of one partition before
// the next, as librdkafka does.
func inTurn(perTick int64) func(*group) {
	var fetched []int64
	return func(g *group) {
		budget := perTick
		if fetched == nil {
			fetched = append(fetched, g.input.end...)
		}
		for p := range g.at {
			if n := min(budget, fetched[p]-g.at[p]); n > 0 {
				g.seek(p, g.at[p]+n)
				budget -= n
			}
		}
		if budget > 0 {
			fetched = nil
		}
	}
}

var stories = []story{{
	name: "failures", length: 80 * minute, scrape: often,
	setup: func(w *world) {
		w.restarts = func() bool { return w.now == 55*minute }
		w.busy("dead", 1).group().serves(plenty, w.except(fault, never))
		w.busy("same-offset", 1).group().until(fault, func(g *group) { g.read(0) })
		w.busy("poison", 3).group().until(fault, func(g *group) {
			g.seek(0, plenty)
			g.seek(1, plenty)
		})
		w.busy("assigned-nothing", 1).group().until(fault, func(g *group) {
			if g.now == fault {
				g.attend(false)
				g.input = &topic{name: "misspelled"}
				g.attend(true)
			}
		})
		w.busy("half-speed", 1).group().until(fault, func(g *group) { g.read(5) })
	},
	wanted: map[string]wanted{"dead": pagedAtFault, "same-offset": pagedAtFault, "poison": pagedAtFault, "assigned-nothing": pagedAtFault, "half-speed": ticketBy(50 * minute)},
}, {
	name: "crash loops", length: 2 * hour, scrape: often,
	setup: func(w *world) {
		w.restarts = func() bool { return w.now == 90*minute }
		for _, loop := range [][2]int{{1, 2}, {1, 10}, {2, 2}, {2, 3}, {6, 5}} {
			w.busy(fmt.Sprintf("%d-partitions-%dm", loop[0], loop[1]), loop[0]).group().until(fault, crashLoop(time.Duration(loop[1])*minute))
		}
	},
	wanted: map[string]wanted{
		"1-partitions-2m": onePage(25*minute, 35*minute), "1-partitions-10m": pagedAtFault, "2-partitions-2m": onePage(25*minute, 35*minute),
		"2-partitions-3m": onePage(25*minute, 35*minute), "6-partitions-5m": onePage(25*minute, 35*minute),
	},
}, {
	name: "deployments and bursts", length: 2 * hour, scrape: often,
	setup: func(w *world) {
		w.busy("deploy-4m", 1).group().serves(15, w.except(fault, fault+4*minute))
		w.busy("deploy-5m30s", 1).group().serves(20, w.except(fault, fault+330*time.Second))
		w.topic("burst", 1).fed(w.burst(fault, 500)).group().serves(100, always)
		w.topic("long-polls", 1).fed(w.burst(fault, 100)).group().until(fault, func(g *group) {
			if g.every(150 * time.Second) {
				g.read(500)
			}
		})
		bulk := w.busy("bulk", 6)
		w.each(func() {
			if w.now == fault {
				bulk.write(5000)
			}
		})
		bulk.group().until(fault, inTurn(500))
		w.busy("quarter-speed", 6).group().until(fault, inTurn(15))
		w.moves(w.busy("moved", 1, "retention.ms", "3600000", "segment.ms", "300000"), w.except(hour, hour+40*time.Second))
		rewound := w.busy("rewound-twice", 1).group().serves(2000, func() bool { return w.now%hour < 30*minute || w.now%hour >= 33*minute })
		w.each(func() {
			if w.now%hour == 30*minute+20*time.Second {
				rewound.seek(0, 0)
			}
		})
		w.backfill("backfill").group().serves(plenty, always)
		w.backfill("backfill-deploy").group().serves(plenty, w.except(fault, fault+2*minute))
		w.backfill("backfill-flink").group().checkpoints(3 * minute)
	},
	wanted: map[string]wanted{"deploy-4m|moved|backfill": nothing, "deploy-5m30s|burst|long-polls|bulk|quarter-speed|rewound-twice|backfill-.*": noPage},
}, {
	name: "old timestamps", length: 30 * minute, scrape: often,
	setup: func(w *world) {
		w.tick = time.Second
		t := w.busy("expired", 1)
		t.age = 30 * day
		for _, seconds := range []time.Duration{5, 31, 61, 181} {
			t.groupNamed(fmt.Sprint("commits-", int(seconds))).until(time.Second, commitsEvery(seconds*time.Second))
		}
	},
	wanted: map[string]wanted{"commits-.*": nothing},
}, {
	name: "deadlines", length: 50 * minute, scrape: often,
	setup: func(w *world) {
		w.busy("short-retention", 1, "retention.ms", "720000", "segment.ms", "30000").group().serves(plenty, w.except(fault, never))
		w.busy("deleted", 1).group().serves(plenty, w.except(fault, never))
		w.each(func() {
			if w.now == fault+minute {
				send(w.client, &kmsg.DeleteGroupsRequest{Version: 2, Groups: []string{"deleted"}}, func(r *kmsg.DeleteGroupsResponse) int16 { return r.Groups[0].ErrorCode })
			}
		})
		partial := w.busy("partial", 2).group()
		w.each(func() { partial.seek(0, plenty) })
	},
	wanted: map[string]wanted{
		"short-retention": notifiedBy("RetentionImminent", 30*minute), "deleted": notifiedBy("OffsetsRemoved", fault+3*minute), "partial": ticketBy(9 * minute),
	},
}, {
	name: "no broker is reachable", length: 70 * minute, scrape: often,
	setup: func(w *world) {
		w.blind = func() bool { return w.within(35*minute, 55*minute) }
		w.busy("dead", 1).group().serves(plenty, w.except(10*minute, never))
		w.busy("healthy", 1).group().serves(plenty, always)
		w.topic("stuck", partitions)
		p := w.initProducerFor("stuck-0", hour)
		w.each(func() {
			if w.now == 18*minute {
				p.begin("stuck")
				p.write("stuck")
			}
		})
	},
	wanted: map[string]wanted{
		"healthy": nothing, "cluster": pages(1, 1), "dead": onePage(15*minute, 19*minute),
		"stuck": {"a page that stays", func(s seen) bool { return len(s.pages) > 0 && len(s.resolutions) == 0 }},
	},
}, {
	name: "many groups stop together", length: 50 * minute, scrape: often,
	setup: func(w *world) {
		t := w.busy("events", 1)
		for i := range 30 {
			g, stops := t.groupNamed(fmt.Sprint("app", i)), 10*minute+time.Duration(i)*time.Second
			w.each(func() {
				if !w.within(stops, 30*minute) {
					commitsEvery(20 * time.Second)(g)
				}
			})
		}
	},
	wanted: map[string]wanted{".*": pages(1, 1)},
}, {
	name: "rhythms", length: 5 * hour, scrape: often,
	setup: func(w *world) {
		w.busy("hourly", 1).group().serves(plenty, w.runs(hour, never))
		w.busy("one-long-run", 1).group().serves(plenty, func() bool { return w.runs(15*minute, never)() || w.within(90*minute, 115*minute) })
		w.busy("slows-down", 1).group().until(fault, commitsEvery(15*minute))
		w.topic("rare", 1).fed(w.trickle(0, never, 47*minute)).group().serves(plenty, always)
		w.topic("wakes-at-1", 1).fed(w.trickle(fault, never, 25*minute)).group().until(fault, scalesToZero(1))
		w.topic("wakes-at-10", 1).fed(w.trickle(fault, never, 4*minute)).group().until(fault, scalesToZero(10))
		w.topic("retry", 1).fed(w.trickle(0, never, 12*minute)).group().until(time.Second, func(g *group) {
			if g.now%(12*minute) == 8*minute {
				g.read(plenty)
			}
		})
	},
	wanted: map[string]wanted{"hourly|one-long-run|retry": noPage, "slows-down": pages(1, 2), "rare|wakes-at-1": nothing, "wakes-at-10": quietFrom(135 * minute)},
}, {
	name: "declared jobs", length: 4 * hour, scrape: often, settings: []string{"GROUPS_COMMIT_INTERVALS=hourly.* 1h"},
	setup: func(w *world) {
		w.busy("hourly", 1).group().serves(plenty, w.runs(hour, never))
		w.busy("hourly-dies", 1).group().serves(plenty, w.runs(hour, 150*minute))
	},
	wanted: map[string]wanted{"hourly": nothing, "hourly-dies": onePage(210*minute, 225*minute)},
}, {
	name: "hourly restarts", length: 7 * hour, scrape: often,
	setup: func(w *world) {
		w.restarts = func() bool { return w.now > 2*hour && w.now%hour == 37*minute }
		w.busy("flink", 1).group().checkpoints(10 * minute)
		w.backfill("backfill").group().checkpoints(3 * minute)
		w.sink("sink", 10*minute, 15*minute, func() int { return 1 })
		w.busy("hourly", 1).group().serves(plenty, w.runs(hour, never))
		w.busy("hourly-dies", 1).group().serves(plenty, w.runs(hour, 270*minute))
		w.busy("dead", 1).group().serves(plenty, w.except(2*hour, never))
		w.busy("slow", 1).group().serves(5, always)
		w.busy("crash-loop", 1).group().until(2*hour, crashLoop(5*minute))
	},
	wanted: map[string]wanted{
		"flink|backfill|hourly": noPage, "sink": quietFrom(40 * minute), "hourly-dies": onePage(330*minute, 345*minute),
		"dead": onePage(125*minute, 129*minute), "slow": ticketBy(30 * minute), "crash-loop": onePage(125*minute, 135*minute),
	},
}, {
	name: "a quiet night", length: 15 * hour, scrape: minute,
	setup: func(w *world) {
		night := func(name string, seed int) *group {
			return w.topic(name, 1).fed(w.sparse(seed, 2*hour, 12*hour, 30*minute)).group()
		}
		night("service", 0).serves(plenty, always)
		night("dies", 0).serves(plenty, w.except(6*hour, never))
		night("hourly", 0).serves(plenty, w.runs(hour, never))
		for seed := range 3 {
			night(fmt.Sprint("source", seed), seed).checkpoints(10 * minute)
		}
		w.topic("source-on-time", 1).fed(w.trickle(2*hour, 7*hour, 30*minute)).group().checkpoints(10 * minute)
		w.sink("sink", 10*minute, 15*minute, w.sparse(1, 2*hour, 12*hour, 10*minute))
		w.topic("scales-to-zero", 1).fed(w.trickle(2*hour, 12*hour, 4*minute)).group().until(2*hour, scalesToZero(10))
	},
	wanted: map[string]wanted{"service": nothing, "dies": onePage(6*hour, 8*hour), "hourly|source.*": noPage, "sink": quietFrom(hour), "scales-to-zero": quietFrom(5 * hour)},
}, {
	name: "a weekend", length: 66 * hour, scrape: 2 * minute, // from Friday 16:00 to Monday 10:00
	setup: func(w *world) {
		w.restarts = func() bool { return w.now == 40*hour }
		office := w.trickle(2*hour, 64*hour, never)
		w.topic("office", 1).fed(office).group().serves(plenty, always)
		w.topic("scaled-down", 1).fed(office).group().serves(plenty, w.except(125*minute, 64*hour+2*minute))
		w.topic("dies-idle", 1).fed(office).group().serves(plenty, w.except(3*hour, never))
		w.busy("dies-busy", 1, "retention.ms", "172800000", "segment.ms", "3600000").group().serves(plenty, w.except(2*hour, never))
		w.sink("sink", 10*minute, 15*minute, office)
		w.topic("source", 1).fed(w.sparse(0, 2*hour, 64*hour, hour)).group().checkpoints(10 * minute)
	},
	wanted: map[string]wanted{
		"office|scaled-down": nothing, "dies-idle": onePage(64*hour, 64*hour+15*minute), "dies-busy": notifiedBy("RetentionImminent", 50*hour),
		"sink": quietFrom(hour), "source": noPage,
	},
}}
