package alertoracle

import (
	"context"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/alerting"
	"github.com/lso-exporter/lso-exporter/internal/monitor"
	"github.com/lso-exporter/lso-exporter/simbroker"
)

// Seeds implements collector.Client.
func (w *world) Seeds() []int32 { return []int32{1} }

// Request implements collector.Client.
func (w *world) Request(ctx context.Context, _ int32, req kmsg.Request) (kmsg.Response, error) {
	if w.blind() {
		return nil, io.ErrUnexpectedEOF
	}
	w.requested(req.Key())
	return w.sim.RequestBy(context.WithoutCancel(ctx), simbroker.Client{User: w.user}, 1, req)
}

// play runs a story and returns its scrapes.
func play(t *testing.T, s *story) *database {
	c := settings(t, s.settings...)
	rules := s.rules
	if rules == nil {
		rules = alerting.PrometheusRules(alerting.All(c.Cluster, c.Alerts))
	}
	db := databaseOf(t, rules, s.scrape, s.length)
	if s.rules != nil {
		db.verdicts.from = never // released and plain rules have their own verdicts
	}
	for series, value := range s.foreign {
		for at := time.Duration(0); at <= s.length; at += s.scrape {
			db.add(series, at, value)
		}
	}
	tick := max(10*time.Second, c.Sweep.Interval)
	var w *world
	if s.describeOnly {
		const user = "exporter"
		w = newWorld(startClusterWithACLs(t, user), tick)
		w.user = user
	} else {
		w = newWorld(startCluster(t), tick)
	}
	s.setup(w)
	pipeline, instance := monitor.NewSerialPipeline(w, c, w.sim.Now), 0
	for range w.ticks(s.length) {
		if w.absent() {
			pipeline = nil
			continue
		}
		if pipeline == nil || w.restarts() {
			pipeline = monitor.NewSerialPipeline(w, c, w.sim.Now)
			instance++
		}
		if w.every(c.Sweep.Interval) {
			pipeline.Runner.Sweep(t.Context())
			w.swept(pipeline)
		}
		if w.every(s.scrape) {
			db.scrape(t, pipeline, fmt.Sprintf(`job="exporter",instance="%d"`, instance), w.start, w.now)
		}
	}
	return db
}
