// Package alerting writes the alerts as Prometheus rules.
//
// Package internal/judge/condition decides what is wrong, and declares the alerts about Kafka. A
// rule only compares a condition's age with a threshold and removes duplicates. The alerts
// about the exporter itself are declared here. [All] lists them all. The rule files
// ([PrometheusRules], [PrometheusRule]) and the reference table ([Reference]) are generated
// from that list.
//
// The rules guarantee:
//
//   - A missed sweep or scrape neither resets a pending alert nor resolves a firing one.
//   - An exporter restart neither causes nor resolves an alert, because the rules look
//     back at what its predecessor exported.
//   - Series from an exporter with stale data raise no alert.
//   - Two exporters of one cluster raise one alert.
//   - An alert's labels do not change while it fires. Values that can are annotations.
//   - Nothing resolves while no exporter reads the cluster, or while the last one that
//     reported it is blind.
//   - Every match names its labels, so they work on rulers that add labels or lack staleness
//     markers. ALERTS and a rule's own output only continue what has begun.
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
	// Labels are additional static labels.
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

	// Meaning describes the alert in one sentence, for the reference.
	Meaning string
	// Thresholds are the settings that Expr depends on.
	Thresholds []Threshold

	// candidates, unless empty, selects at least the subjects of Expr and is cheaper to evaluate.
	candidates string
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
	// Interval is the evaluation interval. 0 omits it.
	Interval time.Duration
	Alerts   []Alert
	// Records are evaluated before the alerts. Other groups may use them too.
	Records []Record
}
