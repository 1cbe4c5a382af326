package alertoracle

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

var variations = flag.Int("variations", 0, "number of seeded consumers")

// The failures of a world are so few and far apart that they rarely make a mass stop.
const consumersPerWorld, failuresPerWorld = 50, 14

// consumer is a seeded rhythm with steady input.
type consumer struct {
	name          string
	period, phase time.Duration
	run           time.Duration // how long it reads in each period
	members       presence
}

// presence is when a consumer has a member.
type presence string

const (
	neverJoins presence = "no-members"
	joinsToRun presence = "job"
	staysIn    presence = "member"
)

func newConsumer(random *rand.Rand, seed int) consumer {
	const tick = 10 * time.Second
	c := consumer{period: tick, run: tick, members: []presence{neverJoins, joinsToRun, staysIn}[random.IntN(3)]}
	if random.IntN(4) > 0 {
		c.period = between(random, minute, hour).Truncate(tick)
		c.phase = between(random, 0, c.period).Truncate(tick)
	}
	if c.members == joinsToRun && c.period > 3*minute {
		c.run = between(random, 2*tick, min(c.period/3, 8*minute)).Truncate(tick)
	}
	c.name = fmt.Sprintf("%d-%s-runs-%v-in-%v", seed, c.members, c.run, c.period)
	return c
}

// step runs one tick.
func (c *consumer) step(g *group) {
	running := (g.now+c.phase)%c.period < c.run
	g.attend(c.members == staysIn || c.members == joinsToRun && running)
	if running {
		g.read(plenty)
	}
}

// pageOrMassStop is onePage, but the page on a mass stop may stand for the group's alert.
func pageOrMassStop(from, to time.Duration) wanted {
	own := onePage(from, to)
	return wanted{own.text, func(s seen) bool {
		return own.holds(s) || s.massStop && len(s.pages) == 0 && slices.ContainsFunc(s.alerts, func(a *alert) bool {
			return a.labels["alertname"] == "KafkaGroupStopped" && a.from >= from && a.from <= to && a.to == never
		})
	}}
}

// looksLikeAService returns the number of a job's early pauses that nothing tells from a failure. The first is one if
// the job runs when the first exporter starts, and works for four more minutes: a consumer may have been killed to
// test the installation. The second follows any run of that length, because one pause is no habit.
func (c *consumer) looksLikeAService() (pauses int) {
	const startWindow, earlyRun = 2 * minute, 4 * minute
	startsSoon := c.period-c.phase <= startWindow
	switch {
	case c.run < earlyRun:
		return 0
	case c.run-c.phase >= earlyRun || startsSoon:
		return 2
	}
	return 1
}

// afterEarlyPages tolerates some first pages that have resolved by a time.
func afterEarlyPages(most int, resolvedBy time.Duration, then wanted) wanted {
	return wanted{fmt.Sprintf("%s, after at most %d early pages", then.text, most), func(s seen) bool {
		for n := 0; n < most && len(s.resolutions) > 0 && s.resolutions[0].at <= resolvedBy; n++ {
			s.pages, s.resolutions = s.pages[1:], s.resolutions[1:]
		}
		return then.holds(s)
	}}
}

// failures are the ways in which a consumer stops working.
var failures = []func(*consumer, *group){
	func(*consumer, *group) {}, // it freezes
	func(_ *consumer, g *group) { g.attend(false) },
	func(c *consumer, g *group) { // it is stuck on its first partition
		g.stuck = 1
		c.step(g)
	},
}

// add starts the consumer, and returns what on-call wants for it. It may die, or change its rhythm.
func (c *consumer) add(w *world, random *rand.Rand, restart time.Duration, dies bool) wanted {
	records := 1 + random.IntN(20)
	g := w.topic(c.name, 1+random.IntN(3)).fed(func() int { return records }).group()
	at := between(random, 200*minute, 220*minute)
	later, want := *c, noPage
	switch {
	case dies:
		// It pages 1.5 usual waits and five minutes after its last commit, which a period precedes.
		// A restart begins the wait again if the commit was not yet late.
		patience := max(minute, c.period*3/2) + pending
		latest := at + patience
		if restart > at && restart < latest+latency {
			latest = restart + patience
		}
		want = pageOrMassStop(at-c.period+pending, latest+latency)
	case random.IntN(4) == 0:
		later.period, want = between(random, 10*minute, 40*minute).Truncate(minute), pages(0, 3)
	}
	fail := failures[random.IntN(len(failures))]
	w.each(func() {
		switch {
		case w.now < at:
			c.step(g)
		case !dies:
			later.step(g)
		default:
			fail(c, g)
		}
	})
	const resolving = 15 * minute // keep_firing_for, group_interval and latency
	return afterEarlyPages(c.looksLikeAService(), 2*c.period+resolving, want)
}

// Steady rhythms never page once they are known, a new rhythm pages at most three times, and a failure pages in time.
func TestVariations(t *testing.T) {
	if *variations == 0 {
		t.Skip("not run: use make stories")
	}
	for from := *first; from < *first+*variations; from += consumersPerWorld {
		s := &story{length: 330 * minute, scrape: minute, wanted: make(map[string]wanted)}
		s.setup = func(w *world) {
			random := rand.New(rand.NewPCG(uint64(from), 2))
			restart := between(random, 190*minute, 230*minute).Truncate(minute)
			w.t.Logf("the exporter is replaced at %v", restart)
			w.restarts = func() bool { return w.now == restart }
			for i := range consumersPerWorld {
				c := newConsumer(random, from+i)
				s.wanted[c.name] = c.add(w, random, restart, i < failuresPerWorld)
			}
		}
		t.Run(fmt.Sprint("from seed ", from), s.check)
	}
}
