package main

import (
	"bytes"
	"context"
	"maps"
	"net/http"
	"net/http/httptest"
	"runtime"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/internal/inprocess"
)

// shortMemory lets the simulator hold a day of cluster D.
var shortMemory = map[string]string{
	"log.roll.ms": "600000", "log.retention.ms": "1800000", "log.cleaner.delete.retention.ms": "600000", "log.cleaner.backoff.ms": "300000",
	"transactional.id.expiration.ms": "1800000", "producer.id.expiration.ms": "1800000",
}

// simulatedD is cluster D on a simulated clock.
type simulatedD struct {
	*transactional
	t          testing.TB
	sim        *simbroker.Cluster
	responding time.Duration // the real time that it took to respond to exporters
}

func simulateD(t testing.TB, w transactional) *simulatedD {
	all := maps.Clone(properties)
	maps.Copy(all, shortMemory)
	sim, err := simbroker.Start(simbroker.Config{Brokers: brokers, Properties: all, Clock: simbroker.Simulated(time.Unix(1_800_000_000, 0)), Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { sim.Close() })
	w.client, w.serial = client{sim, sim.Advance}, true
	if err := w.fill(); err != nil {
		t.Fatal(err)
	}
	return &simulatedD{transactional: &w, t: t, sim: sim}
}

// Seeds implements collector.Client.
func (*simulatedD) Seeds() []int32 { return []int32{1} }

// Request implements collector.Client.
func (d *simulatedD) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	defer func(began time.Time) { d.responding += time.Since(began) }(time.Now())
	return inprocess.Client{Cluster: d.sim}.Request(ctx, broker, req)
}

func (d *simulatedD) everyApplication(step func(*application) error) {
	if err := d.each(d.all, step); err != nil {
		d.t.Fatal(err)
	}
}

// run lets the applications work for some time.
func (d *simulatedD) run(length time.Duration) {
	for end := d.sim.Now().Add(length); d.sim.Now().Before(end); {
		d.sim.Advance(min(time.Second, end.Sub(d.sim.Now())))
		if err := d.advance(); err != nil {
			d.t.Fatal(err)
		}
	}
}

// localExporter is an exporter in this process, with default settings except for its granularity.
type localExporter struct {
	*monitor.Pipeline
	watch *diagnose.Watch
}

func (d *simulatedD) startExporter(granularity string) *localExporter {
	loaded, err := config.Load(config.Sources{Environment: []string{"LSO_EXPORTER_GRANULARITY=" + granularity}})
	if err != nil {
		d.t.Fatal(err)
	}
	c, err := loaded.ValidatedOffline()
	if err != nil {
		d.t.Fatal(err)
	}
	p := monitor.NewSerialPipeline(d, c, d.sim.Now)
	options := diagnose.Options{Unending: true, HeldAfter: c.Transactions.LookUpAfter, StillAfter: c.GroupStates.StillAfter}
	return &localExporter{p, diagnose.NewWatch(options)}
}

// sweep fails the test unless the sweep is complete.
func (e *localExporter) sweep(t testing.TB) {
	e.Runner.Sweep(t.Context())
	view := e.View()
	if !view.Complete() {
		t.Fatalf("incomplete sweep: %s %v", view.Failure, view.Missed)
	}
	e.watch.See(e.Last())
}

// scrape returns the name and labels of each series.
func (e *localExporter) scrape() (series []string) {
	response := httptest.NewRecorder()
	e.Exposition().ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	for line := range bytes.Lines(response.Body.Bytes()) {
		if line[0] != '#' {
			series = append(series, string(line[:bytes.LastIndexByte(line, ' ')]))
		}
	}
	return series
}

// retire ends the exporter and returns the bytes that this frees. They exclude the simulator's.
func (e *localExporter) retire() int {
	with := liveHeap()
	*e = localExporter{}
	return with - liveHeap()
}

func liveHeap() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // empties sync.Pools
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}
