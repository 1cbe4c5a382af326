package deploy

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/alerting"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// The chart's rule template is the output of package alerting with placeholders:
// __runbooks__, __grafana__, __cluster__, and for each number that depends on a setting
//
//	__FORMAT/SETTING/PERCENT/MIN/MAX__
//
// which stands for a percentage of the setting, clamped to a range of
// milliseconds (0 for no bound), as a "duration" or in "seconds". These are found
// by varying one threshold at a time, so the chart repeats no formula.
func TestRuleTemplate(t *testing.T) {
	base := probeRules("", probe)
	template := slices.Clone(base)
	for key := range durationsOf(&config.Alerts{}) {
		low, high, check := probeRules(key, lowProbe), probeRules(key, highProbe), probeRules(key, checkProbe)
		if len(low) != len(base) || len(high) != len(base) || len(check) != len(base) {
			t.Fatalf("%s changes the structure of the rules, which the chart cannot follow", key)
		}
		for i := range base {
			if low[i] == high[i] {
				continue
			}
			placeholder, fits := fit(key, base[i], low[i], high[i], check[i])
			if !fits || template[i] != base[i] {
				t.Fatalf("%q does not end in a clamped percentage of %s alone", strings.Join(base[i-3:i+1], ""), key)
			}
			template[i] = placeholder
		}
	}
	_, rules, _ := strings.Cut(strings.Join(template, ""), "\ngroups:")
	// This setting also adds a line, so it cannot be varied alone.
	rules = strings.Replace(rules, "tickets\n    interval: 1m", "tickets\n    interval: __duration/alerts.group_lag_for/20/5000/60000__", 1)
	rules = strings.Replace(rules, "lag\n    interval: 2m", "lag\n    interval: __duration/alerts.group_lag_for/40/10000/120000__", 1)
	golden.Check(t, filepath.Join(helm, "lso-exporter/files/rules.template.yml"), []byte("# "+generated+"\ngroups:"+rules))
}

const (
	lowProbe   = 100 * time.Millisecond
	probe      = 100 * time.Second
	checkProbe = 7 * time.Minute
	highProbe  = 1000 * time.Hour
)

// fit derives a placeholder from the values of one number at the four probes.
func fit(key, base, low, high, check string) (placeholder string, fits bool) {
	format, parse := "duration", func(text string) time.Duration {
		d, _ := model.ParseDuration(text) // an error shows as a misfit
		return time.Duration(d)
	}
	if _, err := strconv.ParseFloat(base, 64); err == nil {
		format, parse = "seconds", func(text string) time.Duration {
			d, _ := time.ParseDuration(text + "s")
			return d
		}
	}
	percent := parse(base) * 100 / probe
	bound := func(text string, at time.Duration) int64 {
		if parse(text) == at/100*percent {
			return 0
		}
		return parse(text).Milliseconds()
	}
	return fmt.Sprintf("__%s/%s/%d/%d/%d__", format, key, percent, bound(low, lowProbe), bound(high, highProbe)),
		percent > 0 && parse(check) == max(parse(low), min(checkProbe/100*percent, parse(high)))
}

var wordStart = regexp.MustCompile(`\B[A-Z]`)

// durationsOf returns the durations that change only numbers in the rules, by key.
func durationsOf(alerts *config.Alerts) map[string]*time.Duration {
	all := fieldsOf(alerts)
	maps.DeleteFunc(all, func(key string, _ *time.Duration) bool { return condition.DefaultThresholds[key] > 0 })
	return all
}

// fieldsOf returns all durations by key.
func fieldsOf(alerts *config.Alerts) map[string]*time.Duration {
	all := make(map[string]*time.Duration)
	for field, value := range reflect.ValueOf(alerts).Elem().Fields() {
		if d, ok := value.Addr().Interface().(*time.Duration); ok {
			all["alerts."+strings.ToLower(wordStart.ReplaceAllString(field.Name, "_$0"))] = d
		}
	}
	return all
}

// withPlaceholders returns settings that add no line to the rules.
func withPlaceholders() config.Alerts {
	alerts := config.Alerts{Runbooks: "__runbooks__", GrafanaURL: "__grafana__", ClusterLabel: "__cluster__", GroupLag: config.Declare(config.DefaultLagObjective())}
	for key, d := range fieldsOf(&alerts) {
		*d = cmp.Or(condition.DefaultThresholds[key], probe)
	}
	return alerts
}

var numberOrText = regexp.MustCompile(`(?:\d+(?:\.\d+)?(?:ms|[smhdwy])?)+|\D+`)

// probeRules returns the rules, split at numbers, with one threshold at value and
// all others at probe.
func probeRules(key string, value time.Duration) []string {
	alerts := withPlaceholders()
	for name, d := range durationsOf(&alerts) {
		*d = probe
		if name == key {
			*d = value
		}
	}
	return numberOrText.FindAllString(string(alerting.PrometheusRules(alerting.All("", alerts))), -1)
}

// recordOf returns the expression of a recording rule.
func recordOf(t *testing.T, alerts config.Alerts, name string) string {
	for _, g := range alerting.All("", alerts) {
		for _, r := range g.Records {
			if r.Name == name {
				return r.Expr
			}
		}
	}
	t.Fatalf("no rule records %s", name)
	return ""
}

// addedLines returns the lines that some settings add to the record of reported alerts.
func addedLines(t *testing.T, alerts config.Alerts) []string {
	const name = "lso_exporter:reported"
	added, found := strings.CutPrefix(recordOf(t, alerts, name), recordOf(t, withPlaceholders(), name)+"\n")
	if !found {
		t.Fatalf("%+v changes more than the end of %s, which the chart cannot follow", alerts, name)
	}
	return strings.Split(added, "\n")
}

// The format of files/rules.overrides.yml.
type (
	overrides struct {
		Thresholds map[string]override
		Objectives objectiveOverride
	}
	// override has the lines that remove alerts, for a raised threshold, and that add some. Their
	// placeholders are __seconds__, and __difference__ for the seconds above the default.
	override struct{ Default, Remove, Add string }
	// objectiveOverride adds two records. One has a comparison for each objective between its first and
	// last lines, with the placeholders __groups__, __offsets__, __age__ and __objective__.
	objectiveOverride struct {
		override                `yaml:",inline"`
		Backlog                 struct{ Record, Expr string }
		First, Comparison, Last string
	}
)

func TestRuleOverrides(t *testing.T) {
	// These values appear nowhere else in the rules.
	file := overridesFrom(t, 7777*time.Second, 17*time.Second)
	if other := overridesFrom(t, 8888*time.Second, 19*time.Second); !reflect.DeepEqual(file, other) {
		t.Fatalf("a setting's value has no placeholder, so the chart would ignore the setting:\n%+v\n%+v", file, other)
	}
	content, err := yaml.Marshal(file)
	if err != nil {
		t.Fatal(err)
	}
	golden.Check(t, filepath.Join(helm, "lso-exporter/files/rules.overrides.yml"), append([]byte("# "+generated+"\n"), content...))
}

// overridesFrom generates the rules with each setting above and below its default, and replaces
// those values with placeholders.
func overridesFrom(t *testing.T, raised, lowered time.Duration) overrides {
	file := overrides{Thresholds: make(map[string]override)}
	for key, standard := range condition.DefaultThresholds {
		line := func(value time.Duration) string {
			alerts := withPlaceholders()
			*fieldsOf(&alerts)[key] = value
			numbers := strings.NewReplacer(fmt.Sprint(" ", value.Seconds(), " "), " __seconds__ ", fmt.Sprint(" ", (value-standard).Seconds()), " __difference__")
			return numbers.Replace(addedLines(t, alerts)[0])
		}
		file.Thresholds[key] = override{model.Duration(standard).String(), line(raised), line(lowered)}
	}

	alerts := withPlaceholders()
	alerts.GroupLag = config.Declare(config.LagObjective{Groups: regexp.MustCompile("__groups__"), Offsets: math.MaxInt64, Age: raised})
	alerts.GroupLagFor = lowered // adds a line between the two of the objectives
	added, o := addedLines(t, alerts), &file.Objectives
	add := strings.ReplaceAll(added[2], lowered.String(), "__duration/alerts.group_lag_for/100/1000/0__")
	o.override = override{config.DefaultLagObjective().String(), added[0], add}
	o.Backlog.Record, o.Backlog.Expr = "lso_exporter:backlog", recordOf(t, alerts, "lso_exporter:backlog")+"\n"
	names := strings.NewReplacer(alerts.GroupLag.Entries()[0].String(), "__objective__", fmt.Sprint(alerts.GroupLag.Entries()[0].Offsets), "__offsets__", fmt.Sprint(raised.Seconds()), "__age__")
	compared := strings.Split(names.Replace(recordOf(t, alerts, "lso_exporter:objective")), "\n")
	o.First, o.Comparison, o.Last = compared[0]+"\n", compared[1], compared[len(compared)-1]+"\n" // the chart adds the default objective itself
	return file
}
