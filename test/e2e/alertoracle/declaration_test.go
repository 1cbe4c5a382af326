package alertoracle

import (
	"regexp"
	"strings"
	"testing"
	"time"
)

const tenant = "3f2b8c1e-7a4d-4e0b-9c55-0d6e1a2b3c4d"

// shortDay lets half an hour stand for the day after which an undeclared group is given up.
const shortDay = "ALERTS_GROUP_SEEN=30m"

var declarationStories = []*story{{
	name: "groups with a UUID die", length: failsAt + 70*minute, scrape: minute,
	settings: []string{shortDay, "GROUPS_COMMIT_INTERVALS=exact-" + tenant + " 10s,wide-.* 10s"},
	setup: func(w *world) {
		for _, name := range []string{"exact", "wide", "undeclared"} {
			w.busy(name, 1).consumer(name+"-"+tenant, w.lives(0, failsAt))
		}
		w.busy("healthy", 1).consumer("wide-healthy-"+tenant, at(plenty))
		w.replacedAt(failsAt + 50*minute)
	},
	paged: dueBy{"exact-" + tenant: failsAt + 7*minute},
	wanted: map[string]wanted{
		"exact-.*": stays(failsAt), "wide-" + tenant: ticketBy(failsAt + 20*minute), "undeclared-.*|wide-healthy-.*": nothing,
	},
}, {
	name: "a service dies beside a new one with a similar name", length: failsAt + 25*minute, scrape: minute,
	settings: []string{"GROUPS_COMMIT_INTERVALS=billing-eu1 10s,billing-us1 10s,search-eu1 10s,mail-v[0-9] 10s,audit-v2 10s"},
	setup: func(w *world) {
		for _, names := range [][2]string{{"billing-eu1", "billing-us1"}, {"search-eu1", "search-us1"}, {"mail-v1", "mail-v2"}, {"audit-v1", "audit-v2"}} {
			t := w.busy(names[0], 1)
			t.consumer(names[0], w.lives(0, failsAt))
			t.consumer(names[1], w.lives(failsAt-minute, never))
		}
	},
	paged: dueBy{"billing-eu1": failsAt + 7*minute, "search-eu1": failsAt + 7*minute},
	wanted: map[string]wanted{
		"billing-eu1": stays(failsAt), "search-eu1": stays(failsAt), "mail-v1": onlyTicket(failsAt), "audit-v1": onlyTicket(failsAt),
		".*-(us1|v2)": nothing,
	},
}, {
	name: "declared groups stay dead", length: 115 * minute, scrape: minute,
	settings: []string{shortDay, "GROUPS_COMMIT_INTERVALS=service 10s,flink 8m,job 25m"},
	setup: func(w *world) {
		for _, name := range []string{"service", "job", "undeclared"} {
			w.busy(name, 1).consumer(name, w.lives(0, failsAt))
		}
		w.busy("flink", 1).group().until(0, endingAt(failsAt+w.tick, commitsEvery(8*minute)))
		w.replacedAt(85*minute, 100*minute)
	},
	paged: dueBy{"service": failsAt + 7*minute, "undeclared": failsAt + 7*minute, "flink": failsAt + 18*minute, "job": failsAt + 44*minute},
	wanted: map[string]wanted{
		"service": stays(failsAt), "flink": stays(failsAt + 11*minute), "job": stays(failsAt + 37*minute),
		"undeclared": allOf(pages(1, 1), resolvedBy(failsAt+45*minute)),
	},
}, {
	name: "a listener hangs, and then its declared group dies", length: failsAt + 55*minute, scrape: minute, cluster: promptCluster,
	settings: []string{shortDay, "GROUPS_COMMIT_INTERVALS=billing 10s"},
	setup: func(w *world) {
		w.source("orders", func() bool { return w.now < failsAt }).listen("billing", w.lives(0, failsAt+10*minute))
		w.busy("refunds", 1).listen("billing", w.unless(w.lives(0, failsAt), at(frozen), failsAt, failsAt+5*minute))
	},
	paged: dueBy{"billing": failsAt + 7*minute}, wanted: map[string]wanted{"billing": stays(failsAt)},
}, diedLongAgo("with a time lag"), diedLongAgo("without a time lag", "GROUPS_TIME_INDEX=false")}

// diedLongAgo has two groups that were given up by age before the first exporter started.
func diedLongAgo(name string, settings ...string) *story {
	const installed = 50 * minute
	return &story{
		name: "a declared group died long before the exporter started, " + name, length: installed + 15*minute, scrape: minute,
		settings: append(settings, shortDay, "GROUPS_COMMIT_INTERVALS=declared 10s"),
		setup: func(w *world) {
			orders := w.busy("orders", 1)
			orders.consumer("declared", w.lives(0, minute))
			orders.consumer("abandoned", w.lives(0, minute))
			w.absent = func() bool { return w.now < installed }
		},
		paged:  dueBy{"declared": installed + 7*minute},
		wanted: map[string]wanted{"declared": stays(installed), "abandoned": nothing},
	}
}

func TestNoGuessOverrulesADeclaration(t *testing.T) {
	for _, s := range declarationStories {
		t.Run(s.name, s.check)
	}
}

// The recipe's own pattern wins over a declaration, and its copy of the default does not.
func TestRecipeBlueAndGreenWithDeclaredGroups(t *testing.T) {
	const heading, switched = "Blue and green groups", 10 * minute
	s := &story{
		length: switched + 65*minute, scrape: minute,
		settings: recipeSettings(t, heading, shortDay, "GROUPS_COMMIT_INTERVALS=billing-blue 10s,billing-green 10s,mail-"+tenant+" 10s"),
		ownRules: recipe(t, heading, "yaml\n# billing.rules.yml\n"),
		setup: func(w *world) {
			orders := w.busy("orders", 1)
			orders.consumer("billing-blue", w.lives(0, switched))
			orders.consumer("billing-green", w.lives(switched, never))
			w.busy("mails", 1).consumer("mail-"+tenant, w.lives(0, switched))
			w.replacedAt(switched + 50*minute)
		},
		paged:  dueBy{"mail-" + tenant: switched + 7*minute},
		wanted: map[string]wanted{"billing.*": nothing, "mail-.*": stays(switched)},
	}
	s.check(t)
}

func TestRecipeRename(t *testing.T) {
	const (
		heading                  = "Rename a declared group"
		released, replaced, dies = 10 * minute, 70 * minute, 85 * minute
	)
	settings := recipeSettings(t, heading, shortDay)
	release := func(w *world) (old *group) {
		orders := w.busy("orders", 1)
		orders.consumer("billing-v2", w.lives(released, dies))
		return orders.consumer("billing", w.lives(0, released))
	}
	silenced := regexp.MustCompile(`group=(\S+)`).FindStringSubmatch(recipe(t, heading, "\n"+"amtool silence add"))[1]
	newNamePages := dueBy{"billing-v2": dies + 7*minute}
	for _, s := range []*story{{
		name:  "the exporter that saw the release keeps running",
		setup: func(w *world) { release(w) },
		paged: newNamePages, wanted: map[string]wanted{"billing": allOf(noPage, tickets(1)), "billing-v2": stays(dies)},
	}, {
		name: "the old group is deleted",
		setup: func(w *world) {
			w.once(released+5*minute, release(w).delete)
			w.replacedAt(replaced)
		},
		paged: newNamePages, wanted: map[string]wanted{"billing": noPage, "billing-v2": stays(dies)},
	}, {
		name: "the old group is silenced",
		setup: func(w *world) {
			release(w)
			w.replacedAt(replaced)
		},
		paged:  dueBy{silenced: replaced + 7*minute, "billing-v2": dies + 7*minute},
		wanted: map[string]wanted{silenced: stays(replaced), "billing-v2": stays(dies)},
	}} {
		s.length, s.scrape, s.settings = dies+12*minute, minute, settings
		t.Run(s.name, s.check)
	}
}

func TestAGroupThatDiesSoonAfterItsDeploymentGetsATicket(t *testing.T) {
	const deployed, dies, replaced = 5 * minute, 16 * minute, 55 * minute
	briefly := func(w *world, name string, until time.Duration) *group {
		return w.busy(strings.TrimSuffix(name, tenant), 1).consumer(name, w.lives(deployed, until))
	}
	workload := func(w *world) {
		briefly(w, "service", dies)
		briefly(w, "crashes-at-once", deployed+minute)
		briefly(w, "cache-"+tenant, dies)
		briefly(w, "console-consumer-1", dies)
		w.once(dies+2*minute, briefly(w, "tidy-test", dies).delete)
		w.source("drained", func() bool { return w.now < dies-minute }).consumer("drained-test", w.lives(deployed, dies))
		flink := w.busy("flink", 1).group()
		w.once(dies, func() { flink.read(plenty) }) // its only checkpoint
	}
	want := map[string]wanted{
		"service": onlyTicket(dies), "flink": onlyTicket(dies), "crashes-at-once": onlyTicket(deployed + minute),
		"cache-.*|console-.*|.*-test": nothing,
	}
	for name, at := range map[string]time.Duration{"one exporter": never, "replaced before the ticket": dies + 5*minute, "replaced after it": replaced} {
		s := &story{length: replaced + 20*minute, scrape: minute, wanted: want, setup: func(w *world) {
			workload(w)
			w.replacedAt(at)
		}}
		t.Run(name, s.check)
	}
}
