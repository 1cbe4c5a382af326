// Package alerting writes the alerts as Prometheus rules.
//
// The exporter decides and writes every alert on Kafka, in package judge/alert. The rules
// forward those alerts, and add only what one exporter cannot know:
//
//   - What its predecessors learned, and since when they saw a problem.
//   - Which exporter's report to use, so that two exporters raise one alert.
//   - Whether the absence of a report means that the problem has ended.
//   - That a page on undelivered records has ended although nobody saw them delivered.
//   - That many groups have stopped together.
//   - Whether the exporters themselves work.
//
// [All] lists the rules. The rule files ([PrometheusRules], [PrometheusRule]) and the reference table
// ([Reference]) are generated from that list.
//
// An alert's labels do not change while it fires. Only the annotations on a Kafka fault run a query.
// No rule looks back more than a day. Every match names its labels, so the rules work on rulers that add labels or lack
// staleness markers.
package alerting

import (
	"time"
)

// Severity is the label by which alerts are routed.
type Severity string

const (
	// Critical means that records are unreadable or lost, or that monitoring is down. It
	// needs attention now.
	Critical Severity = "critical"
	// Warning needs attention within a day.
	Warning Severity = "warning"
)

// Alert is one alerting rule.
type Alert struct {
	// Name is the alert's name; two alerts with one name differ in Labels.
	Name     string
	Severity Severity
	// Subject names the labels that identify the alert's series.
	Subject []string
	// Routing names further labels of the series. They may be absent.
	Routing []string
	// Labels are additional static labels. An empty value removes that label from the alert.
	Labels map[string]string

	// Expr is the PromQL condition. It returns one series per affected subject.
	Expr string
	// Records are the recording rules that must be evaluated before Expr, in order.
	Records []Record
	// For and KeepFiring are the rule's for and keep_firing_for. 0 omits them.
	For, KeepFiring time.Duration

	// Summary, Description and NextStep are annotations, as Prometheus templates.
	// NextStep is the operator's first action.
	Summary, Description, NextStep string
	// Extra holds further annotation templates by name.
	Extra map[string]string
	// Runbook is the page in docs/runbooks, without ".md". RunbookURL is its link.
	Runbook, RunbookURL string
	// DashboardURL is the template of the link to its dashboard, or empty.
	DashboardURL string

	// Meaning describes the alert in one sentence, for the reference.
	Meaning string
	// Thresholds are the settings that decide when it fires, for the reference. Exporters apply those on Kafka.
	Thresholds []Threshold

	// follows names the page whose last report supplies this alert's text. It is empty for most alerts.
	follows string
}

// Record is a recording rule.
type Record struct {
	Name, Expr string
	Labels     map[string]string
}

// Threshold is a setting on which a condition depends.
type Threshold struct {
	// Setting is the configuration key, and Value its value.
	Setting, Value string
}

// Group is a rule group.
type Group struct {
	// Name is unique within a rule file.
	Name string
	// Title is the heading in the reference.
	Title string
	// Comment tells the owner of a shared Prometheus what the group reads, what it records, and why.
	Comment string
	// Interval is the evaluation interval. 0 omits it.
	Interval time.Duration
	Alerts   []Alert
	// Records are evaluated before the alerts. Other groups may use them too.
	Records []Record
}
