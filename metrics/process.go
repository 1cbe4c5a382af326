package metrics

import (
	"regexp"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	dto "github.com/prometheus/client_model/go"
)

// clashing is a Go runtime counter whose name without "_total" is also a gauge.
// OpenMetrics strips that suffix, so strict parsers see one metric with two types and
// reject the scrape. runtimeAllocated has the same value.
const clashing = "go_memstats_alloc_bytes_total"

// startTime keeps its first value, because the rules take each change for a restart. The library derives it from
// the host's boot time in every scrape, and that moves whenever the clock is corrected.
const startTime = "process_start_time_seconds"

// runtimeAllocated selects go_gc_heap_allocs_bytes_total, which replaces clashing.
var runtimeAllocated = collectors.GoRuntimeMetricsRule{Matcher: regexp.MustCompile(`^/gc/heap/allocs:bytes$`)}

// Process returns the process and Go runtime metrics of Prometheus' client library,
// without go_memstats_alloc_bytes_total, which is invalid in OpenMetrics.
func Process() prometheus.Gatherer {
	registry := prometheus.NewRegistry()
	registry.MustRegister(
		collectors.NewGoCollector(collectors.WithGoCollectorRuntimeMetrics(runtimeAllocated)),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	)
	var started atomic.Pointer[float64]
	return prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		families, err := registry.Gather()
		kept := families[:0]
		for _, f := range families {
			if f.GetName() == startTime {
				gauge := f.Metric[0].Gauge
				started.CompareAndSwap(nil, gauge.Value)
				gauge.Value = started.Load()
			}
			if f.GetName() != clashing {
				kept = append(kept, f)
			}
		}
		return kept, err
	})
}
