package alerting

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// delayed changes the rules so that each sees only the previous evaluation, as on vmalert. They write
// under other names, and a last group copies those.
func delayed(f ruleFile) ruleFile {
	flush := ruleGroup{Name: "flush"}
	for _, g := range f.Groups {
		for i, r := range g.Rules {
			if r.Record != "" {
				g.Rules[i].Record += ":queued"
				flush.Rules = append(flush.Rules, rule{Record: r.Record, Expr: r.Record + ":queued"})
			}
		}
	}
	return ruleFile{append(f.Groups, flush)}
}

// firstMinutes evaluates rules every minute for 20 minutes. It returns the minute in which each alert
// on Kafka first fires. Without markers, a series that ends stays visible for five minutes.
func firstMinutes(t *testing.T, rules ruleFile, markers bool, reports ...report) map[string]int {
	t.Helper()
	promtool.Require(t)
	content, err := yaml.Marshal(rules)
	if err != nil {
		t.Fatal(err)
	}
	ruler := (&story{minutes: 20, exporters: []*exporter{watched(having(reports...))}}).input(t, content)
	for series, samples := range ruler.Series {
		if !markers {
			ruler.Series[series] = strings.ReplaceAll(samples, "stale", "_")
		}
	}
	const first = `min by(alertname) (min_over_time((ALERTS{alertname=~"Kafka.*",alertstate="firing"} * time() / 60)[21m:1m]))`
	minutes := make(map[string]int)
	for _, sample := range ruler.Query(t, first, 20*time.Minute) {
		minutes[sample.Labels["alertname"]] = int(sample.Value)
	}
	return minutes
}

// Some hosted services write no staleness markers. Prometheus writes none for a series that ends
// while it restarts.
func TestWithoutStalenessMarkers(t *testing.T) {
	if got := firstMinutes(t, defaultRules(t), false, stall(2, 11), stop(2, 6)); len(got) > 0 {
		t.Errorf("problems that end in time fire: %v", got)
	}
	ticking := stall(2, forever).with(func(r *report) { r.ticking = true })
	if got, want := firstMinutes(t, defaultRules(t), false, ticking), map[string]int{"KafkaLSOStalled": 12}; !maps.Equal(got, want) {
		t.Errorf("with a changing text, alerts fire in the minutes %v, want %v", got, want)
	}
}

func TestDelayedRulerNeedsTwoMoreEvaluations(t *testing.T) {
	reports := []report{hang(2, forever), stop(2, forever)}
	want := firstMinutes(t, defaultRules(t), true, reports...)
	for name := range want {
		want[name] += 2
	}
	if got := firstMinutes(t, delayed(defaultRules(t)), true, reports...); len(want) != len(reports) || !maps.Equal(got, want) {
		t.Errorf("alerts fire in the minutes %v, want %v", got, want)
	}
}

// The rules stay small enough to review, and every ruler accepts them.
func TestRulesOnlyForward(t *testing.T) {
	for _, g := range All("", defaults(t)) {
		records := slices.Clone(g.Records)
		for _, a := range g.Alerts {
			records = append(records, a.Records...)
			if lines := strings.Count(a.Expr, "\n") + 1; strings.HasPrefix(a.Name, "Kafka") && lines > 9 {
				t.Errorf("%s has %d lines", a.Name, lines)
			}
			for name, text := range a.Annotations() {
				if onePerCluster := len(a.Subject) == 1; strings.Contains(text, "| query") && !onePerCluster {
					t.Errorf("%s runs a query in its %s", a.Name, name)
				}
			}
		}
		if n := len(records) + len(g.Alerts); n > 20 {
			t.Errorf("%s has %d rules, more than Mimir accepts", g.Name, n)
		}
		for _, r := range records {
			if !strings.HasPrefix(r.Expr, "# ") {
				t.Errorf("%s has no comment", r.Name)
			}
		}
	}
}

// The owner of a shared Prometheus reviews the file without the manual.
func TestEveryGroupExplainsItself(t *testing.T) {
	groups := All("", defaults(t))
	explained := regexp.MustCompile(`# Reads: (.+\n +# )+Records: (.+\n +# )+Why: (.+\n +# )*.+\n +- name: `)
	for _, file := range [][]byte{PrometheusRules(groups), PrometheusRule(groups, "alerts", "", nil)} {
		if got := len(explained.FindAll(file, -1)); got != len(groups) {
			t.Errorf("%d of %d groups have a comment", got, len(groups))
		}
	}
}

// The Prometheus Operator keeps a day of samples by default, and Google's service rejects a pattern
// for the metric's name.
func TestRulesNeedADayOfSamplesAndNamedMetrics(t *testing.T) {
	rules := string(PrometheusRules(All("", ofOneCluster.config(t).Alerts)))
	for _, found := range lookBack.FindAllStringSubmatch(rules, -1) {
		if d, err := model.ParseDuration(found[1]); err != nil || time.Duration(d) > remembered {
			t.Errorf("a rule looks back %s: %v", found[1], err)
		}
	}
	if strings.Contains(rules, "__name__") {
		t.Error("a rule selects by __name__")
	}
}

var lookBack = regexp.MustCompile(`(?:\[|offset )(\d\w*)`)
