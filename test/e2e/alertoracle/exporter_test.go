package alertoracle

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// exporter is one process. Each exporter has a new instance name, like a new pod.
type exporter struct {
	*history
	*monitor.Pipeline
	target   string
	reports  *diagnose.Watch // of a standalone exporter
	recorded recorded
	failing  kmsg.Key // the API that fails in this sweep; Produce for none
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
	const compactEvery, limitedEvery = 3, 4 // seeds
	if h.seed%limitedEvery == 0 {
		page.SampleLimit = 1 // only the alerts and the totals
	}
	if h.seed%compactEvery == 0 {
		page.Granularity = metrics.Compact
	}
	e.Pipeline = monitor.NewPipeline(e, options, h.judging(), page)
	if !sidecar {
		e.reports = diagnose.NewWatch(diagnose.Options{Unending: true, HeldAfter: sweepInterval, StillAfter: time.Minute})
		e.Runner.Subscribe(func(*lag.View) { e.reports.See(e.Last()) }) // after the pipeline's own subscriber
	}
	return e
}

// judging returns the configured policy of conditions, with the default options of alerts.
func (h *history) judging() judge.Options {
	return judge.Options{Conditions: monitor.Policy(h.config)}
}

// Request implements collector.Client.
func (e *exporter) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	if req.Key() == e.failing.Int16() {
		return nil, io.ErrUnexpectedEOF
	}
	return e.world.Request(ctx, broker, req)
}

func (e *exporter) sweep() {
	apis := []kmsg.Key{kmsg.Metadata, kmsg.ListGroups, kmsg.ConsumerGroupDescribe, kmsg.OffsetFetch, kmsg.ListOffsets, kmsg.DescribeProducers, kmsg.Fetch}
	e.failing = kmsg.Produce
	if e.random.Float64() < e.gaps {
		e.failing = apis[e.random.IntN(len(apis))]
	}
	e.Runner.Sweep(e.t.Context())
	e.recorded.check(e.t, e.Last(), e.config.GroupStates.StillAfter)
	e.sweeps++
	if !e.Runner.View().Complete() {
		e.incomplete++
	}
	if e.Runner.View().Outages.Unreachable() {
		e.outages = append(e.outages, e.now)
	}
}

func (e *exporter) scrape(db *database) {
	if e.random.Float64() < e.gaps/5 {
		db.add("up{"+e.target+"}", e.now, 0)
		return
	}
	db.scrape(e.t, e.Pipeline, e.target, e.start, e.now)
}
