package alertoracle

import (
	"context"
	"io"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/test/internal/grafana"
	"github.com/lso-exporter/lso-exporter/test/internal/promapi"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// The story of billing, whose objective is one minute. A transaction blocks it, and later one of its two
// pods freezes.
const (
	blockFrom, blockUntil   = 15 * minute, 41 * minute
	freezeFrom, freezeUntil = 55 * minute, 76 * minute
	reportAt                = 100 * minute
)

// shares are the percentages of a period by result.
type shares map[string]float64

// A shift is one process of an exporter, which runs from one time until another.
type shift struct {
	instance, settings string
	from, until        time.Duration
	blindFrom          time.Duration // 0 if it always reaches Kafka

	*world
	pipeline *monitor.Pipeline
}

// Request implements collector.Client.
func (s *shift) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	if s.blindFrom > 0 && s.now >= s.blindFrom {
		return nil, io.ErrUnexpectedEOF
	}
	return s.world.Request(ctx, broker, req)
}

// work sweeps, and lets the jobs scrape.
func (s *shift) work(w *world, cluster string, jobs []*scrapeJob) {
	if w.now < s.from || s.until > 0 && w.now >= s.until {
		return
	}
	if s.world == nil {
		variables := append(strings.Fields(s.settings), "CLUSTER="+cluster, "ALERTS_GROUP_LAG=billing - 1m", "GRANULARITY=compact")
		s.world = w
		s.pipeline = monitor.NewSerialPipeline(s, settings(w.t, variables...), w.sim.Now)
	}
	if w.every(sweepInterval) {
		s.pipeline.Runner.Sweep(w.t.Context())
	}
	for _, j := range jobs {
		j.scrape(w.t, cluster+"/"+s.instance, s.pipeline.Exposition(), w.now)
	}
}

func blockedAndFrozenInTurn(w *world) {
	orders := w.topic("orders", partitions)
	payments := w.initProducerFor("payments-7", hour)
	w.each(func() {
		switch {
		case !w.every(sweepInterval), w.now > blockFrom && w.now < blockUntil:
		case w.now == blockFrom:
			payments.begin("orders")
			payments.write("orders")
		case w.now == blockUntil:
			payments.end(true)
		default:
			orders.write(10)
		}
	})
	billing := w.service("billing", classicProtocol, 2, orders)
	w.each(func() { billing.idle[billing.last().members[1]] = w.within(freezeFrom, freezeUntil) })
}

// Each way to deploy has a cluster name of its own, and all watch the same story.
func TestRecipeForTheMonthlyReportOnObjectives(t *testing.T) {
	promtool.Require(t)
	t.Parallel()
	const inBlock, inFreeze = 30 * minute, 65 * minute
	sidecar := func(n int) string { return "SCOPE_KIND=auto GROUPS_INCLUDE=billing SCOPE_CLIENT_ID=" + pod(n) }
	truth := shares{"met": 55, "blocked": 25, "behind": 20}
	deployments := map[string]struct {
		shifts []*shift
		want   shares
	}{
		"restarted": {[]*shift{{instance: "a", until: inBlock}, {instance: "a", from: inBlock + 20*time.Second}}, truth},
		"replaced":  {[]*shift{{instance: "a", until: inFreeze}, {instance: "b", from: inFreeze + 20*time.Second}}, truth},
		"replicas":  {[]*shift{{instance: "a"}, {instance: "b", from: blockFrom, until: freezeFrom}}, truth},
		"one-blind": {[]*shift{{instance: "a", blindFrom: inBlock}, {instance: "b"}}, truth},
		"shards": {[]*shift{
			{instance: "a", settings: "SHARD_COUNT=2 SHARD_INDEX=0"}, {instance: "b", settings: "SHARD_COUNT=2 SHARD_INDEX=1"},
		}, truth},
		"beside-a-healthy-sidecar": {[]*shift{{instance: "a"}, {instance: "b", settings: sidecar(0)}}, truth},
		"only-sidecars":            {[]*shift{{instance: "a", settings: sidecar(0)}, {instance: "b", settings: sidecar(1)}}, truth},
		"one-sidecar":              {[]*shift{{instance: "a", settings: sidecar(0)}}, shares{"met": 75, "blocked": 25}},
		"blind-beside-a-sidecar": {
			[]*shift{{instance: "a", blindFrom: 50 * minute}, {instance: "b", settings: sidecar(0)}}, shares{"met": 25, "blocked": 25, "unknown": 50},
		},
		"absent":    {[]*shift{{instance: "a", until: 80 * minute}, {instance: "b", from: 90 * minute}}, shares{"met": 45, "blocked": 25, "behind": 20}},
		"removed":   {[]*shift{{instance: "a", until: 10 * minute}}, shares{"met": 10}},
		"installed": {[]*shift{{instance: "a", from: 80 * minute}}, shares{"met": 100}},
	}
	jobs := slices.DeleteFunc(scrapeJobs(), func(j *scrapeJob) bool { return j.native })
	for _, j := range jobs {
		j.only = []string{"kafka_group_objective_seconds_total", "lso_exporter_scope_partitions"}
	}
	w := newWorld(t, layout{}, 5*time.Second)
	blockedAndFrozenInTurn(w)
	for range w.ticks(reportAt) {
		for cluster, d := range deployments {
			for _, s := range d.shifts {
				s.work(w, cluster, jobs)
			}
		}
	}

	query := recipe(t, "A monthly report on objectives", "promql\n")
	for _, j := range jobs {
		t.Run(j.String(), func(t *testing.T) {
			for _, s := range j.series { // so that a series ends with a staleness marker
				s.Values = append(s.Values, math.NaN())
			}
			v := grafana.View{T: t, Prometheus: j.serve(t), Panels: grafana.Panels(t, groupsUID), End: epoch.Add(reportAt), Range: day, Group: "billing"}
			got := make(map[string]shares)
			for _, sample := range promapi.Query[model.Vector](t, v.Prometheus, query, v.End) {
				cluster := string(sample.Metric["cluster"])
				if got[cluster] == nil {
					got[cluster] = make(shares)
				}
				got[cluster][string(sample.Metric["result"])] = 100 * float64(sample.Value)
			}
			for cluster, d := range deployments {
				v.Cluster = cluster
				bars := v.Bars("Objective")
				for _, result := range []string{"met", "behind", "blocked", "unknown"} {
					share, found := got[cluster][result]
					if !found || math.Abs(share-d.want[result]) > 2 {
						t.Errorf("%s: %s is %.1f%% of the time, want %v%%", cluster, result, share, d.want[result])
					}
					if math.Abs(100*bars[result]-share) > 0.5 { // either of two equal replicas can be chosen
						t.Errorf("%s: the dashboard has %v for %s, and the recipe %v%%", cluster, bars[result], result, share)
					}
				}
			}
		})
	}
}
