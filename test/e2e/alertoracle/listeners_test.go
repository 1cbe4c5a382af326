package alertoracle

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/judge/forecast"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/monitor"
)

var layoutSeeds = flag.Int("layouts", matrix.Choose(1, 4), "the number of seeded layouts of services with several listeners")

// proven is a time by which the floor applies to a service.
const proven = halfAnHour + 2*minute

// onlyTicket wants the ticket on a topic that has lost its member, and no other alert.
func onlyTicket(from time.Duration) wanted {
	const ticket = "KafkaGroupMayBeStopped"
	return allOf(ticketBy(from+26*minute), firesFrom(ticket, from+20*minute), wanted{"no other alert", func(s seen) bool {
		return len(s.alerts) == 1 && s.alerts[0].from >= from+14*minute
	}})
}

// listenerFailures are the ways in which one listener of a service ends.
var listenerFailures = []struct {
	name  string
	begin func(*service, time.Duration)
	pages bool
}{
	{"closes", (*service).closes, false},
	{"hangs", (*service).hangs, true},
	{"pauses", (*service).pauses, true},
	{"rolls-out", (*service).rollsOut, false},
	{"recreates", (*service).recreates, false},
}

// listenerStory has a service for each failure. Four seeds in a row cover both protocols, each with a
// standalone exporter and with sidecars that name only their groups.
func listenerStory(seed int) *story {
	random := rand.New(rand.NewPCG(uint64(seed), 3))
	protocol, hasSidecars := []groupProtocol{classicProtocol, consumerProtocol}[seed%2], seed%4 >= 2
	pods, topics, size := 1+(seed+1)%3, 2+random.IntN(2), 3+random.IntN(2)
	s := &story{
		name:   fmt.Sprintf("seed %d, %s protocol, %d pods, sidecars %t", seed, protocol, pods, hasSidecars),
		length: proven + 46*minute, scrape: minute, paged: dueBy{}, wanted: map[string]wanted{"healthy|cluster": nothing},
	}
	names := []string{"healthy"}
	for _, f := range listenerFailures {
		names = append(names, f.name)
		s.wanted[f.name] = onlyTicket(proven)
		if f.pages {
			s.paged[f.name] = proven + time.Duration(pods)*maxPollInterval + 2*minute // each sidecar sees only its own pod hang
			s.wanted[f.name] = allOf(onePage(proven+5*minute, proven+10*minute), tickets(0))
		}
	}
	for n := 0; hasSidecars && n < pods; n++ {
		s.exporters = append(s.exporters, []string{"SCOPE_KIND=auto", "SCOPE_POD=" + pod(n), "GROUPS_INCLUDE=" + strings.Join(names, "|")})
	}
	s.setup = func(w *world) {
		var inputs []*topic
		for n := range topics {
			inputs = append(inputs, w.busy(fmt.Sprint("input-", n), size))
		}
		w.service("healthy", protocol, pods, inputs...)
		for _, f := range listenerFailures {
			f.begin(w.service(f.name, protocol, pods, inputs...), proven)
		}
		w.restarts = func() bool { return w.now == proven+35*minute }
	}
	return s
}

func TestOneListenerOfAServiceEnds(t *testing.T) {
	for seed := range *layoutSeeds {
		s := listenerStory(seed)
		t.Run(s.name, s.check)
	}
}

// twoListeners returns a service with one pod. refunds has the properties of its last topic.
func (w *world) twoListeners(name string, refunds ...string) *service {
	return w.service(name, classicProtocol, 1, w.busy(name+"-orders", 1), w.busy(name+"-refunds", 1, refunds...))
}

// endsBetween wants a single alert, which ends within a time range.
func endsBetween(from, to time.Duration) wanted {
	return wanted{fmt.Sprintf("one alert that ends between %v and %v", from, to), func(s seen) bool {
		return len(s.alerts) == 1 && s.alerts[0].to >= from && s.alerts[0].to <= to
	}}
}

var unassignedStories = []*story{{
	name: "no guess keeps a group from the floor", length: proven + 33*minute, scrape: minute,
	setup: func(w *world) {
		w.twoListeners("crashes").crashes(proven)

		keyed := w.topic("keyed", 2) // the first record of partition 1 arrives after the consumer has died
		w.each(func() { keyed.writeTo(int(min(1, w.now/proven)), 1) })
		keyed.consumer("keyed", w.lives(0, proven))

		oneBehind := w.topic("one-behind", 1).fed(w.only(0, minute, 4*minute, 7*minute, 10*minute, proven)).group()
		oneBehind.attend(true)
		w.each(func() { oneBehind.seek(0, oneBehind.input.end[0]-1) })
	},
	paged:  dueBy{},
	wanted: map[string]wanted{"crashes": onlyTicket(proven), "keyed": onlyTicket(proven), "one-behind": nothing},
}, {
	name: "a record hangs one member after another, and a rebalance does not end", length: breaks + 12*minute,
	setup: func(w *world) {
		jobs := w.busy("jobs", 2)
		w.service("worker", classicProtocol, 2, jobs).hangs(breaks)
		render := w.service("render", classicProtocol, 2, jobs)
		render.pauses(breaks)
		w.once(breaks, func() { render.sendJoin(render.last(), &member{}) })
		w.twoListeners("evicted").hangs(breaks)
		var reports reporter
		w.swept = func(p *monitor.Pipeline) {
			reports.follow(p)
			report := reports.watch.Report()
			if text := fmt.Sprint(report.Alerts, report.Conditions); strings.Contains(text, "crash loop") {
				w.t.Fatalf("at %v: %s", w.now, text)
			}
		}
	},
	paged: dueBy{"worker": breaks + 7*minute, "render": breaks + 7*minute, "evicted": breaks + 7*minute},
	says: map[string][]string{
		"render": {"it is rebalancing", "!error"}, "worker": {"!rebalanc", "!will not help"}, "evicted": {"no member is assigned", "max.poll.interval.ms"},
	},
}, {
	name: "a dropped topic has no lag or backlog", length: breaks + 26*minute, scrape: minute, settings: []string{"ALERTS_GROUP_LAG=.* 100 1m"},
	setup: func(w *world) {
		w.twoListeners("dropped").rollsOut(breaks)
		w.swept = func(p *monitor.Pipeline) {
			if w.now != breaks+20*minute {
				return
			}
			g, alerts := &p.View().Groups[0], p.Last().Alerts.All
			if backlog := forecast.Backlog(p.View(), g, &g.Topics[1]); backlog != lag.KnownInt[lag.Count](0) {
				w.t.Errorf("the backlog is %v", backlog)
			}
			if len(alerts) != 1 || !strings.Contains(alerts[0].Detail, "listener may have died, or the group's subscription may have changed") {
				w.t.Errorf("alerts: %+v", alerts)
			}
		}
	},
	paged: dueBy{}, wanted: map[string]wanted{"dropped": onlyTicket(breaks)},
}, {
	name: "the alerts end", length: breaks + 50*minute, scrape: minute, settings: []string{"ALERTS_GROUP_SEEN=35m"},
	setup: func(w *world) {
		for name, fail := range map[string]func(*service, time.Duration){"closed": (*service).closes, "hung": (*service).hangs} {
			fail(w.twoListeners(name+"-expires"), breaks)
			deleted, returns := w.twoListeners(name+"-deleted"), w.twoListeners(name+"-returns")
			fail(deleted, breaks)
			fail(returns, breaks)
			w.once(breaks+20*minute, deleted.deleteOffsets)
			w.once(breaks+20*minute, func() { returns.idle[returns.join(returns.last(), 0)] = true })
			w.once(breaks+22*minute, func() { clear(returns.idle) }) // it starts slowly
		}
		w.restarts = func() bool { return w.now == breaks+44*minute }
	},
	wanted: map[string]wanted{
		"closed-expires": endsBetween(breaks+35*minute, breaks+42*minute), "hung-expires": endsBetween(breaks+35*minute, breaks+42*minute),
		"closed-deleted": endsBetween(breaks+20*minute, breaks+27*minute), "hung-deleted": endsBetween(breaks+20*minute, breaks+27*minute),
		"closed-returns": endsBetween(breaks+22*minute, breaks+29*minute), "hung-returns": endsBetween(breaks+22*minute, breaks+29*minute),
	},
}, {
	name: "the exporter is replaced before the alerts are due", length: proven + 33*minute, scrape: minute,
	setup: func(w *world) {
		w.twoListeners("closed").closes(proven)
		w.twoListeners("hung").hangs(proven)
		orders := w.busy("orders", 1)
		orders.consumer("billing", w.lives(0, proven))
		orders.consumer("billing-v2", w.lives(proven-minute, never))
		w.restarts = func() bool { return w.now == proven+maxPollInterval+30*time.Second }
	},
	wanted: map[string]wanted{"closed": onlyTicket(proven), "hung": allOf(stays(proven), tickets(0)), "billing": ticketBy(proven + 25*minute)},
}, {
	name: "the exporter is replaced just before slow jobs are late", length: 170 * minute, scrape: minute,
	settings: []string{"SWEEP_INTERVAL=30s", "GROUPS_COMMIT_INTERVALS=declared.* 30m"},
	setup: func(w *world) {
		for _, kind := range []string{"learned", "declared"} {
			healthy, freezes := w.busy(kind+"-healthy", 1).group(), w.busy(kind+"-freezes", 1).group()
			for _, g := range []*group{healthy, freezes} {
				g.attend(kind == "declared")
				g.checkpoints(30 * minute)
			}
			w.once(91*minute, func() { freezes.stuck = 1 })
		}
		w.restarts = func() bool { return w.now == 130*minute }
	},
	wanted: map[string]wanted{
		".*-healthy":       silentFrom(hour),
		"learned-freezes":  firesBetween("KafkaGroupMayBeStopped", 135*minute, 155*minute),
		"declared-freezes": firesBetween("KafkaGroupMayBeStopped", 135*minute, 155*minute),
	},
}, {
	name: "offsets were abandoned before the exporter started", length: 40 * minute, scrape: minute, settings: []string{withoutLog},
	setup: func(w *world) {
		w.twoListeners("migrated").closes(2 * minute)
		w.absent = func() bool { return w.now < 5*minute }
		w.requested = func(key int16) {
			if kmsg.Key(key) == kmsg.Fetch {
				w.t.Errorf("a Fetch at %v", w.now)
			}
		}
	},
	paged: dueBy{}, wanted: map[string]wanted{".*": nothing},
}, {
	name: "a topic was drained before it was dropped", length: 40 * minute, scrape: minute,
	setup: func(w *world) {
		drained := w.transactional("drained", w.only(minute, 2*minute))
		w.service("migrated", consumerProtocol, 1, w.busy("orders", 1), drained).closes(2*minute + 20*time.Second)
		w.restarts = func() bool { return w.now == 20*minute }
		w.swept = func(p *monitor.Pipeline) {
			if alerts := p.Last().Alerts.All; len(alerts) > 0 && slices.Contains([]time.Duration{19 * minute, 39 * minute}, w.now) {
				w.t.Errorf("at %v: %+v", w.now, alerts)
			}
		}
	},
	paged: dueBy{}, wanted: map[string]wanted{".*": nothing},
}}

func TestATopicLosesItsConsumer(t *testing.T) {
	for _, s := range unassignedStories {
		t.Run(s.name, s.check)
	}
}
