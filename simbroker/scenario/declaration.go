package scenario

import "fmt"

// Property is a broker or topic property, named as in Kafka.
type Property struct{ Name, Value string }

// Feature is a Kafka feature and its finalized level. Level 0 disables it.
type Feature struct {
	Name  string
	Level int16
}

// Topic is a topic that a scenario declares.
type Topic struct {
	Symbol     string   // T1, …
	Partitions int32    // at least 1
	Replicas   []string // broker letters, the first leads; the same for all partitions
	Configs    []Property
}

// Requirement is an API version or a finalized feature level that a scenario
// needs.
type Requirement struct {
	Name  string // an API such as Produce, or a feature such as transaction.version
	Level int16
}

// String formats the requirement in scenario syntax.
func (r Requirement) String() string { return fmt.Sprintf("%s %d", r.Name, r.Level) }
