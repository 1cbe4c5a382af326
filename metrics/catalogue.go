// Package metrics declares the exporter's metrics and renders views as Prometheus
// scrape responses.
//
// Each metric is declared once, with its name, help, type and labels. A Kafka metric
// also has a function that reads its value from a view. The exporter's own metrics are
// in self.go. [Catalogue] lists them all, and docs/reference/metrics.md is generated
// from it. Package lag computes every Kafka value, and judge/condition judges them.
//
// The package guarantees:
//
//   - An unknown value has no sample. It is never 0, −1, NaN or the previous value.
//   - A response has no duplicate series and always parses, whatever the names in the
//     cluster (see [LabelValue]).
//   - A scrape never waits for a sweep. It encodes the last view while it sends it.
//   - The exporter's own metrics are served even if the view is missing or expired.
package metrics

import (
	"strings"
)

// Type is a Prometheus metric type.
type Type string

// The types in use.
const (
	Gauge     Type = "gauge"
	Counter   Type = "counter"
	Histogram Type = "histogram"
)

// Metric is the declaration of one metric.
type Metric struct {
	// Name is the full name.
	Name string
	Type Type
	// Meaning is the first part of the help text, in whole sentences.
	Meaning string
	// Unit is the unit of the value, such as "offsets" or "seconds". It is empty for
	// metrics whose value is always 1.
	Unit string
	// Labels are the label names in order, without "cluster".
	Labels []string
	// Cluster marks a metric of the cluster rather than the process. It gets the label
	// "cluster" if that is configured.
	Cluster bool
	// Sparse is the condition for a sample, as the end of a sentence: "while it is not
	// zero". Empty means whenever the value is known.
	Sparse string
	// Collector is the collector that must be enabled, if any.
	Collector string
}

// Help returns the help text: meaning, unit and condition.
func (m Metric) Help() string {
	var b strings.Builder
	b.WriteString(m.Meaning)
	if m.Unit != "" {
		b.WriteString(" Unit: " + m.Unit + ".")
	}
	if m.Sparse != "" {
		b.WriteString(" Present only " + m.Sparse + ".")
	}
	return b.String()
}
