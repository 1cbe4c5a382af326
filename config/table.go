package config

import (
	"regexp"
	"slices"
	"time"
)

// sections lists every section in the order of "config print". A nested section
// follows its parent.
var sections = []section{
	{"kafka", "The cluster to monitor."},
	{"kafka.tls", "TLS for broker connections. Rotated files apply to the next connection."},
	{"kafka.sasl", "SASL authentication. Rotated files apply to the next authentication."},
	{"kafka.sasl.oauth", "Tokens for the OAUTHBEARER mechanism."},
	{"kafka.sasl.aws", "Credentials for the AWS_MSK_IAM mechanism."},
	{"kafka.sasl.kerberos", "Credentials for the GSSAPI mechanism."},
	{"sweep", "How often the cluster is read."},
	{"collectors", "The parts of a sweep. Each can be disabled."},
	{"transactions", "Lookup of blocking transactions, and transactional ID counts."},
	{"audit", "Checks of the cluster's configuration."},
	{"alerts", "Thresholds of alerts. Exporters apply those on Kafka, and the rules those on exporters."},
	{"topics", "The topics to monitor. Expressions match whole names and apply before requests are sent."},
	{"groups", "The consumer groups to monitor. Expressions match whole names and apply before requests are sent."},
	{"compatibility", "Metrics under the names of other exporters."},
	{"scope", "The part of the filtered topics and groups that this exporter reports, when several exporters share a cluster."},
	{"shard", "Sharding, for a cluster that is too large for one exporter."},
	{"web", "The HTTP server."},
	{"reload", "Configuration reloads."},
	{"log", "Logging to standard error."},
}

// settings declares every setting, in the order in which "config print" and
// [Reference] show them.
var settings = slices.Concat(
	generalSettings,
	scrapeSettings,
	applicationSettings,
	kafkaSettings,
	timeoutSettings,
	tlsSettings,
	saslSettings,
	sweepSettings,
	collectorSettings,
	transactionSettings,
	auditSettings,
	alertSettings,
	filterSettings,
	groupSettings,
	compatibilitySettings,
	scopeSettings,
	shardSettings,
	processSettings,
)

// defaultConfig returns the default configuration.
func defaultConfig() Config {
	all := regexp.MustCompile(matchAll)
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
		Shard:        Shard{Count: 1},
		Web:          Web{ListenAddresses: []string{":10308"}, TelemetryPath: "/metrics"},
		Reload:       Reload{Interval: 5 * time.Second},
		Log:          Log{Level: "info", Format: "text"},
	}
}

// lookUp returns the setting with a key or an alias.
func lookUp(key string) (setting, bool) {
	for _, s := range settings {
		if s.key == key || s.aliases != nil && slices.Contains(s.keys(), key) {
			return s, true
		}
	}
	return setting{}, false
}

// nonDefault returns the keys of the settings that differ from their defaults.
func (c *Config) nonDefault(among []setting) (keys []string) {
	fallback := defaultConfig()
	for _, s := range among {
		if !slices.Equal(s.get(c), s.get(&fallback)) {
			keys = append(keys, s.key)
		}
	}
	return keys
}
