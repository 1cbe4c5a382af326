package alerting

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// delayed changes the rules so that each sees only the previous evaluation, as on Thanos' stateless
// ruler. They write under other names, and a last group copies those.
func delayed(f ruleFile) ruleFile {
	var names []string
	for _, g := range f.Groups {
		for i, r := range g.Rules {
			if r.Record != "" {
				names = append(names, r.Record)
				g.Rules[i].Record += ":queued"
			}
		}
	}
	slices.Sort(names)
	flush := ruleGroup{Name: "flush"}
	for _, name := range slices.Compact(names) {
		flush.Rules = append(flush.Rules, rule{Record: name, Expr: name + ":queued"})
	}
	return ruleFile{append(f.Groups, flush)}
}

// scrapes holds promtool's notation for the samples of each series, 15s apart. A series that ends
// gets no staleness marker unless its samples have one.
type scrapes map[string]string

const target = `job="lso-exporter",instance="a"`

func conditionSeries(name, labels string) string {
	return fmt.Sprintf("kafka_condition_seconds{%s,condition=%q,%s}", target, name, labels)
}

// firstMinutes evaluates rules every minute for 20 minutes, beside a healthy exporter. It returns
// the minute in which each alert on Kafka first fires.
func firstMinutes(t *testing.T, rules ruleFile, input scrapes) map[string]int {
	t.Helper()
	promtool.Require(t)
	series := maps.Clone(input)
	for _, name := range []string{"up", "lso_exporter_last_sweep_success", "lso_exporter_partitions_read"} {
		series[name+"{"+target+"}"] = "1+0x80"
	}
	series["lso_exporter_last_sweep_timestamp_seconds{"+target+"}"] = "0+15x80"
	content, err := yaml.Marshal(rules)
	if err != nil {
		t.Fatal(err)
	}
	const first = `min by(alertname) (min_over_time((ALERTS{alertname=~"Kafka.*",alertstate="firing"} * time() / 60)[21m:1m]))`
	ruler := promtool.Input{Rules: [][]byte{content}, Scrape: 15 * time.Second, Evaluation: time.Minute, Series: series}
	minutes := make(map[string]int)
	for _, sample := range ruler.Query(t, first, 20*time.Minute) {
		minutes[sample.Labels["alertname"]] = int(sample.Value)
	}
	return minutes
}

const (
	onPartition = `topic="orders",partition="0",episode="1200",application="sink",verdict="ongoing"`
	onGroup     = `group="billing",topic="orders",episode="0@1200"`
)

// incident has a stall, a blocked and a stopped group, an overdue transaction and a large backlog.
func incident(ages, backlog string) scrapes {
	const reader = target + `,group="reports",topic="orders"`
	return scrapes{
		conditionSeries("stalled", onPartition):                                             ages,
		conditionSeries("blocked", onGroup+`,verdict="ongoing"`):                            ages,
		conditionSeries("stopped", `group="audit",topic="orders",episode="0@7"`):            ages,
		conditionSeries("overdue", `topic="t",partition="0",episode="5",verdict="overdue"`): ages,
		"kafka_group_unread_offsets{" + reader + "}":                                        backlog,
	}
}

// Some hosted services write no staleness markers. Prometheus writes none for a series that ends
// while it restarts.
func TestShortConditionsAreSilentWithoutStalenessMarkers(t *testing.T) {
	short := incident("_x8 20+15x2", "_x8 200000+0x2")
	if got := firstMinutes(t, defaultRules(t), short); len(got) > 0 {
		t.Errorf("alerts fire: %v", got)
	}
	if got := firstMinutes(t, previousRules(t), short); got["KafkaGroupStopped"] == 0 {
		t.Errorf("the previous rules should page for the group: %v", got)
	}
}

func TestScrapesMissedInARestartDelayNoAlert(t *testing.T) {
	want := firstMinutes(t, defaultRules(t), incident("_x8 20+15x72", "_x8 200000+0x72"))
	got := firstMinutes(t, defaultRules(t), incident("_x8 20+15x13 _x3 275+15x55", "_x8 200000+0x13 _x3 200000+0x55"))
	if len(want) != len(incident("", "")) || !maps.Equal(got, want) {
		t.Errorf("alerts fire in the minutes %v, and without the restart in %v", got, want)
	}
}

func TestDelayedRulerKeepsTheMarginOfTheDeadlinePage(t *testing.T) {
	const page, due = "KafkaTransactionNearTimeout", 5
	input := scrapes{conditionSeries("stalled", onPartition): "_x14 90+15x18", conditionSeries("near_timeout", onPartition): "_x20 180+15x12"}
	if got := firstMinutes(t, delayed(defaultRules(t)), input); got[page] != due {
		t.Errorf("alerts fire in the minutes %v, want the page in minute %d", got, due)
	}
	if got := firstMinutes(t, delayed(previousRules(t)), input); got[page] <= due {
		t.Errorf("the previous rules should be late: %v", got)
	}
}

func TestDelayedRulerRaisesEveryAlert(t *testing.T) {
	input := incident("_x8 20+15x72", "_x8 200000+0x72")
	want := firstMinutes(t, defaultRules(t), input)
	want["KafkaGroupStopped"] += 3    // it reads a chain of three recorded series
	want["KafkaGroupLSOLagOffsets"]++ // it reads one
	if got := firstMinutes(t, delayed(defaultRules(t)), input); !maps.Equal(got, want) {
		t.Errorf("alerts fire in the minutes %v, want %v", got, want)
	}
}

func TestRulesDoNotContinueAStallInARecreatedTopic(t *testing.T) {
	input := scrapes{
		conditionSeries("stalled", onPartition+`,topic_id="old"`): "100+15x28 stale",
		conditionSeries("stalled", onPartition+`,topic_id="new"`): "_x40 100+15x40",
	}
	if got := firstMinutes(t, defaultRules(t), input)["KafkaLSOStalled"]; got != 19 {
		t.Errorf("the page fires in minute %d, want 19, when the second stall is ten minutes old", got)
	}
}

// A second exporter, such as the one before a restart, enables further records.
func TestOrdinaryTransactionsAreNotRecorded(t *testing.T) {
	promtool.Require(t)
	const ordinary = `topic="orders",application="sink",verdict="ongoing",allowance="application/sink"`
	input := promtool.Input{
		Rules: [][]byte{PrometheusRules(All("", defaults(t)))}, Scrape: time.Minute, Evaluation: time.Minute,
		Series: scrapes{
			conditionSeries("stalled", ordinary+`,partition="0"`):   "90+60x3",
			conditionSeries("blocked", ordinary+`,group="billing"`): "90+60x3",
			alive + "{" + target + "}":                              "1+0x3",
			alive + `{job="lso-exporter",instance="b"}`:             "1+0x3",
		},
	}
	if got := input.Query(t, `count by(__name__) ({__name__=~"lso_exporter:.*",topic="orders"})`, 3*time.Minute); got != nil {
		t.Errorf("recorded: %v", got)
	}
}

// queriesOf counts the queries in the annotations of each alert. Only the alerts of sidecars run
// that of the summary, which names the pod, so it does not count.
func queriesOf(t *testing.T, f ruleFile) map[string]int {
	counts := make(map[string]int)
	for _, g := range f.Groups {
		for _, r := range g.Rules {
			for name, text := range r.Annotations {
				if n := strings.Count(text, "| query"); n > 1 {
					t.Errorf("%s runs %d queries in its %s", r.Alert, n, name)
				}
				always, _, _ := strings.Cut(text, "{{if $labels.namespace}}")
				counts[r.Alert] += strings.Count(always, "| query")
			}
		}
	}
	return counts
}

// An alert needs one query to say more than its labels do.
func TestAnnotationsRunFewQueries(t *testing.T) {
	before := queriesOf(t, previousRules(t))
	for alert, n := range queriesOf(t, defaultRules(t)) {
		if n > max(1, before[alert]-1) {
			t.Errorf("%s runs %d queries, and ran %d in the previous release", alert, n, before[alert])
		}
	}
}
