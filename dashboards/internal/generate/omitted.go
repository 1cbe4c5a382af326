package generate

import "fmt"

const (
	seriesCut = "lso_exporter_series_cut_total"

	// omittedFor is how long an omission shows. Only a sweep counts one, so it outlasts a slow sweep.
	omittedFor = "5m"
)

// omitting selects the counters of the metrics that a limit has lately shortened. A counter appears
// with its first omission, which increase would miss.
func omitting(matchers ...string) string {
	return fmt.Sprintf("(%[1]s > 0 unless %[1]s == %[1]s offset %[2]s)", of(seriesCut, matchers...), omittedFor)
}

// omits has a series for each exporter that omits series of a metric.
func omits(name string) string { return omitting(oneOf("metric", named(name))) }

// unlessOmitted withdraws the evidence for a count of 0 while any exporter omits what is counted.
func unlessOmitted(evidence, omissions string) string {
	return fmt.Sprintf("(%s) unless on () (%s)", evidence, omissions)
}

// stallsKnown has series if the absence of stalls means that there is none. The sample limit omits a
// stalled partition's offsets before its condition. Conditions alone can reach their fixed limit on
// a healthy cluster, and that limit keeps stalls.
func stallsKnown() string {
	return unlessOmitted(anyPartition(), among(byExporter, omits(conditionSeconds), omits("kafka_partition_last_stable_offset")))
}

// statesKnown has series if the absence of a state means that no group has it.
func statesKnown() string { return unlessOmitted(anyState(), omits(partitionState)) }
