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

	"github.com/lso-exporter/lso-exporter/config"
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

// A section is what alerts are about, in the order of the reference. Each is a
// group of rules.
type section struct {
	name    string // of the group of rules
	title   string // in the reference
	alerts  func(scope) []Alert
	records func(scope) []Record // may be nil
}

var sections = []section{
	{"partitions", "Partitions and the transactions that hold them", partitionAlerts, partitionRecords},
	{"applications", "Transactional applications (with the txnlog collector)", applicationAlerts, nil},
	{"coordinators", "Transaction coordinators", coordinatorAlerts, nil},
	{"groups", "Consumer groups", groupAlerts, groupRecords},
	{"exporter", "The exporter itself", exporterAlerts, memoryRecords},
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

// All lists the alerts with the thresholds of a configuration. With a cluster
// they are about that one alone, without about all that Prometheus knows.
func All(cluster string, thresholds config.Alerts) []Group {
	s := scope{cluster: cluster, Alerts: thresholds}
	var groups []Group
	for _, section := range sections {
		g := Group{Name: "lso-exporter-" + section.name, Title: section.title, Alerts: section.alerts(s)}
		if section.records != nil {
			g.Records = section.records(s)
		}
		if cluster != "" {
			g.Name += "-" + cluster
		}
		for i := range g.Alerts {
			a := &g.Alerts[i]
			a.RunbookURL = thresholds.Runbooks + a.Runbook + ".md"
		}
		groups = append(groups, g)
	}
	return groups
}
