package alertoracle

import (
	"slices"
	"testing"

	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// Prometheus would read a lower value as a reset, and count the whole total again.
func TestATopicsTimesKeepAnUnreadablePartition(t *testing.T) {
	w := newWorld(t, spareBrokers, sweepInterval)
	kit.Client{T: t, Cluster: w.sim}.Create(kit.Placed("orders", []int32{1}, []int32{2}))
	w.once(minute, func() { w.cut = []int32{2} })

	const metric = "kafka_topic_observed_seconds_total"
	db := &database{step: minute, length: 2 * minute, queried: map[string]bool{metric: true}, series: map[string][]float64{}, verdicts: newDecisions()}
	exporter := monitor.NewSerialPipeline(w, settings(t, "GRANULARITY=compact"), w.sim.Now)
	for range w.ticks(db.length) {
		exporter.Runner.Sweep(t.Context())
		if w.every(db.step) {
			db.scrape(t, exporter, `job="a"`, w.start, w.now)
		}
	}
	// Both partitions count in the first minute, and one in the second.
	if got, want := db.series[metric+`{job="a",topic="orders"}`], []float64{0, 120, 180}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
