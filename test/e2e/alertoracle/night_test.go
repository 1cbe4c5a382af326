package alertoracle

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/alerting"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/test/internal/grafana"
	"github.com/lso-exporter/lso-exporter/test/internal/promapi"
	"github.com/lso-exporter/lso-exporter/test/internal/promserver"
)

// The times of the night that the dashboards show.
const (
	nightLearned  = 12 * minute // the exporters know both sinks
	incidentFrom  = 15 * minute // a transaction blocks billing, and refunds stops
	podsReplaced  = 24 * minute
	incidentUntil = 27 * minute
	troubleFrom   = 34 * minute // a transaction hangs, and some exporters fail
	nightEnds     = 42 * minute
)

// slowReaders is the number of healthy groups that always lag. They fill a "Top 10".
const slowReaders = 11

func nightWorkload(w *world) {
	orders, payments := w.topic("orders", partitions), w.initProducerFor("payments-7", hour)
	w.once(incidentFrom, func() {
		payments.begin("orders")
		orders.hung = payments.write("orders") - 1
	})
	w.once(incidentUntil, func() {
		orders.hung = 0
		payments.end(true)
	})
	orders.fed(func() int { return 10 }).groupNamed("billing").serves(plenty, always)
	w.busy("returns", 1).consumer("refunds", w.unless(at(plenty), at(frozen), incidentFrom, incidentUntil))

	ledger := w.topic("ledger", partitions)
	w.once(troubleFrom, func() { ledger.hang("zombie") })

	w.sink("visits", minute, transactionTimeout, func() int { return 1 })
	w.sink("archive", 3*minute, transactionTimeout, func() int { return 1 })
	w.busy("events", partitions).groupNamed("flink").checkpoints(minute)
	clicks := w.busy("clicks", 1)
	for i := range slowReaders {
		clicks.groupNamed(fmt.Sprint("slow-", i)).until(w.tick, func(g *group) {
			g.attend(true)
			g.seek(0, max(g.at[0], clicks.end[0]-20))
		})
	}

	w.topic("quotes", partitions)
	pricing := w.initProducer("pricing-0")
	w.each(func() {
		pricing.begin("quotes")
		pricing.write("quotes")
		pricing.end(!w.every(3 * w.tick))
	})
	w.each(func() { w.sim.Advance(100 * time.Millisecond) }) // the markers are written
}

// A watcher is one exporter process of the night. Each deployment has a cluster name of its own.
type watcher struct {
	cluster, instance, settings string
	job                         string        // the cluster by default
	from, until                 time.Duration // 0 for the whole night
	// Its requests of these APIs fail from a time on.
	failing   []kmsg.Key
	failsFrom time.Duration
	withRules bool

	*world
	pipeline *monitor.Pipeline
}

func nightWatchers() []*watcher {
	const late = troubleFrom - 3*minute
	const compactSidecar = "SCOPE_KIND=auto GRANULARITY=compact "
	everything := []kmsg.Key{kmsg.Metadata, kmsg.ListOffsets, kmsg.OffsetFetch}
	return []*watcher{
		{cluster: "default", settings: "COLLECTORS_TXNLOG=true"},
		{cluster: "compact", settings: "GRANULARITY=compact"},
		{cluster: "topics", settings: "GRANULARITY=topic"},
		{cluster: "no-offsets", settings: "COLLECTORS_OFFSETS=false TOPICS_INCLUDE=orders COLLECTORS_TRANSACTIONS=false", until: 2 * minute},
		{cluster: "unidentified", settings: "COLLECTORS_TRANSACTIONS=false TOPICS_INCLUDE=orders", until: incidentUntil},

		{cluster: "shards", instance: "0", settings: "GRANULARITY=compact SHARD_COUNT=3 SHARD_INDEX=0"},
		{cluster: "shards", instance: "1", settings: "GRANULARITY=compact SHARD_COUNT=3 SHARD_INDEX=1"},
		{cluster: "shards", instance: "2", settings: "GRANULARITY=compact SHARD_COUNT=3 SHARD_INDEX=2"},

		{cluster: "replicas", instance: "steady"},
		{cluster: "replicas", instance: "brief", from: podsReplaced, until: incidentUntil},

		{cluster: "sidecars", instance: "old", settings: "SCOPE_KIND=auto GROUPS_INCLUDE=billing", until: podsReplaced},
		{cluster: "sidecars", instance: "new", settings: "SCOPE_KIND=auto GROUPS_INCLUDE=billing", from: podsReplaced},
		{cluster: "sidecars", instance: "first", settings: "SCOPE_KIND=auto GROUPS_INCLUDE=refunds|.*-reader"},
		{cluster: "sidecars", instance: "second", settings: "SCOPE_KIND=auto GROUPS_INCLUDE=refunds"},
		{cluster: "sidecars", instance: "finished", from: late, until: late + 90*time.Second, failing: everything},
		{cluster: "sidecars", instance: "walled", from: troubleFrom, failing: everything},

		// Only the owner recognizes a member. All others watch their topics as a whole.
		{cluster: "pods", instance: "owner", settings: compactSidecar + "GROUPS_INCLUDE=billing SCOPE_CLIENT_ID=.*"},
		{cluster: "pods", instance: "new", settings: compactSidecar + "GROUPS_INCLUDE=billing", from: podsReplaced},
		{cluster: "pods", instance: "first", settings: compactSidecar + "GROUPS_INCLUDE=refunds|.*-reader"},
		{cluster: "pods", instance: "second", settings: compactSidecar + "GROUPS_INCLUDE=refunds"},
		{cluster: "pods", instance: "producer-0", settings: compactSidecar + "TOPICS_INCLUDE=orders"},
		{cluster: "pods", instance: "producer-1", settings: compactSidecar + "TOPICS_INCLUDE=orders"},
		{cluster: "flink", instance: "0", settings: compactSidecar + "GROUPS_INCLUDE=flink TOPICS_INCLUDE=events|visits"},
		{cluster: "flink", instance: "1", settings: compactSidecar + "GROUPS_INCLUDE=flink TOPICS_INCLUDE=events|visits"},

		// The first limit has room for the incident, and the others for no detail.
		{cluster: "limited", settings: "SAMPLE_LIMIT=1000"},
		{cluster: "full", settings: "SAMPLE_LIMIT=1 TOPICS_INCLUDE=orders|returns"},
		{cluster: "full-producer", settings: "SAMPLE_LIMIT=1 SCOPE_KIND=auto TOPICS_INCLUDE=orders"},
		{cluster: "full-pod", instance: "full", settings: "SAMPLE_LIMIT=1 SCOPE_KIND=auto GROUPS_INCLUDE=billing|refunds"},
		{cluster: "full-pod", instance: "healthy", settings: "SCOPE_KIND=auto GROUPS_INCLUDE=slow-0"},

		{cluster: "blind", from: late, failing: everything, failsFrom: troubleFrom, withRules: true},
		{cluster: "partial", settings: "TOPICS_INCLUDE=orders", from: late, failing: []kmsg.Key{kmsg.OffsetFetch}, failsFrom: troubleFrom},
		{cluster: "vanished", settings: "TOPICS_INCLUDE=orders", until: troubleFrom, withRules: true},
	}
}

// Request implements collector.Client.
func (e *watcher) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	if e.now >= e.failsFrom && slices.Contains(e.failing, kmsg.Key(req.Key())) {
		return nil, io.ErrUnexpectedEOF
	}
	return e.world.Request(ctx, broker, req)
}

// watch sweeps and is scraped, if the process runs now.
func (e *watcher) watch(w *world, db *database) {
	if !w.within(e.from, cmp.Or(e.until, never)) {
		return
	}
	if e.pipeline == nil {
		e.world = w
		e.pipeline = monitor.NewSerialPipeline(e, settings(w.t, append(strings.Fields(e.settings), "CLUSTER="+e.cluster)...), w.sim.Now)
	}
	e.pipeline.Runner.Sweep(w.t.Context())
	if w.every(db.step) {
		db.scrape(w.t, e.pipeline, fmt.Sprintf("job=%q,instance=%q", cmp.Or(e.job, e.cluster), cmp.Or(e.instance, "only")), w.start, w.now)
	}
}

// A night is a Prometheus that has the scrapes of all watchers.
type night struct {
	prometheus string
	start      time.Time
}

func recordNight(t *testing.T) night {
	rules := alerting.PrometheusRules(alerting.All("", settings(t).Alerts))
	plain, ruled := databaseOf(t, rules, scrapeInterval, nightEnds), databaseOf(t, rules, scrapeInterval, nightEnds)
	for _, m := range metrics.Catalogue() {
		plain.queried[m.Name] = true
		ruled.queried[m.Name] = m.Name != "lso_exporter_cluster_info" // see databaseOf
	}
	w, watchers := newWorld(t, layout{}, sweepInterval), nightWatchers()
	nightWorkload(w)
	for range w.ticks(nightEnds) {
		for _, e := range watchers {
			if e.withRules {
				e.watch(w, ruled)
			} else {
				e.watch(w, plain)
			}
		}
	}
	ruled.addAlerts(t)
	server := promserver.Server{Dir: t.TempDir(), Flags: []string{"--web.enable-remote-write-receiver"}}
	n := night{server.Start(t), w.start.Truncate(time.Second)}
	promapi.Write(t, n.prometheus, n.start, scrapeInterval, append(n.seriesOf(t, plain), n.seriesOf(t, ruled)...))
	return n
}

// addAlerts evaluates the rules, and stores their series ALERTS.
func (db *database) addAlerts(t *testing.T) {
	db.verdicts.from = never // other tests compare the rules with the exporters
	for _, a := range db.alerts(t) {
		a.labels["alertstate"] = "firing"
		db.fired(a, min(a.to, db.length+db.step))
	}
}

var labelPair = regexp.MustCompile(`(\w+)=("(?:[^"\\]|\\.)*")`)

// seriesOf converts series from promtool's notation and time.
func (n night) seriesOf(t *testing.T, db *database) (all []promapi.Series) {
	for text, values := range db.series {
		name, _, _ := strings.Cut(text, "{")
		s := promapi.Series{Labels: map[string]string{"__name__": name}, Values: slices.Clone(values)}
		for _, pair := range labelPair.FindAllStringSubmatch(text, -1) {
			value, err := strconv.Unquote(pair[2])
			if err != nil {
				t.Fatal(err)
			}
			s.Labels[pair[1]] = value
		}
		if strings.HasSuffix(name, "_timestamp_seconds") {
			for i := range s.Values {
				s.Values[i] += float64(n.start.Unix())
			}
		}
		all = append(all, s)
	}
	return all
}

// open shows the last hour of a deployment, at a time of the night.
func (n night) open(t *testing.T, uid, cluster string, at time.Duration) grafana.View {
	return grafana.View{
		T: t, Prometheus: n.prometheus, Scrape: scrapeInterval, Panels: grafana.Panels(t, uid),
		End: n.start.Add(at), Range: hour, Step: scrapeInterval, Cluster: cluster,
	}
}
