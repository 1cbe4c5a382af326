package histories

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/internal/version"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/test/oracle"
)

// exporter is one in-process run of the exporter, with its collector and its metrics.
type exporter struct {
	*actor
	life    string
	runner  *collector.Runner
	page    *metrics.Exposition
	began   time.Time // of the last sweep
	ended   time.Time
	scrapes *[]oracle.Scrape

	fault fault               // of the current sweep
	muted map[int32]time.Time // until when each broker throttles
	lost  oracle.Lost         // in the last sweep
}

// sweepPeriod is the average interval between sweeps.
const sweepPeriod = 5 * time.Second

// objective is that of every group. It is short, so that histories miss it.
var objective = oracle.Objective{Offsets: 200, Age: 15 * time.Second}

// newExporter starts the exporter.
func (a *actor) newExporter(n int, scrapes *[]oracle.Scrape) *exporter {
	now := a.sim.Now
	e := &exporter{actor: a, life: fmt.Sprintf("%s-%d", a.name, n), scrapes: scrapes, muted: map[int32]time.Time{}}
	policy := condition.Policy{HeldAfter: 2 * time.Second, StillAfter: 20 * time.Second}
	measured := func(string) (condition.Objective, bool) {
		return condition.Objective{Offsets: objective.Offsets, Age: objective.Age}, true
	}
	var limits lag.Limits
	if n%2 == 1 { // the others fetch as by default
		limits = lag.Limits{Offsets: lag.Count(objective.Offsets), Age: objective.Age}
	}
	pipeline := monitor.NewPipeline(e, collector.Options{
		Period: sweepPeriod, LookUpAfter: policy.HeldAfter, StillAfter: policy.StillAfter, Serial: true, Now: now,
		CensusPeriod: 15 * time.Second, AuditPeriod: time.Minute, Random: a.random.Float64,
		Policy: lag.Policy{FetchEarly: func(string) lag.Limits { return limits }},
	}, judge.Options{Conditions: policy, Objectives: measured}, metrics.Options{Now: now, MemberLag: true, Fingerprint: "fingerprint", Build: version.Build{Version: "v0", Revision: "r", GoVersion: "go"}})
	e.runner, e.page = pipeline.Runner, pipeline.Exposition()
	e.runner.Subscribe(func(v *lag.View) { e.began, e.ended = v.Started, v.Ended })
	return e
}

// Seeds implements collector.Client.
func (e *exporter) Seeds() []int32 { return []int32{1, 2, 3} }

// Request implements collector.Client.
func (e *exporter) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	timeout := patience
	if deadline, ok := ctx.Deadline(); ok {
		timeout = time.Until(deadline)
	}
	till := e.sim.Now().Add(timeout)
	e.pause(min(max(e.muted[broker].Sub(e.sim.Now()), 0), timeout))
	resp, err := e.request(broker, req.GetVersion(), req, max(till.Sub(e.sim.Now()), 0))
	if err == nil && e.fault.hits(broker, req) {
		return e.disturb(broker, resp, till)
	}
	if err != nil && !e.sim.Now().Before(till) {
		return nil, context.DeadlineExceeded
	}
	return resp, err
}

// observe sweeps and scrapes until the history ends, and once afterwards. It restarts the exporter
// at random.
func (a *actor) observe(scrapes *[]oracle.Scrape) {
	e := a.newExporter(0, scrapes)
	for n := 1; ; {
		over := a.over
		e.sweep()
		if over {
			return
		}
		a.pause(a.some(sweepPeriod/10, sweepPeriod*17/10))
		if a.chance(4) {
			e.scrape() // the same view again
		}
		if a.chance(20) {
			e = a.newExporter(n, scrapes)
			n++
		}
	}
}

func (e *exporter) sweep() {
	e.lost = oracle.Lost{}
	if !e.over && e.chance(3) {
		e.fault = e.randomFault()
	}
	e.runner.Sweep(context.Background())
	e.fault = fault{}
	e.scrape()
	if e.chance(8) {
		e.runner.Audit(context.Background())
	}
}

// scrape records a scrape response for the oracle.
func (e *exporter) scrape() {
	w := httptest.NewRecorder()
	e.page.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	if w.Code != http.StatusOK {
		e.t.Errorf("%s: status %d: %s", e.life, w.Code, w.Body)
	}
	text := withoutHelp(w.Body.Bytes())
	e.logf("%s: a page of %d bytes, SHA-256 %x, of [%v, %v]", e.life, len(text), sha256.Sum256(text), e.began.Sub(epoch), e.ended.Sub(epoch))
	if e.ended.IsZero() {
		return
	}
	*e.scrapes = append(*e.scrapes, oracle.Scrape{Exporter: e.life, Start: e.began, End: e.ended, At: e.sim.Now(), Period: e.runner.View().Period, Lost: e.lost, Text: text, Objective: objective})
}

// withoutHelp removes help texts and buckets, which are most of a scrape response.
func withoutHelp(page []byte) []byte {
	var b bytes.Buffer
	for line := range strings.Lines(string(page)) {
		name, _, _ := strings.Cut(line, "{")
		if !strings.HasPrefix(line, "# HELP ") && !strings.HasSuffix(name, "_bucket") {
			b.WriteString(line)
		}
	}
	return b.Bytes()
}
