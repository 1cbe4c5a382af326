package alertoracle

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/monitor"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
)

const (
	length         = 2 * time.Hour
	sweepInterval  = 10 * time.Second
	scrapeInterval = 30 * time.Second
)

var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// history is one seeded run. Its two deployments are two clusters to Prometheus.
type history struct {
	*world
	config    config.Config
	seed      int
	random    *rand.Rand
	gaps      float64 // share of sweeps with a failed request
	pipelines []*pipeline
	job       *job // nil for none
	readers   []*reader
	restarts  []time.Duration

	sweeps, incomplete int
	outages            []time.Duration // the sweeps to which no broker responded
}

func (h *history) cluster(sidecars bool) string {
	if sidecars {
		return fmt.Sprint("sidecars-", h.seed)
	}
	return fmt.Sprint("standalone-", h.seed)
}

func (h *history) String() string {
	text := fmt.Sprintf("seed %d: restarts at %v, %d of %d sweeps incomplete", h.seed, h.restarts, h.incomplete, h.sweeps)
	for _, p := range h.pipelines {
		text += "\n  " + p.String()
	}
	if h.job != nil {
		text += "\n  " + h.job.String()
	}
	for _, r := range h.readers {
		text += "\n  " + r.String()
	}
	return text
}

// settings loads a configuration from environment variables without their prefix.
func settings(t *testing.T, variables ...string) config.Config {
	variables = slices.Clone(variables)
	for i := range variables {
		variables[i] = "LSO_EXPORTER_" + variables[i]
	}
	loaded, err := config.Load(config.Sources{Environment: variables, Offline: true})
	if err != nil {
		t.Fatal(err)
	}
	c, err := loaded.ValidatedOffline()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// run runs the history of a seed and stores its scrapes.
func run(t *testing.T, seed int, db *database) *history {
	h := &history{world: &world{client: startCluster(t), tick: time.Second}, config: settings(t, declarations...), seed: seed, random: rand.New(rand.NewPCG(uint64(seed), 0))}
	h.gaps = 0.1 * h.random.Float64()
	h.pipelines = []*pipeline{newPipeline(h.world, "steady", healthy, h.random)}
	for i, name := range []string{"orders", "ledger"} {
		h.pipelines = append(h.pipelines, newPipeline(h.world, name, incidents[(2*seed+i)%len(incidents)], h.random))
	}
	if db.jobs {
		h.job = newJob(h.world, habits[seed%len(habits)], rand.New(rand.NewPCG(uint64(seed), 1)))
	}
	var exporters []*exporter
	up, down := time.Duration(0), between(h.random, time.Minute, time.Hour)
	for now := range h.ticks(length) {
		switch now {
		case up:
			exporters = []*exporter{h.newExporter(""), h.newExporter(pod(0)), h.newExporter(pod(1))}
		case down:
			exporters, h.restarts = nil, append(h.restarts, now)
			up, down = now+between(h.random, time.Second, time.Minute), now+between(h.random, 25*time.Minute, time.Hour)
		}
		for _, p := range h.pipelines {
			p.step(now)
			if exporters == nil {
				p.commits.watched, p.checkpoints.watched = false, false
			}
		}
		if h.job != nil {
			h.job.step(now, exporters != nil)
		}
		for _, p := range h.pipelines {
			h.diagnoseOnce(db, p, now)
		}
		for _, e := range exporters {
			if (now-up)%sweepInterval == 0 {
				e.sweep()
			}
			if now%scrapeInterval == 0 {
				e.scrape(db, now)
				e.report(db, now)
			}
		}
	}
	return h
}

// exporter is one process. Each has a new instance name, like a new pod.
type exporter struct {
	*history
	*monitor.Pipeline
	target  string
	reports *diagnose.Watch // of a standalone exporter
	failing kmsg.Key        // the API that fails in this sweep; Produce for none
}

// newExporter starts the sidecar of a pod, or a standalone exporter for "".
func (h *history) newExporter(pod string) *exporter {
	sidecar := pod != ""
	e := &exporter{history: h, target: fmt.Sprintf(`job=%q,instance="%s:%d"`, h.cluster(sidecar), pod, len(h.restarts))}
	options := collector.Options{Serial: true, Now: h.sim.Now, Application: func(id string) string { return strings.Split(id, "-")[0] }}
	options.Policy = lag.Policy{CommitInterval: h.config.GroupStates.CommitIntervals.Of, CommitsLastRecord: func(group string) bool { return group == "legacy" }}
	if sidecar {
		options.Assigned = func(m lag.Member) bool { return m.ClientID == pod }
	} else {
		options.TransactionLog, options.CensusPeriod = true, time.Minute
	}
	page := metrics.Options{Cluster: h.cluster(sidecar), Scoped: sidecar, Now: h.sim.Now}
	if h.seed%3 == 0 {
		page.Granularity = metrics.Compact
	}
	e.Pipeline = monitor.NewPipeline(e, options, page)
	e.SetPolicy(monitor.Policy(h.config))
	if !sidecar {
		e.reports = diagnose.NewWatch(diagnose.Options{Unending: true, Judge: e.Judge, Alerts: e.Alerts, HeldAfter: sweepInterval, StillAfter: time.Minute})
		e.Runner.Subscribe(e.reports.See)
	}
	return e
}

// Seeds implements collector.Client.
func (e *exporter) Seeds() []int32 { return []int32{1} }

// Request implements collector.Client.
func (e *exporter) Request(ctx context.Context, _ int32, req kmsg.Request) (kmsg.Response, error) {
	if req.Key() == e.failing.Int16() {
		return nil, io.ErrUnexpectedEOF
	}
	return e.sim.Request(context.WithoutCancel(ctx), 1, req)
}

func (e *exporter) sweep() {
	apis := []kmsg.Key{kmsg.Metadata, kmsg.ListGroups, kmsg.ConsumerGroupDescribe, kmsg.OffsetFetch, kmsg.ListOffsets, kmsg.DescribeProducers, kmsg.Fetch}
	e.failing = kmsg.Produce
	if e.random.Float64() < e.gaps {
		e.failing = apis[e.random.IntN(len(apis))]
	}
	e.Runner.Sweep(e.t.Context())
	e.sweeps++
	if !e.Runner.View().Complete() {
		e.incomplete++
	}
	if e.Runner.View().Outages.Unreachable() {
		e.outages = append(e.outages, e.now)
	}
}

func (e *exporter) scrape(db *database, now time.Duration) {
	if e.random.Float64() < e.gaps/5 {
		db.add("up{"+e.target+"}", now, 0)
		return
	}
	db.scrape(e.t, e.Pipeline, e.target, e.start, now)
}

// scrape stores the metrics that the rules read. start is the time 0.
func (db *database) scrape(t *testing.T, p *monitor.Pipeline, target string, start time.Time, now time.Duration) {
	db.add("up{"+target+"}", now, 1)
	db.verdicts.record(p, now, db.step)
	families, _, err := p.Exposition().Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		if !db.queried[family.GetName()] {
			continue
		}
		for _, m := range family.Metric {
			series := family.GetName() + "{" + target
			for _, l := range m.Label {
				series += "," + l.GetName() + "=" + strconv.Quote(l.GetValue())
			}
			value := m.Gauge.GetValue() + m.Counter.GetValue()
			if strings.HasSuffix(family.GetName(), "_timestamp_seconds") {
				value -= float64(start.Unix()) // promtool's time starts at 0
			}
			db.add(series+"}", now, value)
		}
	}
}
