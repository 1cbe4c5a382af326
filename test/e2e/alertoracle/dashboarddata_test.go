package alertoracle

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/test/internal/grafana"
	"github.com/lso-exporter/lso-exporter/test/internal/promapi"
	"github.com/lso-exporter/lso-exporter/test/internal/promserver"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// A scrapeJob is the way in which a Prometheus scrapes, and what it has scraped.
type scrapeJob struct {
	interval time.Duration
	// native keeps a histogram's native buckets, if it has any, instead of its classic series.
	native bool
	// only lists the metrics to keep; nil for all.
	only []string

	series map[string]*promapi.Series
}

// scrapeJobs returns the jobs with which the dashboards must work.
func scrapeJobs() (jobs []*scrapeJob) {
	for _, interval := range []time.Duration{15 * time.Second, minute} {
		for _, native := range []bool{false, true} {
			jobs = append(jobs, &scrapeJob{interval: interval, native: native, series: make(map[string]*promapi.Series)})
		}
	}
	return jobs
}

func (j *scrapeJob) String() string { return fmt.Sprintf("every %v, native %t", j.interval, j.native) }

// scrape stores an exporter's metrics, if a scrape is due at that time.
func (j *scrapeJob) scrape(t *testing.T, instance string, e *metrics.Exposition, now time.Duration) {
	if now%j.interval != 0 {
		return
	}
	families, done, err := e.Gather()
	if err != nil {
		t.Fatal(err)
	}
	defer done()
	for _, family := range families {
		if j.only != nil && !slices.Contains(j.only, family.GetName()) {
			continue
		}
		for _, m := range family.Metric {
			labels := map[string]string{"job": "lso-exporter", "instance": instance}
			for _, l := range m.Label {
				labels[l.GetName()] = l.GetValue()
			}
			j.store(family.GetName(), labels, m, int(now/j.interval))
		}
	}
}

// store adds a metric to the scrape with an index.
func (j *scrapeJob) store(name string, labels map[string]string, m *dto.Metric, index int) {
	value := func(name string, v float64) {
		s := j.seriesOf(name, labels)
		s.Values = append(append(s.Values, slices.Repeat([]float64{math.NaN()}, index-len(s.Values))...), v)
	}
	switch h := m.Histogram; {
	case h == nil:
		value(name, m.Gauge.GetValue()+m.Counter.GetValue())
	case j.native && h.Schema != nil:
		s := j.seriesOf(name, labels)
		s.Histograms = append(append(s.Histograms, make([]*dto.Histogram, index-len(s.Histograms))...), h)
	default:
		value(name+"_sum", h.GetSampleSum())
		value(name+"_count", float64(h.GetSampleCount()))
		for _, b := range h.Bucket {
			labels["le"] = strconv.FormatFloat(b.GetUpperBound(), 'g', -1, 64)
			value(name+"_bucket", float64(b.GetCumulativeCount()))
		}
		labels["le"] = "+Inf"
		value(name+"_bucket", float64(h.GetSampleCount()))
	}
}

func (j *scrapeJob) seriesOf(name string, labels map[string]string) *promapi.Series {
	labels["__name__"] = name
	key := fmt.Sprint(labels)
	if j.series[key] == nil {
		j.series[key] = &promapi.Series{Labels: maps.Clone(labels)}
	}
	return j.series[key]
}

// serve starts a Prometheus with the job's scrapes, of which the first is shortly after epoch.
func (j *scrapeJob) serve(t *testing.T) (address string) {
	// Scrapes are not aligned with the steps of a graph. If they were, a window of one interval would hold two.
	const offset = 7 * time.Second
	server := promserver.Server{Dir: t.TempDir(), Flags: []string{"--web.enable-remote-write-receiver"}}
	if j.native {
		server.Flags = append(server.Flags, "--enable-feature=native-histograms")
	}
	address = server.Start(t)
	var all []promapi.Series
	for _, s := range j.series {
		all = append(all, *s)
	}
	// Prometheus rejects samples that are an hour older than the first one that it gets.
	begin := func(s promapi.Series) int {
		return slices.IndexFunc(s.Values, func(v float64) bool { return !math.IsNaN(v) })
	}
	slices.SortFunc(all, func(a, b promapi.Series) int { return begin(a) - begin(b) })
	promapi.Write(t, address, epoch.Add(offset), j.interval, all)
	return address
}

// everyProblem gives each panel something to show, from troubleStarts on.
func everyProblem(w *world, troubleStarts time.Duration) {
	ledger := w.busy("ledger", partitions)
	ledger.groupNamed("bookkeeping").serves(plenty, always)
	w.once(troubleStarts, func() { ledger.hang("zombie") })
	w.topic("orders", partitions).groupNamed("billing").serves(plenty, always)
	payments := w.initProducerFor("payments-7", hour)
	w.once(troubleStarts, func() {
		payments.begin("orders")
		payments.write("orders")
	})

	w.busy("returns", 1).consumer("refunds", w.unless(at(plenty), at(frozen), troubleStarts, never))
	backlog := w.busy("backlog", 1)
	w.once(troubleStarts, func() { backlog.write(2000) })
	backlog.groupNamed("recovering").serves(12, always)

	w.sink("visits", minute, transactionTimeout, func() int { return 1 })
	w.topic("quotes", partitions)
	w.each(func() {
		if w.every(minute) { // each of its transactions times out
			p := w.initProducerFor("pricing-0", 10*time.Second)
			p.begin("quotes")
			p.write("quotes")
		}
	})
	w.each(func() { w.sim.Advance(100 * time.Millisecond) }) // the markers are written
}

// Every query of every dashboard has data, and no graph has a gap, with Grafana's default data source.
func TestEveryPanelHasData(t *testing.T) {
	promtool.Require(t)
	t.Parallel()
	// The end is a step of every time range. From steadyFrom on, all problems show.
	const troubleStarts, steadyFrom, end = 5 * minute, 20 * minute, 30 * minute
	jobs, w := scrapeJobs(), newWorld(t, layout{}, 15*time.Second)
	everyProblem(w, troubleStarts)
	exporter := monitor.NewSerialPipeline(w, settings(t, "CLUSTER=shop", "SWEEP_INTERVAL=15s", "GROUPS_MEMBER_LAG=true", "ALERTS_GROUP_LAG=billing - 1m"), w.sim.Now)
	w.requested = func(int16) { w.sim.Advance(time.Millisecond) } // a sweep takes time
	exporter.Runner.Audit(t.Context())
	for now := range w.ticks(end) {
		exporter.Runner.Sweep(t.Context())
		for _, j := range jobs {
			j.scrape(t, "only", exporter.Exposition(), now)
		}
	}
	for _, j := range jobs {
		t.Run(j.String(), func(t *testing.T) {
			v := grafana.View{T: t, Prometheus: j.serve(t), Scrape: grafana.DefaultScrape, End: epoch.Add(end)}
			for _, v.Range = range []time.Duration{5 * minute, hour, 6 * hour, day, 7 * day} {
				v.Step = v.AutomaticStep()
				for _, uid := range []string{overviewUID, groupsUID, transactionsUID, healthUID} {
					v.Panels = grafana.Panels(t, uid)
					for _, gap := range v.Gaps(epoch.Add(steadyFrom)) {
						t.Errorf("%s, last %v: %s", uid, v.Range, gap)
					}
				}
			}
		})
	}
}

// Each duration has a cluster of its own, in which all transactions take that long.
func TestGraphOfTransactionDurationIsWithinAThird(t *testing.T) {
	promtool.Require(t)
	t.Parallel()
	const end = 5 * minute
	jobs, durations := scrapeJobs(), make(map[string]time.Duration)
	// A quantile errs most just above the bound of a bucket.
	for d := 90*time.Second + time.Millisecond; d < 10*minute+time.Second; d += 5 * time.Second {
		cluster := fmt.Sprint("takes-", d.Milliseconds())
		durations[cluster] = d
		e := metrics.NewExposition(metrics.Options{Cluster: cluster, Now: func() time.Time { return epoch }})
		for now := time.Duration(0); now <= end; now += grafana.DefaultScrape {
			ended := lag.EndedTransaction{Application: "sink", Result: lag.Committed, Duration: lag.KnownInt(d)}
			view := &lag.View{Ended: epoch, TransactionLog: &lag.TransactionLog{Ended: []lag.EndedTransaction{ended}, Applications: []string{"sink"}}}
			e.Publish(judge.New(judge.Options{}).Next(view))
			for _, j := range jobs {
				j.scrape(t, cluster, e, now)
			}
		}
	}
	for _, j := range jobs {
		t.Run(j.String(), func(t *testing.T) {
			v := grafana.View{T: t, Prometheus: j.serve(t), Scrape: grafana.DefaultScrape, Panels: grafana.Panels(t, transactionsUID), End: epoch.Add(end), Range: end}
			v.Step = v.AutomaticStep()
			for cluster, d := range durations {
				v.Cluster = cluster
				if got := v.Peaks("Transaction duration (p99)")["sink"].Value; math.Abs(got-d.Seconds()) > d.Seconds()/3 {
					t.Errorf("transactions of %v have a p99 of %.0f s", d, got)
				}
			}
		})
	}
}
