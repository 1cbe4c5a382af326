package metrics

import (
	"slices"
	"strings"
)

// sources holds the metrics of a view, by name.
var sources = func() []source {
	all := slices.Concat(clusterSources, applicationSources, auditSources, storageSources, partitionSources, groupProgressSources, groupStateSources, coverageSources, compactSources, blockerSources, outcomeSources, transactionSources, groupSources, memberSources, conditionSources, objectiveSources, alertSources, outageSources, forecastSources, kafkaExporterSources)
	slices.SortFunc(all, func(a, b source) int { return strings.Compare(a.Name, b.Name) })
	return all
}()

// Catalogue lists the exporter's metrics, sorted by name. It omits go_* and process_*,
// which come from Prometheus' client library.
func Catalogue() []Metric {
	var all []Metric
	for _, s := range sources {
		all = append(all, s.Metric)
	}
	all = append(all, selfMetrics...)
	all = append(append(all, logMetrics...), alertsCurrent)
	slices.SortFunc(all, func(a, b Metric) int { return strings.Compare(a.Name, b.Name) })
	return all
}
