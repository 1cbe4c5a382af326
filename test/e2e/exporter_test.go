package e2e

import (
	"bytes"
	"context"
	"math"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/version"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/internal/inprocess"
	"github.com/lso-exporter/lso-exporter/test/oracle"
	"github.com/lso-exporter/lso-exporter/web"
)

// exporter is the pipeline of the serve command on a test's clock. It sweeps on demand.
type exporter struct {
	t      testing.TB
	name   string
	period time.Duration
	now    func() time.Time
	client collector.Client
	runner *collector.Runner
	// configure reloads the settings of the judge, and objective is that of every group.
	configure func(config.Config)
	objective oracle.Objective
	routes    http.Handler
	mu        sync.Mutex
	sweeps    map[int64]sweepTime // by the millisecond of their end
	scrapes   []oracle.Scrape
	judged    bool // whether the oracle verifies the scrapes
	// startsStale exempts the first scrape from that.
	startsStale bool
}

// sweepTime is when a sweep began and ended.
type sweepTime struct{ began, ended time.Time }

// period is the default sweep interval.
const period = 10 * time.Second

// newExporter starts an exporter of a cluster.
func newExporter(t testing.TB, name string, client collector.Client, now func() time.Time, options collector.Options, page metrics.Options) *exporter {
	if options.Period == 0 {
		options.Period = period
	}
	page.Now, options.Now = now, now
	page.Fingerprint = "fingerprint"
	page.Build = version.Build{Version: "v0", Revision: "r", GoVersion: "go"}
	policy := condition.Policy{HeldAfter: options.LookUpAfter, StillAfter: options.StillAfter, CommitsLastRecord: options.Policy.CommitsLastRecord}
	e := &exporter{t: t, name: name, period: options.Period, now: now, client: client, judged: true, sweeps: map[int64]sweepTime{}}
	options.Policy.FetchEarly = func(string) lag.Limits { // as a reload arranges
		return lag.Limits{Offsets: lag.Count(e.objective.Offsets), Age: e.objective.Age}
	}
	pipeline := monitor.NewPipeline(client, options, judge.Options{Conditions: policy}, page)
	e.runner, e.configure = pipeline.Runner, pipeline.Configure
	e.runner.Subscribe(func(v *lag.View) {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.sweeps[v.Ended.UnixMilli()] = sweepTime{v.Started, v.Ended}
	})
	e.routes = web.NewHandler(web.Options{
		Metrics: pipeline.Exposition(), TelemetryPath: "/metrics", View: e.runner.View, Status: http.NotFoundHandler(), Now: now})
	return e
}

// sweep sweeps once and scrapes.
func (e *exporter) sweep() string {
	e.runner.Sweep(context.Background())
	return e.scrape()
}

// scrape scrapes the exporter, records the response for the oracle and returns
// it.
func (e *exporter) scrape() string {
	status, text := e.get("/metrics")
	if status != http.StatusOK {
		e.t.Errorf("GET /metrics: status %d: %s", status, text)
	}
	sc := oracle.Scrape{Exporter: e.name, At: e.now(), Period: e.period, Text: withoutHelp(text), Objective: e.objective}
	if m := lastSweep.FindStringSubmatch(text); m != nil {
		ended, err := strconv.ParseFloat(m[1], 64)
		if err != nil {
			e.t.Error(err)
		}
		e.mu.Lock()
		at, known := e.sweeps[int64(math.Round(ended*1000))]
		e.mu.Unlock()
		if !known {
			e.t.Errorf("the scrape is of a sweep that ended at %v, but no sweep did", ended)
		}
		sc.Start, sc.End = at.began, at.ended
	}
	e.scrapes = append(e.scrapes, sc)
	return text
}

// withoutHelp removes help texts and buckets, which are most of a scrape
// response.
func withoutHelp(text string) []byte {
	var b bytes.Buffer
	for line := range strings.Lines(text) {
		name, _, _ := strings.Cut(line, "{")
		if !strings.HasPrefix(line, "# HELP ") && !strings.HasSuffix(name, "_bucket") {
			b.WriteString(line)
		}
	}
	return b.Bytes()
}

// lastSweep begins with a literal, because a search for ^ is slow on a whole scrape.
var lastSweep = regexp.MustCompile(`\nlso_exporter_last_sweep_timestamp_seconds(?:\{.*\})? (\S+)\n`)

// get fetches a URL.
func (e *exporter) get(path string) (status int, body string) {
	response := httptest.NewRecorder()
	e.routes.ServeHTTP(response, httptest.NewRequest(http.MethodGet, path, nil))
	return response.Code, response.Body.String()
}

// judge verifies every scrape of the exporter with the oracle.
func (e *exporter) judge(acts []oracle.Act) {
	e.t.Helper()
	if !e.judged {
		return
	}
	truth, err := oracle.Learn(acts)
	if err != nil {
		e.t.Error(err)
		return
	}
	judge := oracle.NewJudge(truth)
	shown := 0
	for i, sc := range e.scrapes {
		if sc.End.IsZero() || (i == 0 && e.startsStale) {
			continue
		}
		for _, v := range judge.Judge(sc) {
			shown++
			if shown <= 10 {
				e.t.Errorf("oracle: %v", v)
			}
		}
	}
	if shown > 10 {
		e.t.Errorf("oracle: %d violations more", shown-10)
	}
}

// inProcess counts the requests to a simulated cluster, and can disturb them.
type inProcess struct {
	inprocess.Client
	// before, if set, is called before each request.
	before func()
	// impatient fails requests to a paused broker at once, so that a sweep
	// takes no time.
	impatient bool
	// throttle is the throttle time of every response.
	throttle time.Duration

	mu     sync.Mutex
	counts map[string]int // requests by API
}

// exporterClientID is the client ID of the exporter's requests.
const exporterClientID = "lso-exporter"

// newInProcess returns a client with the given seed brokers, or with all.
func newInProcess(cluster *simbroker.Cluster, seeds ...int32) *inProcess {
	return &inProcess{Client: inprocess.Client{Cluster: cluster, As: simbroker.Client{ID: exporterClientID}, Bootstrap: seeds}}
}

// Request implements collector.Client.
func (c *inProcess) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	if c.before != nil {
		c.before()
	}
	c.mu.Lock()
	if c.counts == nil {
		c.counts = map[string]int{}
	}
	c.counts[kmsg.NameForKey(req.Key())]++
	c.mu.Unlock()
	if c.impatient && c.Cluster.State(kafka.BrokerID(broker)) == simbroker.Paused {
		return nil, context.DeadlineExceeded
	}
	resp, err := c.Client.Request(ctx, broker, req)
	if r, ok := resp.(kmsg.SetThrottleResponse); ok && c.throttle > 0 {
		r.SetThrottle(int32(c.throttle.Milliseconds()))
	}
	return resp, err
}
