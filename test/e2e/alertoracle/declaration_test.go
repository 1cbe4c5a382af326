package alertoracle

import (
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

func TestRecipeRename(t *testing.T) {
	const released, replaced, rolledBack, dies = 10 * minute, 20 * minute, 30 * minute, 40 * minute
	for last, rollback := range map[string]time.Duration{"billing-v2": dies, "billing": rolledBack} {
		s := &story{
			length: dies + 12*minute, scrape: minute, settings: recipeSettings(t, "Rename a declared group"),
			setup: func(w *world) {
				orders := w.busy("orders", 1)
				orders.consumer("billing", w.unless(w.lives(0, released), at(plenty), rollback, dies))
				orders.consumer("billing-v2", w.lives(released+2*minute, rollback))
				w.replacedAt(replaced)
			},
			paged: dueBy{last: dies + 7*minute}, wanted: map[string]wanted{"billing.*": stays(dies)},
		}
		t.Run(last+" runs last", s.check)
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
