package alerting

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// One rule file often serves the sidecars of many teams, which have default settings. A threshold or
// objective that only the rules know therefore adds a line to the record of reported alerts. With
// default settings, this file adds nothing.

// overrides returns those lines. The lines that remove alerts come first, so that they do not apply
// to the added alerts.
func (s scope) overrides() string {
	var remove, add []string
	thresholds := s.Thresholds()
	for _, setting := range slices.Sorted(maps.Keys(thresholds)) {
		switch threshold := thresholds[setting]; {
		case threshold > condition.DefaultThresholds[setting]:
			remove = append(remove, s.raised(setting, threshold))
		case threshold < condition.DefaultThresholds[setting]:
			add = append(add, s.lowered(setting, threshold))
		}
	}
	if s.hasOwnObjectives() {
		remove = append(remove, s.notOfDefaultObjective())
		add = append(add, s.overObjective())
	}
	var lines string
	for _, line := range slices.Concat(remove, add) {
		lines += "\n" + line
	}
	return lines
}

// kindsOf returns the first kind that has a setting, and a pattern for the alerts of all such kinds.
func kindsOf(setting string) (first *condition.Kind, alerts string) {
	kinds := slices.DeleteFunc(condition.Kinds(), func(k *condition.Kind) bool { return k.Setting != setting })
	var names []string
	for _, k := range kinds {
		names = slicesx.AppendNew(names, k.Alert)
	}
	return kinds[0], strings.Join(names, "|")
}

// raised delays the alerts of a setting. A threshold that cadence extends is an age. Any other
// threshold counts from the end of the exporter's default. An alert that already fires continues.
func (s scope) raised(setting string, threshold time.Duration) string {
	k, alerts := kindsOf(setting)
	if k.Relaxed {
		return s.expand(fmt.Sprintf(`unless (kafka_alert_seconds{alertname=~%q} < %s unless on($cluster,id) lso_exporter:firing{}) # %s`, alerts, seconds(threshold), setting))
	}
	return s.expand(fmt.Sprintf(`unless (kafka_alert_seconds{alertname=~%q,configured=""} unless on($cluster,id) (lso_exporter:overdue{} >= %s or lso_exporter:firing{})) # %s`,
		alerts, seconds(threshold-condition.DefaultThresholds[setting]), setting))
}

// lowered raises the alerts of a setting sooner. An exporter has no alert for a transaction that it
// finds ordinary, but it has the condition.
func (s scope) lowered(setting string, threshold time.Duration) string {
	k, alerts := kindsOf(setting)
	if k.Relaxed {
		ordinary := withID(fmt.Sprintf(`label_replace(kafka_condition_seconds{condition=%q}, "alertname", %q, "", "")`, k.Name, k.Alert))
		return s.expand(fmt.Sprintf(`or (kafka_alert_seconds{alertname=%q} or on($cluster,id) %s) > %s # %s`, k.Alert, ordinary, seconds(threshold), setting))
	}
	line := fmt.Sprintf(`or kafka_alert_seconds{alertname=~%q,configured=""} and on($cluster,id) lso_exporter:overdue{} >= %s`,
		alerts, seconds(threshold-condition.DefaultThresholds[setting]))
	if setting == condition.Lost.Setting {
		line += " $unless_cleared"
	}
	return s.expand(line + " # " + setting)
}

// withID adds the label id to series that have the labels of an alert on a topic. Exporters give the
// alert the same id.
func withID(query string) string {
	return `label_join(` + query + `, "id", "/", "alertname", "group", "topic", "partition", "broker", "objective")`
}

// rulesCanRaise reports whether an override can raise a kind's alert without a text from an exporter.
func rulesCanRaise(k *condition.Kind) bool { return (k.Relaxed && k.Setting != "") || isLag(k) }

func isLag(k *condition.Kind) bool { return k == condition.LagOffsets || k == condition.LagSeconds }
