// Package config merges flags, environment variables, a YAML file and a Kafka
// client properties file, in that order of precedence, into a validated [Config].
//
// Each setting is declared once, in the file of its section, and listed in
// table.go. Flags, variables, the JSON Schema, "config print" and the reference
// page are all derived from that table.
//
// An unknown key or an invalid value is a [Problem]: one line with the location,
// the cause and the fix. A validated Config is complete and consistent, so its
// users need no checks or defaults of their own. Validation reads files but never
// uses the network.
package config

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"
)

// Config is the exporter's configuration. It does not change after
// [Loaded.Validated] has returned it.
type Config struct {
	// Cluster is the value of the label "cluster" on every metric of the
	// cluster; empty for no such label.
	Cluster string

	Kafka      Kafka
	Sweep      Sweep
	Collectors Collectors

	// applications is read through Declared.
	applications applications

	Transactions Transactions
	GroupStates  GroupStates
	Audit        Audit
	Alerts       Alerts

	// Granularity is the finest level of group series.
	Granularity Granularity
	// SampleLimit is the number of samples above which a scrape omits detail; 0 for no limit.
	SampleLimit int
	// otherClusters is the number of further clusters in the same scrape. It is no setting.
	otherClusters int

	// Topics and Groups select what is monitored.
	Topics Filter
	Groups Filter
	// TopicsWithoutRead matches the topics on which the Read ACL is withheld on purpose; nil for none.
	TopicsWithoutRead *regexp.Regexp

	Compatibility Compatibility

	// Scope narrows that selection to this exporter's share.
	Scope Scope
	// Shard divides that selection among several exporters by hash.
	Shard Shard

	Web    Web
	Reload Reload
	Log    Log

	// Pod is nil outside Kubernetes. It is no setting.
	Pod *Pod
}

// Fingerprint identifies a configuration without revealing it. Secrets do not
// contribute.
func (c Config) Fingerprint() string {
	hash := sha256.New()
	for _, s := range settings {
		fmt.Fprintf(hash, "%s=%q\n", s.key, s.get(&c))
	}
	return hex.EncodeToString(hash.Sum(nil)[:6])
}
