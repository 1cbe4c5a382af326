package alerting

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// The recorded series of lag objectives.
const (
	backlog   = "lso_exporter:backlog"
	objective = "lso_exporter:objective"
)

// hasOwnObjectives reports whether the rules must compare backlogs themselves.
func (s scope) hasOwnObjectives() bool {
	entries := s.GroupLag.Entries()
	return !s.OnlyTransactions && (len(entries) != 1 || entries[0].Absolute())
}

// objectives returns the objectives in effect.
func (s scope) objectives() string {
	var all []string
	for _, o := range s.LagObjectives() {
		all = append(all, o.String())
	}
	return strings.Join(all, ", ")
}

// notOfDefaultObjective removes an exporter's alert on the default objective, if the rules give the
// group another objective.
func (s scope) notOfDefaultObjective() string {
	return s.expand(fmt.Sprintf(`unless (kafka_alert_seconds{objective=%[1]q} and on($cluster,group,topic) lso_exporter:objective{objective!=%[1]q}) # alerts.group_lag`,
		config.DefaultLagObjective().String()))
}

// overObjective selects the groups that have exceeded their objective for long enough. An exporter
// that has the same objective decides the alert itself. Its report counts for five more minutes, because
// the record of the objective is evaluated less often, and would raise an alert that has just ended.
func (s scope) overObjective() string {
	window := duration(max(s.GroupLagFor, time.Second))
	over := fmt.Sprintf(`lso_exporter:objective{} == 1 and lso_exporter:objective{} offset %[1]s unless min_over_time(lso_exporter:objective{}[%[1]s]) == 0`, window)
	return s.expand(`or ` + withID(over) + ` unless on($cluster,id) last_over_time(kafka_alert_seconds{objective!=""}[5m]) unless on($cluster,group) kafka_group_dormant{} # alerts.group_lag`)
}

// objectiveRecords compare each group's backlog with the first objective that matches it.
func (s scope) objectiveRecords() []Record {
	if !s.hasOwnObjectives() {
		return nil
	}
	var lines string
	for _, o := range s.LagObjectives() {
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
