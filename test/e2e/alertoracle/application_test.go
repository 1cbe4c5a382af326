package alertoracle

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/judge/objective"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// entries returns the setting applications.
func entries(each ...string) string { return "APPLICATIONS=[{" + strings.Join(each, "}, {") + "}]" }

// An exporterLayout changes who watches a story.
type exporterLayout func(*story)

// replacedAtTimes replaces the exporters at some times.
func replacedAtTimes(times ...time.Duration) exporterLayout {
	return func(s *story) {
		setup := s.setup
		s.setup = func(w *world) {
			setup(w)
			w.replacedAt(times...)
		}
		s.paged = nil // only the rules bridge a restart
	}
}

// inEveryLayout checks a story with one exporter, with replicas, with shards and with sidecars. Each is
// also replaced: before the failures at fault, while their pages are pending, and while those fire.
func inEveryLayout(t *testing.T, s story) {
	shard := func(i int) []string { return []string{"SHARD_COUNT=3", fmt.Sprint("SHARD_INDEX=", i)} }
	sidecar := func(n int) []string {
		return []string{"SCOPE_KIND=auto", "SCOPE_POD=" + pod(n), "GROUPS_INCLUDE=.+", "TOPICS_INCLUDE=.+", "SCOPE_TRANSACTIONAL_IDS=.+"}
	}
	replaced := replacedAtTimes(fault-3*minute, fault+2*minute, fault+15*minute)
	for name, layout := range map[string]exporterLayout{
		"one exporter": func(*story) {},
		"replicas":     func(s *story) { s.instances = [][]string{nil, nil} },
		"shards":       func(s *story) { s.instances = [][]string{shard(0), shard(1), shard(2)} },
		// The third pod has no member, like that of a colour on standby.
		"sidecars": func(s *story) { s.exporters = [][]string{sidecar(0), sidecar(1), sidecar(2)} },
	} {
		s := s
		layout(&s)
		everyRun := name == "one exporter"
		if everyRun || *longStories {
			t.Run(name, s.check)
		}
		if again := s; *longStories {
			replaced(&again)
			t.Run(name+", replaced", again.check)
		}
	}
}

// labelled wants some labels on every alert, of which there must be one. An empty value is an absent label.
func labelled(labels map[string]string) wanted {
	return wanted{fmt.Sprint("the labels ", labels), func(s seen) bool {
		return len(s.alerts) > 0 && !slices.ContainsFunc(s.alerts, func(a *alert) bool {
			return slices.ContainsFunc(slices.Collect(maps.Keys(labels)), func(name string) bool { return a.labels[name] != labels[name] })
		})
	}}
}

func ownedBy(application, team string) wanted {
	return labelled(map[string]string{"application": application, "team": team})
}

// pagesOnceAt wants one page that stays, at a time that the manual computes.
func pagesOnceAt(at time.Duration) wanted { return onePage(at, at+2*latency) }

// switchesBack is when an application of colours returns to its first group.
const switchesBack = fault + 20*minute

// laterFault keeps some failures apart from the others, because ten together are a mass stop.
const laterFault = fault + 5*minute

// colours has applications whose groups NAME-blue and NAME-green read the topic NAME.
var colours = map[string]func(w *world, t *topic, blue, green string){
	"switch": func(w *world, t *topic, blue, green string) {
		t.service(blue, w.lives(0, fault))
		t.service(green, w.lives(fault+minute/2, never))
	},
	"back": func(w *world, t *topic, blue, green string) {
		t.service(blue, w.unless(at(plenty), at(gone), fault-10*minute, switchesBack))
		t.service(green, w.lives(fault-10*minute, switchesBack))
	},
	"dies": func(w *world, t *topic, blue, green string) {
		t.service(blue, w.lives(0, fault-10*minute))
		t.service(green, w.lives(fault-10*minute, fault))
	},
	"freezes": func(w *world, t *topic, blue, green string) {
		t.service(blue, w.lives(0, fault-10*minute))
		t.service(green, w.unless(w.lives(fault-10*minute, fault), at(frozen), fault, never))
	},
	// Green has the offsets of an earlier turn, and does not start again.
	"absent": func(w *world, t *topic, blue, green string) {
		t.service(green, w.lives(0, 2*minute))
		t.service(blue, w.lives(2*minute, fault))
	},
	"crashes": func(w *world, t *topic, blue, green string) {
		t.service(blue, w.lives(0, fault))
		t.service(green, w.unless(at(gone), w.crashing(minute), fault, never))
	},
	// Kafka deletes what blue has not read. Blue returns with auto.offset.reset=latest.
	"expired": func(w *world, t *topic, blue, green string) {
		t.service(blue, w.unless(at(plenty), at(gone), 5*minute, switchesBack))
		g := t.service(green, w.lives(5*minute, switchesBack))
		w.once(fault, func() { t.deleteBefore(g.at[0]) })
	},
	// The operator gives blue the offsets of green before the switch back.
	"copied": func(w *world, t *topic, blue, green string) {
		b := t.service(blue, w.unless(at(plenty), at(gone), 5*minute, switchesBack))
		g := t.service(green, w.lives(5*minute, switchesBack-minute/2))
		w.once(fault, func() { t.deleteBefore(g.at[0]) })
		w.once(switchesBack-minute/3, func() { b.seekAll(g.at[0]) })
	},
	// The release fails, and so does each rollback.
	"loops": func(w *world, t *topic, blue, green string) {
		t.service(blue, w.unless(w.lives(0, 5*minute), w.crashing(4*minute), fault, never))
		t.service(green, w.unless(w.lives(5*minute, fault), w.during(4*minute, 2*minute, 2*minute+20*time.Second, frozen), fault, never))
	},
	// Green dies. The operator resets blue to the end, and does not start it.
	"reset": func(w *world, t *topic, blue, green string) {
		b := t.service(blue, w.lives(0, 5*minute))
		t.service(green, w.lives(5*minute, laterFault))
		w.once(fault+17*minute, func() { b.seekAll(plenty) })
	},
	"retired": func(w *world, t *topic, blue, green string) {
		w.once(fault+minute, t.service(blue, w.lives(0, fault)).delete)
		t.service(green, w.lives(fault, never))
	},
	// Neither has members, as with Flink.
	"jobs": func(w *world, t *topic, blue, green string) {
		b, g := t.groupNamed(blue), t.groupNamed(green)
		w.each(func() {
			if w.now < fault-10*minute {
				b.read(plenty)
			} else if w.now < fault {
				g.read(plenty)
			}
		})
	},
}

func takingTurns() story {
	declared := []string{`name: both, groups: "both-.*", commit_interval: 10s`, `name: idle, groups: "idle-.*", take_turns: true, commit_interval: 10s`}
	for _, name := range slices.Sorted(maps.Keys(colours)) {
		declared = append(declared, fmt.Sprintf(`name: %s, team: shop, groups: "%[1]s-(blue|green)", take_turns: true, commit_interval: 10s, max_lag: 2m`, name))
	}
	const due, laterDue = fault + 6*minute, laterFault + 6*minute
	return story{
		length: switchesBack + 20*minute, cluster: promptCluster, settings: []string{entries(declared...)},
		setup: func(w *world) {
			for _, name := range slices.Sorted(maps.Keys(colours)) {
				colours[name](w, w.busy(name, partitions), name+"-blue", name+"-green")
			}
			// Without take_turns, each group must run, even if it looks renamed.
			both := w.busy("both", partitions)
			both.service("both-v1", w.lives(0, laterFault))
			both.service("both-v2", w.lives(laterFault, never))
			// The application scales to zero once its input has ended.
			idle := w.topic("idle", partitions).fed(oneIf(func() bool { return w.now < 10*minute }))
			idle.service("idle-blue", w.lives(0, 5*minute))
			idle.service("idle-green", w.lives(5*minute, 11*minute))
		},
		wanted: map[string]wanted{
			"(switch|back|expired|copied|retired|idle)-.*|(dies|freezes|jobs|reset)-blue|absent-green|both-v2|cluster": nothing,

			"dies-green":    allOf(pagesOnceAt(due), ownedBy("dies", "shop")),
			"freezes-green": pagesOnceAt(due),
			"jobs-green":    pagesOnceAt(due),
			"absent-blue":   pagesOnceAt(due),
			"loops-green":   pagesOnceAt(due),
			"reset-green":   pagesOnceAt(laterDue),
			"crashes-blue":  pagesOnceAt(due),
			"both-v1":       allOf(pagesOnceAt(laterDue), ownedBy("both", "")),
		},
		paged: dueBy{
			"dies-green": due + minute, "freezes-green": due + minute, "jobs-green": due + minute, "absent-blue": due + minute,
			"both-v1": laterDue + minute, "crashes-blue": due + minute, "crashes-green": never,
			"loops-green": due + minute, "loops-blue": never, "reset-green": laterDue + minute,
		},
	}
}

func TestStoriesOfGroupsThatTakeTurns(t *testing.T) { inEveryLayout(t, takingTurns()) }

// Each sidecar monitors one colour, so neither can tell whose turn it is.
func TestStoriesOfSidecarsThatSeeOneColour(t *testing.T) {
	sidecar := func(n int, group string) []string {
		return []string{"SCOPE_KIND=auto", "SCOPE_POD=" + pod(n), "GROUPS_INCLUDE=" + group}
	}
	s := story{
		length: fault + 12*minute, cluster: promptCluster,
		settings:  []string{entries(`name: dies, groups: "dies-.*", take_turns: true, commit_interval: 10s`)},
		exporters: [][]string{sidecar(0, "dies-blue"), sidecar(1, "dies-green")},
		setup:     func(w *world) { colours["dies"](w, w.busy("dies", partitions), "dies-blue", "dies-green") },
		wanted:    map[string]wanted{"dies-green": pagesOnceAt(fault + 6*minute)},
		paged:     dueBy{"dies-green": fault + 7*minute, "dies-blue": never},
	}
	s.check(t)
}

// Blue has ended, and some other group seems to have the turn.
func TestNoGroupTakesATurnThatItCannotPageFor(t *testing.T) {
	const ended = 10 * minute
	for name, c := range map[string]struct {
		other        func(w *world, orders *topic)
		describeOnly bool
		dueBy        time.Duration
	}{
		"it joins, and never commits": {dueBy: ended + 7*minute, other: func(w *world, orders *topic) {
			orders.service("shop-green", w.unless(at(gone), at(frozen), ended, never))
		}},
		"it has only a copy of the offsets": {dueBy: ended + 7*minute, other: func(w *world, orders *topic) {
			end, g := int64(0), orders.groupNamed("shop-green")
			w.once(ended-w.tick, func() { end = orders.end[0] })
			w.once(ended+3*minute, func() { g.seekAll(end) })
		}},
		"it may be ephemeral, and leaves": {dueBy: ended + 9*minute, other: func(w *world, orders *topic) {
			orders.service("shop-0a1b2c3d-1111-2222-3333-444455556666", w.lives(ended-minute, ended+2*minute))
		}},
		"an ACL hides it": {dueBy: ended + 11*minute, describeOnly: true, other: func(w *world, orders *topic) {
			orders.service("shop-green", w.lives(ended, ended+3*minute))
			w.once(ended+2*minute, func() {
				w.addACL(kmsg.ACLPermissionTypeDeny, kmsg.ACLOperationAll, kmsg.ACLResourceTypeGroup, "shop-green")
			})
		}},
	} {
		s := story{
			length: c.dueBy, cluster: promptCluster, describeOnly: c.describeOnly, paged: dueBy{"shop-blue": c.dueBy, "shop-green": never},
			settings: []string{entries(`name: shop, groups: "shop-.*", take_turns: true, commit_interval: 10s`)},
			setup: func(w *world) {
				orders := w.busy("orders", partitions)
				orders.service("shop-blue", w.lives(0, ended))
				c.other(w, orders)
			},
		}
		t.Run(name, func(t *testing.T) { s.compareDecisions(t, s.run(t)) })
	}
}

// The first checkpoint of the new job creates its group, and its second one would come after the old job's page.
func TestJobsWithRareCheckpointsTakeTurns(t *testing.T) {
	t.Parallel()
	const checkpoint, switches = 20 * minute, 40 * minute
	s := story{
		length: switches + 2*checkpoint, cluster: promptCluster, paged: dueBy{},
		settings: []string{entries(`name: job, groups: "job-.*", take_turns: true, commit_interval: 20m`)},
		setup: func(w *world) {
			clicks := w.busy("clicks", 1)
			blue, green := clicks.groupNamed("job-blue"), clicks.groupNamed("job-green")
			w.each(func() {
				switch {
				case !w.every(checkpoint):
				case w.now <= switches:
					blue.read(plenty)
				default:
					green.read(plenty)
				}
			})
		},
	}
	s.compareDecisions(t, s.run(t))
}

func TestStoriesOfAStallAfterAnOldStop(t *testing.T) {
	for _, restart := range []time.Duration{never, fault - minute, fault + 3*minute} {
		s := story{
			length: fault + 15*minute, cluster: promptCluster,
			settings: []string{entries(`name: shop, groups: mailer, transactional_ids: "tx-.*", commit_interval: 10s`)},
			setup: func(w *world) {
				w.busy("input", 1).consumer("mailer", w.lives(0, 5*minute))
				w.opensAtFault("tx-0", "output", hour)
				w.replacedAt(restart)
			},
			wanted: map[string]wanted{"mailer": pagesOnceAt(11 * minute), "shop": pagesOnceAt(fault + 10*minute)},
		}
		t.Run(fmt.Sprint("the exporter is replaced at ", restart), s.check)
	}
}

func TestARelievedGroupMissesNoObjective(t *testing.T) {
	t.Parallel()
	s, spent := takingTurns(), make(map[string]objective.Account)
	s.length, s.setup = switchesBack, func(w *world) {
		for _, name := range []string{"switch", "dies"} {
			colours[name](w, w.busy(name, partitions), name+"-blue", name+"-green")
		}
		w.swept = func(p *monitor.Pipeline) {
			for _, a := range p.Last().Objectives {
				spent[a.Group] = a
			}
		}
	}
	s.run(t)
	for group, behind := range map[string]time.Duration{"switch-blue": 0, "dies-blue": 0, "dies-green": switchesBack - fault - 2*minute} {
		got := spent[group].Spent
		if (got[objective.Behind]-behind).Abs() > minute/2 || got[objective.Unknown] > minute/2 || got[objective.Met] == 0 {
			t.Errorf("%s has spent %v as met, blocked, unknown and behind; want %v behind", group, got, behind)
		}
	}
}

// opensAtFault starts a producer that commits in every tick, and then leaves a transaction open.
func (w *world) opensAtFault(id, output string, timeout time.Duration, readers ...string) {
	t, p := w.topic(output, partitions), w.initProducerFor(id, timeout)
	for _, name := range readers { // first, so that they read a transaction only after its marker
		t.service(name, at(plenty))
	}
	w.each(func() {
		if w.now < fault {
			p.transact(output)
		} else if w.now == fault {
			p.begin(output)
			p.write(output)
		}
	})
}

func TestStoriesOfDeclaredGroups(t *testing.T) {
	const crawl = 5 // of ten records per tick
	inEveryLayout(t, story{
		length: fault + 40*minute, cluster: promptCluster,
		settings: []string{"ALERTS_EPHEMERAL_GROUPS=temp.*", "GROUPS_COMMIT_INTERVALS=.*listed 4m", entries(
			`name: soon, team: red, groups: soon-reader, commit_interval: 10s, page_after: 2m`,
			`name: late, team: green, groups: late-reader, commit_interval: 10s, page_after: 25m`,
			`name: learned, team: red, groups: learned-reader, page_after: 2m`,
			`name: new, groups: new-reader`,
			`name: temp, groups: "temp-.*", commit_interval: 10s`,
			`name: listed, groups: listed`,
			`name: outranks, groups: also-listed, commit_interval: 10s`,
			`name: old, team: blue, groups: old-reader, max_lag: 2m`,
			`name: many, groups: many-reader, max_lag_offsets: 100`,
		)},
		setup: func(w *world) {
			orders := w.busy("orders", partitions)
			for _, name := range []string{"soon-reader", "late-reader", "learned-reader", "temp-reader", "temporary", "listed", "also-listed"} {
				orders.service(name, w.lives(0, fault))
			}
			// It works for too short a time to page without an entry.
			orders.service("new-reader", w.lives(3*minute, 16*minute))
			for _, name := range []string{"old-reader", "many-reader"} {
				orders.service(name, w.unless(at(plenty), at(crawl), fault, never))
			}
		},
		wanted: map[string]wanted{
			"soon-reader":       allOf(pagesOnceAt(fault+3*minute), ownedBy("soon", "red")),
			"learned-reader":    allOf(pagesOnceAt(fault+3*minute), ownedBy("learned", "red")),
			"late-reader":       allOf(pagesOnceAt(fault+26*minute), ownedBy("late", "green")),
			"new-reader":        pagesOnceAt(22 * minute),
			"temp-reader":       pagesOnceAt(fault + 6*minute),
			"listed":            pagesOnceAt(fault + 11*minute),
			"also-listed":       pagesOnceAt(fault + 6*minute),
			"old-reader":        allOf(noPage, notifiedBy("LagSeconds", fault+13*minute), ownedBy("old", "blue")),
			"many-reader":       allOf(noPage, notifiedBy("LagOffsets", fault+12*minute), ownedBy("many", "")),
			"temporary|cluster": nothing,
		},
		paged: dueBy{
			"soon-reader": fault + 4*minute, "learned-reader": fault + 4*minute, "late-reader": fault + 27*minute, "new-reader": 23 * minute,
			"temp-reader": fault + 7*minute, "listed": fault + 12*minute, "also-listed": fault + 7*minute,
		},
	})
}

func TestStoriesOfDeclaredProducers(t *testing.T) {
	inEveryLayout(t, story{
		length: fault + 40*minute, cluster: promptCluster,
		settings: []string{entries(
			`name: soon, team: red, transactional_ids: "tx-a-.*", page_after: 2m`,
			`name: late, team: green, transactional_ids: "tx-b-.*", page_after: 20m`,
			`name: long, transactional_ids: "tx-c-.*", page_after: 2m, transaction_duration: 10m`,
			`name: deadline, transactional_ids: "tx-d-.*", page_after: 1h`,
			`name: hang, transactional_ids: "tx-e-.*", page_after: 1h`,
			`name: learned, transactional_ids: "sink-.*", page_after: 4m`,
			`name: shipping, team: blue, groups: blocked`,
			`name: billing, team: payments, groups: invoicer, transactional_ids: "tx-f-.*", commit_interval: 10s`,
			`name: apart, team: red, groups: mailer, commit_interval: 10s`,
			`name: mailer-out, team: green, transactional_ids: "mailer-.*"`,
		)},
		setup: func(w *world) {
			w.opensAtFault("tx-a-0", "a", hour, "blocked")
			w.opensAtFault("tx-b-0", "b", hour)
			w.opensAtFault("tx-c-0", "c", hour)
			w.opensAtFault("tx-d-0", "d", 10*minute)
			hung := w.topic("e", partitions)
			w.once(fault, func() { hung.hang("tx-e-0") })
			w.sink("sink", 3*minute, hour, func() int { return 1 })

			input, freezes := w.busy("input", partitions), w.unless(at(plenty), at(frozen), fault, never)
			input.service("invoicer", freezes)
			w.opensAtFault("tx-f-0", "f", hour)
			input.service("mailer", freezes)
			w.opensAtFault("mailer-0", "g", hour)
		},
		wanted: map[string]wanted{
			"soon":     allOf(notifiedBy("Stalled", fault+2*minute+2*latency), ownedBy("soon", "red")),
			"blocked":  ownedBy("soon", "blue"),
			"late":     allOf(noPageBefore(fault+20*minute), notifiedBy("Stalled", fault+20*minute+2*latency), ownedBy("late", "green")),
			"long":     allOf(noPageBefore(fault+15*minute), notifiedBy("Stalled", fault+15*minute+2*latency)),
			"deadline": notifiedBy("NearTimeout", fault+10*minute),
			"hang|e":   notifiedBy("KafkaTransaction", fault+5*minute),

			// The group and the producer of billing are one incident, and those of two entries are two.
			"invoicer":   allOf(pagesOnceAt(fault+6*minute), ownedBy("billing", "payments")),
			"billing":    noPageBefore(fault + 30*minute), // its deadline still pages
			"mailer":     allOf(pagesOnceAt(fault+6*minute), ownedBy("apart", "red")),
			"mailer-out": allOf(notifiedBy("Stalled", fault+10*minute+2*latency), ownedBy("mailer-out", "green")),

			"learned|cluster": nothing,
		},
		paged: dueBy{
			"soon": fault + 3*minute, "late": fault + 21*minute, "long": fault + 16*minute, "hang": fault + 2*minute,
			"invoicer": fault + 7*minute, "mailer": fault + 7*minute, "mailer-out": fault + 11*minute,
			"deadline": fault + 7*minute, "billing": fault + 37*minute,
		},
	})
}

func noPageBefore(at time.Duration) wanted {
	return wanted{fmt.Sprintf("no page before %v", at), func(s seen) bool { return len(s.pages) == 0 || s.pages[0].at >= at }}
}

func TestPageAfterOnlyRaisesTheThresholdOfFailingProducers(t *testing.T) {
	t.Parallel()
	declared := entries(`name: soon, transactional_ids: "a-.*", page_after: 1m`, `name: late, transactional_ids: "b-.*", page_after: 12m`)
	v := verdictsOf(t, 16*minute, []string{declared}, func(w *world) {
		for _, name := range []string{"a", "b", "usual"} {
			worker{timeout: 30 * time.Second, work: takes(45 * time.Second)}.start(w, name)
		}
	})
	due := func(application string) time.Duration { return v.first["KafkaProducersNotCommitting "+application] }
	if due("usual") == 0 || due("soon") != due("usual") || (due("late")-due("usual")-7*minute).Abs() > minute {
		t.Errorf("due: %v", v.first)
	}
}

func TestPageAfterDelaysNoPageOnRetention(t *testing.T) {
	t.Parallel()
	s := story{
		length: fault + 30*minute, cluster: promptCluster,
		settings: []string{"GROUPS_COMMIT_INTERVALS=usual 10s", entries(`name: late, groups: late, commit_interval: 10s, page_after: 2h`)},
		setup: func(w *world) {
			orders := w.busy("orders", 1, "retention.ms", "1500000")
			orders.consumer("late", w.lives(0, fault))
			orders.consumer("usual", w.lives(0, fault))
		},
	}
	imminent := make(map[string]time.Duration)
	setup := s.setup
	s.setup = func(w *world) {
		setup(w)
		w.swept = func(p *monitor.Pipeline) {
			for _, a := range p.Last().Alerts.All {
				if a.Name == "KafkaGroupRetentionImminent" && a.Delay == nil && imminent[a.Group] == 0 {
					imminent[a.Group] = w.now
				}
			}
		}
	}
	s.run(t)
	if imminent["late"] == 0 || imminent["late"] != imminent["usual"] {
		t.Errorf("KafkaGroupRetentionImminent is due at %v", imminent)
	}
}

func TestStoriesOfAChangedTeam(t *testing.T) {
	entry := func(team string) string {
		return entries(`name: billing, groups: invoicer, transactional_ids: "tx-.*", commit_interval: 10s, team: ` + team)
	}
	s := story{
		length: fault + 35*minute, cluster: promptCluster, settings: []string{entry("payments")}, laterSettings: []string{entry("finance")},
		setup: func(w *world) {
			w.busy("input", partitions).service("invoicer", w.unless(at(plenty), at(gone), fault-10*minute, never))
			w.replacedAt(fault + 15*minute)
		},
		wanted: map[string]wanted{"invoicer": allOf(pagesOnceAt(fault-4*minute), ownedBy("billing", "payments"))},
	}
	s.check(t)
}
