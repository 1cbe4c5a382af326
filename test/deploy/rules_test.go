package deploy

import (
	"fmt"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/alerting"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
)

// The chart's rule template is the output of package alerting with placeholders:
// __runbooks__, __grafana__, __cluster__, __stale_margin__, and for each number that depends on a setting
//
//	__FORMAT/SETTING/PERCENT/MIN/MAX__
//
// which stands for a percentage of the setting, clamped to a range of
// milliseconds (0 for no bound), as a "duration" or in "seconds". These are found
// by varying one setting at a time, so the chart repeats no formula.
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
	// The margin applies only while alerts.exporter_stale is 0, which no probe is.
	rules = strings.Replace(rules, "<= 0 + 3 * ", "<= __stale_margin__ + 3 * ", 1)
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

// durationsOf returns all durations by key.
func durationsOf(alerts *config.Alerts) map[string]*time.Duration {
	all := make(map[string]*time.Duration)
	for field, value := range reflect.ValueOf(alerts).Elem().Fields() {
		if d, ok := value.Addr().Interface().(*time.Duration); ok {
			all["alerts."+strings.ToLower(wordStart.ReplaceAllString(field.Name, "_$0"))] = d
		}
	}
	return all
}

var numberOrText = regexp.MustCompile(`(?:\d+(?:\.\d+)?(?:ms|[smhdwy])?)+|\D+`)

// probeRules returns the rules, split at numbers, with one duration at value and
// all others at probe.
func probeRules(key string, value time.Duration) []string {
	alerts := config.Alerts{Runbooks: "__runbooks__", GrafanaURL: "__grafana__", ClusterLabel: "__cluster__"}
	for name, d := range durationsOf(&alerts) {
		*d = probe
		if name == key {
			*d = value
		}
	}
	return numberOrText.FindAllString(string(alerting.PrometheusRules(alerting.All("", alerts))), -1)
}
