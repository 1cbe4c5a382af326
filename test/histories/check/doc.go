// Package check verifies Kafka's guarantees from the responses that clients received.
// It shares no code with the simulator that it tests.
//
// A Ledger follows each record from its producer to its consumers. It reports lost and
// duplicate records, visible aborted ones and hidden committed ones. Offsets checks the
// order of a partition's offsets. Pipeline compares the input and output of an
// exactly-once pipeline. Each lists its violations in Complaints, which must be empty.
package check

import "fmt"

// Partition is a partition of a topic.
type Partition struct {
	Topic string
	Index int32
}

// String formats the partition as Kafka's logs do.
func (p Partition) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Index) }

// Complaints collects violations in the order of detection.
type Complaints struct{ list []string }

func (c *Complaints) add(format string, args ...any) {
	c.list = append(c.list, fmt.Sprintf(format, args...))
}

// List returns one line per violation, or nil.
func (c *Complaints) List() []string { return c.list }
