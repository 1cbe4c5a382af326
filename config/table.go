package config

import (
	"regexp"
	"slices"
	"time"
)

// sections lists every section in the order in which "config print" shows them; a
// section within another follows it.
var sections = slices.Concat([]section{
	{"kafka", "The cluster to watch."},
}, securitySections, []section{
	{"sweep", "The rhythm in which the cluster is read."},
	{"collectors", "The parts of a sweep; each can be switched off."},
	{"transactions", "The look-up of transactions that hold partitions, and what is told of all others."},
	{"audit", "The look at how the cluster is set up."},
	{"alerts", "The thresholds of the alert rules that `lso-exporter rules` prints. They change nothing in what is read or served."},
	{"topics", "The topics to read. The expressions match whole names and are applied before requests are made."},
	{"groups", "The groups to read, and what is asked about them. The expressions match whole names; which groups are read is decided before requests are made."},
	{"compatibility", "Metrics under the names of other exporters."},
	{"scope", "The part of what the filters pick that this exporter shows, for exporters that share a cluster between them."},
	{"web", "How the exporter is reached."},
	{"reload", "The look for changes of the configuration while the exporter runs."},
	{"log", "What is written to standard error."},
})

// settings declares every setting, in the order in which "config print" and
// the reference show them.
var settings = slices.Concat(
	generalSettings,
	kafkaSettings,
	timeoutSettings,
	securitySettings,
	sweepSettings,
	collectorSettings,
	transactionSettings,
	auditSettings,
	alertSettings,
	filterSettings,
	groupSettings,
	compatibilitySettings,
	scopeSettings,
	processSettings,
)

// defaults is the configuration in which nothing was set.
func defaults() Config {
	all := regexp.MustCompile(everything)
	return Config{
		Granularity:  GranularityPartition,
		Kafka:        Kafka{ClientID: "lso-exporter", SASL: SASL{Mechanism: noMechanism}},
		Sweep:        defaultSweep(),
		Collectors:   defaultCollectors(),
		Transactions: defaultTransactions(),
		GroupStates:  defaultGroupStates(),
		Audit:        defaultAudit(),
		Alerts:       defaultAlerts(),
		Topics:       Filter{Include: all},
		Groups:       Filter{Include: all},
		Scope:        Scope{Kind: ScopeAll},
		Web:          Web{ListenAddresses: []string{":10308"}, TelemetryPath: "/metrics"},
		Reload:       Reload{Interval: 5 * time.Second},
		Log:          Log{Level: "info", Format: "text"},
	}
}
