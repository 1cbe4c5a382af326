// Package scenario parses and runs scenarios: text files of commands for a Kafka
// cluster, with expected outputs and comments. docs/simulator/scenarios.md describes
// the language.
//
// A scenario has the same meaning on every Cluster: the simulator in process with
// simulated time, the simulator over TCP, and a real Kafka. Requests use exactly the
// version that the scenario names. Responses are printed with symbolic names (T1, X1,
// P1, A). A step is retried only if it says await. Application commands are the
// exception: they retry errors that Kafka defines as retriable. The simulator is
// checked against a real Kafka's output for the same scenario.
//
// The package shares only package kafka with the simulator and has its own record
// batch codec. The exporter binary uses it only in the commands that run scenarios.
//
//	Run ─► performance: text, options ─► Scenario ─► table of verbs ─► a verb
//	             └───────────────────► Play: cluster, symbols ◄───────────┘
//
// A command depends only on Play, not on the scenario file or the runner. Only verb.go
// lists all commands. Shared cluster queries are in leader.go, offset.go and
// logpartition.go. Start reading with play.go, command.go and one verb, such as lookup.go.
package scenario
