package alerting

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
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

// kindsOf returns the kinds that have a setting, and a pattern for the names of their alerts.
func kindsOf(setting string) (first *condition.Kind, alerts string) {
	kinds := slices.DeleteFunc(condition.Kinds(), func(k *condition.Kind) bool { return k.Setting != setting })
	var names []string
	for _, k := range kinds {
		if !slices.Contains(names, k.Alert) {
			names = append(names, k.Alert)
		}
	}
	return kinds[0], strings.Join(names, "|")
}

// raised delays the alerts of a setting. A threshold that cadence extends is an age. Any other counts
// from when the exporter's default would have ended.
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
	return s.expand(fmt.Sprintf(`or kafka_alert_seconds{alertname=~%q,configured=""} and on($cluster,id) lso_exporter:overdue{} >= %s # %s`,
		alerts, seconds(threshold-condition.DefaultThresholds[setting]), setting))
}

// withID adds the label id to series that have the labels of an alert on a topic. Exporters give the
// alert the same id.
func withID(query string) string {
	return `label_join(` + query + `, "id", "/", "alertname", "group", "topic", "partition", "broker", "objective")`
}

// rulesCanRaise reports whether an override can raise a kind's alert without a text from an exporter.
func rulesCanRaise(k *condition.Kind) bool { return k.Relaxed && k.Setting != "" || isLag(k) }

func isLag(k *condition.Kind) bool { return k == condition.LagOffsets || k == condition.LagSeconds }

// The recorded series of lag objectives.
const (
	backlog   = "lso_exporter:backlog"
	objective = "lso_exporter:objective"
)

func (s scope) hasOwnObjectives() bool { return len(s.GroupLag) != 1 || s.GroupLag[0].Absolute() }

// objectives returns the objectives as configured.
func (s scope) objectives() string {
	var all []string
	for _, o := range s.GroupLag {
		all = append(all, o.String())
	}
	return strings.Join(all, ", ")
}

func (s scope) notOfDefaultObjective() string {
	return s.expand(fmt.Sprintf(`unless (kafka_alert_seconds{objective=%[1]q} and on($cluster,group,topic) lso_exporter:objective{objective!=%[1]q}) # alerts.group_lag`,
		config.DefaultLagObjective().String()))
}

// overObjective selects the groups that have exceeded their objective for long enough. It leaves those
// to an exporter that has the same objective.
func (s scope) overObjective() string {
	window := duration(max(s.GroupLagFor, time.Second))
	over := fmt.Sprintf(`lso_exporter:objective{} == 1 and lso_exporter:objective{} offset %[1]s unless min_over_time(lso_exporter:objective{}[%[1]s]) == 0`, window)
	return s.expand(`or ` + withID(over) + ` unless on($cluster,id) kafka_alert_seconds{} unless on($cluster,group) kafka_group_dormant{} # alerts.group_lag`)
}

// objectiveRecords compare each group's backlog with the first objective that matches it.
func (s scope) objectiveRecords() []Record {
	if !s.hasOwnObjectives() {
		return nil
	}
	var lines string
	for _, o := range s.GroupLag {
		lines += s.compare(o) + " or on(" + s.by("group, topic") + ")\n"
	}
	return []Record{s.record("backlog"), {
		Name: objective,
		Expr: comment("Whether each backlog exceeds the first objective that matches its group.", lines+"0 * "+s.series(backlog)),
	}}
}

// compare returns 1 for each backlog that exceeds an objective, and 0 for the others that it matches.
// Exporters have the default objective themselves, and know the cadence that extends it.
func (s scope) compare(o config.LagObjective) string {
	offsets, age := "+Inf", "+Inf"
	if o.Offsets > 0 && o.Absolute() {
		offsets = strconv.FormatInt(o.Offsets, 10)
	}
	if o.Age > 0 && o.Absolute() {
		age = seconds(o.Age)
	}
	of := func(k *condition.Kind) string {
		return s.series(backlog, "alertname="+quote(k.Alert), "group=~"+quote(o.Pattern()))
	}
	return fmt.Sprintf(`label_replace(%s > bool %s or %s > bool %s, "objective", %s, "", "")`,
		of(condition.LagOffsets), offsets, of(condition.LagSeconds), age, quote(strings.ReplaceAll(o.String(), "$", "$$")))
}
