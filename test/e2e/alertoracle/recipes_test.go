package alertoracle

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// recipes returns the guides from whose text these stories take their configuration.
func recipes(t *testing.T) string {
	t.Helper()
	var guides strings.Builder
	for _, name := range []string{"alerting.md", "tuning.md", "planned-work.md", "queries.md", "../sidecars/alerts.md"} {
		page, err := os.ReadFile("../../../docs/guides/" + name)
		must(t, err)
		guides.Write(page)
	}
	return guides.String()
}

// recipe returns the code block under a heading that begins with a text.
func recipe(t *testing.T, heading, start string) string {
	t.Helper()
	_, section, _ := strings.Cut(recipes(t), "## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n##")
	for _, indent := range []string{"", "   "} { // a block in a numbered list is indented
		if _, block, found := strings.Cut(strings.ReplaceAll(section, "\n"+indent, "\n"), "\n```"+start); found {
			block, _, _ = strings.Cut(block, "```")
			return block
		}
	}
	t.Fatalf("%q has no block that begins with %q", heading, start)
	return ""
}

// recipeSettings returns the exporter's configuration under a heading, for story.settings.
func recipeSettings(t *testing.T, heading string, further ...string) []string {
	file := filepath.Join(t.TempDir(), "lso-exporter.yml")
	must(t, os.WriteFile(file, []byte(recipe(t, heading, "yaml\n# lso-exporter.yml\n")), 0o600))
	return append(further, "CONFIG_FILE="+file)
}

// pageOf wants the first page to have an alert, and to come by a time.
func pageOf(name string, by time.Duration) wanted {
	return wanted{fmt.Sprintf("a first page with %s by %v", name, by), func(s seen) bool {
		named := func(a *alert) bool { return a.labels["alertname"] == name }
		return len(s.pages) > 0 && s.pages[0].at <= by && slices.ContainsFunc(s.pages[0].alerts, named)
	}}
}

// timesOutBesideItsGroup starts an application whose group stops at a time. From a later time, all its
// transactions time out.
func (t *topic) timesOutBesideItsGroup(name string, stops, timesOut time.Duration) {
	const timeout = minute
	t.consumer(name, t.unless(at(plenty), at(frozen), stops, never))
	output := t.world.topic(name+"-out", partitions)
	t.each(func() {
		if t.now >= timesOut && (t.now-timesOut)%(timeout+cleanup) == 0 {
			p := t.initProducerFor(name+"-0", timeout)
			p.begin(output.name)
			p.write(output.name)
		}
	})
}

func TestRecipeOnlyStuckTransactions(t *testing.T) {
	const heading, stalled, massStop = "Page only for stuck transactions", "KafkaLSOStalled", 10
	// The declaration and the objective would make each stop alert as soon as possible.
	settings := recipeSettings(t, heading, slices.Concat(declaresAll, []string{"ALERTS_GROUP_LAG=.* 10 1m"})...)
	stallPages := allOf(pageOf(stalled, failsAt+13*minute), pages(1, 1))
	together := map[string]wanted{"plain-.*|cluster": nothing}
	for i := range massStop {
		together[fmt.Sprintf("app-%c", 'a'+i)] = stallPages
	}
	for _, s := range []*story{{
		name: "single failures", length: failsAt + 22*minute, scrape: minute, settings: settings,
		setup: func(w *world) {
			orders := w.busy("orders", 1)
			orders.exactlyOnce("billing", hour, failsAt)
			orders.timesOutBesideItsGroup("pricing", failsAt, failsAt+5*minute)
			orders.consumer("dead", w.lives(0, failsAt))
			orders.consumer("frozen", w.unless(at(plenty), at(frozen), failsAt, never))
			w.retained("clicks", 12*minute).consumer("losing", w.lives(0, failsAt))
		},
		wanted: map[string]wanted{
			"billing": stallPages, "pricing": pageOf("KafkaProducersNotCommitting", failsAt+15*minute), "dead|frozen|losing|cluster": nothing,
		},
	}, {
		name: "ten applications and ten consumers stop together", length: failsAt + 15*minute, scrape: minute, settings: settings,
		setup: func(w *world) {
			orders := w.busy("orders", 1)
			for i := range massStop {
				orders.exactlyOnce(fmt.Sprintf("app-%c", 'a'+i), hour, failsAt)
				orders.consumer(fmt.Sprintf("plain-%c", 'a'+i), w.lives(0, failsAt))
			}
		},
		wanted: together,
	}, {
		name: "sidecars that are replaced", length: failsAt + 18*minute, scrape: minute, settings: settings,
		exporters: [][]string{
			{"SCOPE_KIND=auto", "GROUPS_INCLUDE=billing", "TOPICS_INCLUDE=orders|billing-out"}, {"SCOPE_KIND=auto", "GROUPS_INCLUDE=frozen"},
		},
		setup: func(w *world) {
			orders := w.busy("orders", 1)
			orders.exactlyOnce("billing", hour, failsAt)
			orders.consumer("frozen", w.unless(at(plenty), at(frozen), failsAt, never))
			w.replacedAt(failsAt + 3*minute)
		},
		wanted: map[string]wanted{"billing": stallPages, "frozen|cluster": nothing},
	}} {
		t.Run(s.name, s.check)
	}
}

// The exporter has seen the group work, so its stop would be an alert.
func TestAReportNamesAnAlertThatIsTurnedOff(t *testing.T) {
	t.Parallel()
	var report diagnose.Report
	s := &story{length: failsAt + 7*minute, settings: recipeSettings(t, "Page only for stuck transactions"), setup: func(w *world) {
		w.busy("orders", 1).consumer("billing", w.unless(at(plenty), at(frozen), failsAt, never))
		w.swept = func(p *monitor.Pipeline) {
			var reports reporter
			reports.follow(p)
			report = *reports.watch.ReportOn(diagnose.Selection{Groups: []string{"billing"}})
		}
	}}
	if due := s.run(t); len(due) > 0 {
		t.Errorf("due: %v", due)
	}
	turnedOff := func(a diagnose.Alert) bool {
		return a.Name == "KafkaGroupStopped" && a.When() == "turned off" && !a.MayBeFiring
	}
	if report.Status != diagnose.HeldBack || !slices.ContainsFunc(report.Alerts, turnedOff) {
		t.Errorf("the report is %s, with the alerts %+v", report.Status, report.Alerts)
	}
}

// This is why the recipe needs a setting. The only page lacks the label by which a route could keep it.
func TestAGroupsPageCanStandForItsProducerWithoutNamingIt(t *testing.T) {
	s := &story{
		length: failsAt + 22*minute, scrape: minute, settings: declaresAll,
		setup: func(w *world) { w.busy("orders", 1).timesOutBesideItsGroup("pricing", failsAt, failsAt+5*minute) },
		wanted: map[string]wanted{"pricing": {"only a page without an application", func(s seen) bool {
			return len(s.pages) == 1 && s.pages[0].alerts[0].labels["application"] == ""
		}}},
	}
	s.check(t)
}

// holdsFor starts a producer of short transactions. The one that begins at failsAt lasts for a time.
func (w *world) holdsFor(topic, application string, lasts time.Duration) {
	w.topic(topic, partitions)
	p := w.initProducerFor(application+"-0", hour)
	w.each(func() {
		switch {
		case w.now == failsAt:
			p.begin(topic)
			p.write(topic)
		case w.now == failsAt+lasts:
			p.end(true)
		case !p.inTransaction():
			p.transact(topic)
		}
	})
}

func TestRecipeAShorterLimitForOneTopic(t *testing.T) {
	const by = failsAt + 2*minute + 150*time.Second
	rules := recipe(t, "A shorter limit for one topic", "yaml\n# payments.rules.yml\n")
	pagesEarly := allOf(pageOf("KafkaLSOStalledOnPayments", by), onePage(failsAt+2*minute, by))
	for name, c := range map[string]struct {
		exporter string
		lasts    time.Duration
		want     wanted
	}{
		"five minutes":               {"GRANULARITY=partition", 5 * minute, pagesEarly},
		"five minutes, compact":      {"GRANULARITY=compact", 5 * minute, pagesEarly},
		"five minutes, in a sidecar": {"GRANULARITY=compact SCOPE_KIND=auto TOPICS_INCLUDE=payments|orders", 5 * minute, pagesEarly},
		"100 seconds":                {"GRANULARITY=partition", 100 * time.Second, nothing},
	} {
		s := &story{
			length: failsAt + 7*minute, ownRules: rules, settings: strings.Fields(c.exporter),
			setup: func(w *world) {
				w.holdsFor("payments", "checkout", c.lasts)
				w.holdsFor("orders", "shop", 5*minute)
			},
			wanted: map[string]wanted{"payments": c.want, "checkout|shop|orders": nothing},
		}
		t.Run(name, s.check)
	}
}

// From podsFail, slow and slow-job fall behind in both pods. Each pod has one partition of slow, and both
// watch all partitions of slow-job.
func TestRecipeAnObjectiveForTheSumOfAllPods(t *testing.T) {
	const sum = "KafkaGroupLSOLagOfSidecars"
	rules := recipe(t, "An objective for the sum of all pods", "yaml\n# sum.rules.yml\n")
	rules = strings.NewReplacer(`="billing"`, `=~"healthy|slow.*"`, "> 1000", "> 400").Replace(rules)
	const exceeds = podsFail + 4*minute
	inTime := allOf(firesBetween(sum, exceeds+4*minute, exceeds+6*minute), notifiedBy(sum, exceeds+7*minute))
	(&story{
		length: exceeds + 8*minute, scrape: minute, ownRules: rules, exporters: sidecarsOfPods, setup: incidentsInPods, sameWith: []string{compact},
		wanted: map[string]wanted{"healthy": nothing, "slow": inTime, "slow-job": inTime},
	}).check(t)
}

func TestRecipeBlueAndGreen(t *testing.T) {
	const (
		stopped = "billing(-blue|-green)?"
		toGreen = 10 * minute
		toBlue  = 30 * minute
		dies    = 42 * minute
	)
	// Each switch leaves three minutes without a consumer. Blue then needs about ten for its backlog.
	takeTurns := func(w *world, orders *topic, blueEnds time.Duration) {
		orders.consumer("billing-blue", w.unless(w.lives(0, toGreen), at(30), toBlue+3*minute, blueEnds))
		orders.consumer("billing-green", w.lives(toGreen+3*minute, toBlue))
	}
	for _, s := range []*story{{
		name: "two switches", length: toBlue + 20*minute,
		setup: func(w *world) {
			takeTurns(w, w.busy("orders", 1), never)
			w.replacedAt(toGreen + 10*minute)
		},
		paged: dueBy{}, wanted: map[string]wanted{stopped: noPage},
	}, {
		name: "a group is idle for longer than the retention, and is deleted", length: toBlue + 12*minute,
		setup: func(w *world) {
			orders := w.retained("orders", 12*minute)
			blue := orders.consumer("billing-blue", w.unless(w.lives(0, toGreen), at(plenty), toBlue+2*minute, never))
			green := orders.consumer("billing-green", w.lives(toGreen, toBlue))
			w.once(toGreen+2*minute, blue.delete)
			w.once(toBlue+minute, func() { blue.seekAll(green.at[0]) })
		},
		paged: dueBy{}, wanted: map[string]wanted{stopped: noPage},
	}, {
		name: "the topic goes quiet after markers that the exporter may not read", length: toBlue,
		setup: func(w *world) {
			w.describeOnly()
			takeTurns(w, w.transactional("orders", w.only(minute, toGreen+4*minute)), never)
			w.replacedAt(toGreen + 10*minute)
		},
		paged: dueBy{}, wanted: map[string]wanted{stopped: nothing},
	}, {
		name: "the live group dies, and the exporter is replaced during its page", length: dies + 24*minute,
		setup: func(w *world) {
			takeTurns(w, w.busy("orders", 1), dies)
			w.replacedAt(dies + 12*minute)
		},
		paged: dueBy{"billing-blue": dies + 7*minute}, wanted: map[string]wanted{stopped: onePage(dies+5*minute, dies+9*minute)},
	}, {
		name: "the new group never starts", length: failsAt + 10*minute,
		setup: func(w *world) { w.busy("orders", 1).consumer("billing-blue", w.lives(0, failsAt)) },
		paged: dueBy{"billing-blue": failsAt + 7*minute}, wanted: map[string]wanted{stopped: pageOf("KafkaGroupStopped", failsAt+9*minute)},
	}} {
		s.scrape, s.settings = minute, recipeSettings(t, "Blue and green groups")
		t.Run(s.name, s.check)
	}
}

// The groups stop on Friday at 18:00. On Monday at 06:00, only billing-starts returns.
func TestRecipeWeekend(t *testing.T) {
	const (
		stopped = "KafkaGroupStopped"
		friday  = hour
		monday  = friday + 60*hour
		unmuted = monday + hour // the stories have no mute intervals
		step    = 4 * minute    // rare sweeps keep the story cheap
		slack   = 4 * step
	)
	pagesOnFriday := pageOf(stopped, friday+6*minute+slack)
	file := filepath.Join(t.TempDir(), "lso-exporter.yml")
	forBoth := strings.Replace(recipe(t, "Consumers that stop every weekend", "yaml\n# lso-exporter.yml\n"), "groups: billing", "groups: billing-.*", 1)
	must(t, os.WriteFile(file, []byte(forBoth), 0o600))
	s := &story{
		length: monday + 2*hour, scrape: step, settings: []string{"CONFIG_FILE=" + file, "SWEEP_INTERVAL=" + step.String()},
		setup: func(w *world) {
			orders := w.busy("orders", 1)
			orders.groupNamed("billing-starts").serves(plenty, w.except(friday, monday))
			orders.groupNamed("billing-fails").serves(plenty, w.except(friday, never))
			orders.groupNamed("undeclared").serves(plenty, w.except(friday, never))
			w.replacedAt(friday + 40*hour) // on Sunday
		},
		wanted: map[string]wanted{
			"billing-starts": quietFrom(unmuted),
			"billing-fails":  allOf(pagesOnFriday, firesFrom(stopped, unmuted)),
			"undeclared":     allOf(pagesOnFriday, quietFrom(friday+25*hour)),
		},
	}
	s.check(t)
}

// minutesInRecipes returns the number of minutes that a pattern finds in the recipes.
func minutesInRecipes(t *testing.T, pattern string) time.Duration {
	t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(recipes(t))
	if found == nil {
		t.Fatalf("no recipe says %q", pattern)
	}
	minutes, err := strconv.Atoi(found[1])
	must(t, err)
	return time.Duration(minutes) * minute
}

// The page must be over when the silence ends. It outlasts the stop, so the silence must too.
func TestRecipeMaintenance(t *testing.T) {
	kept := minutesInRecipes(t, `Keep the silence until (\d+) minutes after the group commits again`)
	work := minutesInRecipes(t, `This silence is for (\d+) minutes of work`)
	if silence := minutesInRecipes(t, `--duration=(\d+)m --comment=maintenance`); silence != work+kept {
		t.Errorf("the command silences for %v, want %v", silence, work+kept)
	}
	back := fault + work
	within := wanted{"a page that outlasts the stop, but not the silence", func(s seen) bool {
		return slices.ContainsFunc(s.alerts, func(a *alert) bool { return a.labels["alertname"] == "KafkaGroupStopped" && a.firesAt(back+4*minute) }) &&
			quietFrom(back+kept).holds(s)
	}}
	for name, replaced := range map[string]time.Duration{"one exporter": never, "the exporter is replaced too": back} {
		s := &story{
			length: back + aftermath, scrape: minute,
			setup: func(w *world) {
				orders := w.busy("orders", 2)
				orders.groupNamed("billing").serves(plenty, w.except(fault, back))
				orders.groupNamed("catches-up-slowly").serves(20, w.except(fault, back))
				w.replacedAt(replaced)
			},
			wanted: map[string]wanted{"billing": within, "catches-up-slowly": within},
		}
		t.Run(name, s.check)
	}
}
