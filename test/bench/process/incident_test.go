package main

import (
	"context"
	"fmt"
	"io"
	"runtime/pprof"
	"testing"
	"time"
)

// BenchmarkIncident measures a sweep, a scrape and a report on cluster D while many applications are stuck,
// and then while a broker is down too. The time should grow no faster than the incident.
//
// Use -benchtime 5x: each sweep advances the clock, and the transactions time out in the end. The result
// excludes the simulator's time. In a CPU profile, -tagfocus=incident=stuck or outage selects a phase.
func BenchmarkIncident(b *testing.B) {
	const (
		untilStopped = 90 * time.Second // the stuck applications' groups count as stopped by then
		untilOffline = 30 * time.Second // the controller has removed the broker by then
	)
	for _, perThousand := range []int{someStuck, manyStuck} {
		stuck := *applications * perThousand / 1000
		b.Run(fmt.Sprint("stuck=", stuck), func(b *testing.B) {
			d := simulateD(b, transactional{count: *applications, checkpoints: time.Minute, stuck: stuck})
			d.origin = d.origin.Add(2*tick - stuckFrom) // simulating a healthy cluster takes most of the time
			e := d.startExporter("compact")
			for range (2*tick + untilStopped) / tick {
				d.run(tick)
				e.sweep(b)
			}
			b.Run("brokers up", func(b *testing.B) { d.measureSweeps(b, e, "stuck", d.run) })
			if err := d.sim.Stop(brokers); err != nil {
				b.Fatal(err)
			}
			d.sim.Advance(untilOffline)
			// Every application has partitions on that broker, so none works.
			b.Run("broker down", func(b *testing.B) { d.measureSweeps(b, e, "outage", d.sim.Advance) })
		})
	}
}

// measureSweeps reports the exporter's time per sweep. pass lets the time between two sweeps pass.
func (d *simulatedD) measureSweeps(b *testing.B, e *localExporter, phase string, pass func(time.Duration)) {
	var took time.Duration
	for b.Loop() {
		pass(tick)
		began, waited := time.Now(), d.responding
		pprof.Do(b.Context(), pprof.Labels("incident", phase), func(ctx context.Context) {
			e.Runner.Sweep(ctx)
			e.watch.See(e.Last())
			e.scrape()
			if err := e.watch.Report().JSON(io.Discard); err != nil {
				b.Fatal(err)
			}
		})
		took += time.Since(began) - (d.responding - waited)
	}
	b.ReportMetric(float64(took)/float64(b.N), "ns/op")
	b.ReportMetric(float64(len(e.Last().Conditions.All)), "conditions")
}
