// Package config turns a YAML file, environment variables and command-line
// flags into one validated [Config].
//
// Every setting is declared once, in the table of table.go: its key in the
// file, its flag, its environment variable, its meaning, its kind and its
// default. The file reader, the flags, "config print" and
// docs/configuration.md are all made from that table.
//
// What the package guarantees:
//
//   - A flag wins over an environment variable, that over the file, and the
//     file over the default; setting by setting.
//   - Nothing is ignored. An unknown key, a value of the wrong type or a value
//     out of bounds is a [Problem]: one line that names where it stands, the
//     key, the value and the remedy.
//   - A [Config] that was handed out is complete and consistent. Whoever gets
//     one needs no checks and no defaults of its own.
//
// It leaves out everything that needs the network: whether a broker answers is
// not a question of configuration.
package config

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
)

// Config is what the exporter was told to do. It is a value: nothing in it is
// changed after [Loaded.Validated] returned it.
type Config struct {
	// Cluster is the value of the label "cluster" on every metric of the
	// cluster; empty for no such label.
	Cluster string

	Kafka      Kafka
	Sweep      Sweep
	Collectors Collectors

	Transactions Transactions
	GroupStates  GroupStates
	Audit        Audit
	Alerts       Alerts

	// Granularity is how finely the metrics of a group are cut.
	Granularity Granularity

	// Topics and Groups say which of them are read at all.
	Topics Filter
	Groups Filter

	Compatibility Compatibility

	// Scope limits what is read of them to a part of which no other exporter
	// shows anything.
	Scope Scope

	Web    Web
	Reload Reload
	Log    Log
}

// Fingerprint is equal for equal configurations and different for others; it
// tells nothing of what they hold.
func (c Config) Fingerprint() string {
	hash := sha256.New()
	for _, s := range settings {
		fmt.Fprintf(hash, "%s=%q\n", s.key, s.get(&c))
	}
	return hex.EncodeToString(hash.Sum(nil)[:6])
}
