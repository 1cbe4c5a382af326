// Package alerting declares the alerts and writes them as Prometheus rules.
//
// [All] lists the alerts. The rule files ([PrometheusRules], [PrometheusRule]) and
// the reference table ([Reference]) are generated from that list.
//
// The rules guarantee:
//
//   - A stalled last stable offset alerts even if the transaction is unknown.
//   - A missed sweep or scrape neither resets a pending alert nor resolves a firing one.
//   - An exporter restart causes no alert: recording rules keep what it had learned.
//   - Series from an exporter with stale data raise no alert.
//   - Two exporters of one cluster raise one alert.
//   - Labels name only an alert's subject. Values that can change are annotations.
package alerting

import (
	"strings"
	"time"
)

// Severity is the label by which alerts are routed.
type Severity string

const (
	// Critical: records cannot be read, are lost, or nobody would know. Somebody
	// should look now.
	Critical Severity = "critical"
	// Warning: somebody should look today.
	Warning Severity = "warning"
)

// Alert is one condition under which somebody should be told.
type Alert struct {
	// Name is the alert's name; two alerts with one name differ in Labels.
	Name     string
	Severity Severity
	// Subject is what the alert is about: the labels that its series have.
	Subject []string
	// Labels are further labels, with their values.
	Labels map[string]string

	// Expr is the condition in PromQL, of one series for each thing that is in
	// trouble.
	Expr string
	// Records are the recording rules that must be evaluated before Expr, in order.
	Records []Record
	// For is how long the condition must hold, KeepFiring how long the alert goes
	// on after that; 0 for neither.
	For, KeepFiring time.Duration

	// Summary and Description are what is sent, NextStep the first thing to do:
	// templates of Prometheus.
	Summary, Description, NextStep string
	// Extra are further annotations by name, templates too.
	Extra map[string]string
	// Runbook is the name of its page in docs/runbooks, without ".md"; RunbookURL
	// is where alerts link to.
	Runbook, RunbookURL string

	// Meaning is what the alert says, for the reference: a sentence.
	Meaning string
	// Thresholds are those of its condition.
	Thresholds []Threshold
}

// by returns the subject as a PromQL label list.
func (a *Alert) by() string { return strings.Join(a.Subject, ", ") }

// Record is a recording rule.
type Record struct {
	Name, Expr string
	Labels     map[string]string
}

// Threshold is a setting on which a condition depends.
type Threshold struct {
	// Setting is its key in the configuration, Value what it is set to.
	Setting, Value string
}

// Group is alerts about one kind of thing.
type Group struct {
	// Name names the group among those of one file.
	Name string
	// Title is what its alerts are about.
	Title  string
	Alerts []Alert
	// Records are evaluated before the alerts. Other groups may use them too.
	Records []Record
}
