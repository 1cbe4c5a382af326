package e2e

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
	"github.com/lso-exporter/lso-exporter/test/kafka"
)

// churn creates a topic, a group of each type and a transactional ID. The ID expires,
// and the scenario deletes the rest.
const churn = `topic T1 replicas=A
N(10) T1-0 => ok @0
join G1 T1 => ok
commit G1 T1-0 2 => ok
joinConsumer G2 T1 => ok
commit G2 T1-0 3 => ok
joinStreams G3 T1 => ok
commit G3 T1-0 4 => ok
joinShare G4 T1 => ok
InitProducerId X1 => ok (P1,0)
T(P1,0,0,1) T1-0 => ok @10
wait 1s
wait 3s
EndTxn/v5 X1 COMMIT (P1,0) => ok (P1,1)
wait 1s
leave G1 => ok
leave G2 => ok
leave G3 => ok
leave G4 => ok
DeleteGroup G1 => ok
DeleteGroup G2 => ok
DeleteGroup G3 => ok
DeleteGroup G4 => ok
DeleteTopic T1 => ok
`

// footprint is the state that an exporter retains.
type footprint struct{ heap, goroutines, series int }

func liveHeap() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // empties sync.Pools
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

// retire removes a pipeline. The heap that this frees is the exporter's own, without the
// simulator's.
func retire(t *testing.T, pipelines map[int]*monitor.Pipeline, key int) footprint {
	families, done, err := pipelines[key].Exposition().Gather()
	done()
	if err != nil {
		t.Fatal(err)
	}
	var f footprint
	for _, family := range families {
		f.series += len(family.Metric)
	}
	f.heap, f.goroutines = liveHeap(), runtime.NumGoroutine()
	delete(pipelines, key)
	f.heap -= liveHeap()
	return f
}

func TestFootprintStaysFlatForAWeek(t *testing.T) {
	kafka.Long(t)
	const early, late, interval = 2 * 24, 7 * 24, 5 * time.Minute
	w := newWorld(t, 3, map[string]string{
		"transactional.id.expiration.ms": "600000", "transaction.remove.expired.transaction.cleanup.interval.ms": "600000",
		"broker.heartbeat.interval.ms": "60000", "broker.session.timeout.ms": "600000",
		"replica.fetch.wait.max.ms": "30000", "replica.lag.time.max.ms": "600000",
	})
	pipelines := make(map[int]*monitor.Pipeline) // by the hour at which they are measured
	for _, hour := range []int{early, late} {
		p := monitor.NewPipeline(newInProcess(w.sim), collector.Options{
			Period: interval, LookUpAfter: lookUpAfter, CensusPeriod: interval, TransactionLog: true,
			Application: func(id string) string { return id }, Now: w.sim.Now, Serial: true,
		}, judge.Options{Conditions: condition.Policy{HeldAfter: lookUpAfter}}, metrics.Options{Now: w.sim.Now})
		watch := diagnose.NewWatch(diagnose.Options{Unending: true})
		p.Runner.Subscribe(func(*lag.View) { watch.See(p.Last()) })
		pipelines[hour] = p
	}
	sweep := func() {
		for _, p := range pipelines {
			p.Runner.Sweep(t.Context())
		}
	}
	measured := make(map[int]footprint)
	for hour := 1; hour <= late && !t.Failed(); hour++ {
		s := newStage()
		s.cluster, s.witness, s.sim = w, w.witness, w.sim
		play(t, "", "churn", churn, s, scenario.Options{
			Namespace: fmt.Sprintf("hour-%03d", hour), Given: w.properties, Observe: func(scenario.StepResult) { sweep() },
		}, false)
		for range time.Hour / interval {
			w.wait(interval)
			sweep()
		}
		if pipelines[hour] != nil {
			measured[hour] = retire(t, pipelines, hour)
		}
	}
	a, b := measured[early], measured[late]
	t.Logf("after two days %+v, after a week %+v", a, b)
	if a.heap <= 0 || b.heap > a.heap*21/20 || b.goroutines > a.goroutines || b.series > a.series {
		t.Error("the footprint has grown")
	}
}
