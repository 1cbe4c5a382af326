// Package monitor watches one Kafka cluster. It turns a configuration into a
// client, a collector, metrics and reports.
package monitor

import (
	"context"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/version"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/web"
	"github.com/lso-exporter/lso-exporter/web/incident"
	"github.com/lso-exporter/lso-exporter/web/recent"
)

// A Monitor watches one cluster. Its methods are not safe for concurrent use; the
// handlers that it returns are.
type Monitor struct {
	logger   zerolog.Logger
	logName  atomic.Pointer[string]
	sweepLog *sweepLog
	onView   func(*lag.View)

	config    config.Config
	kafka     *collector.Kafka
	pipeline  *Pipeline
	reports   *reports
	incidents incident.History
	recent    recent.History
	cost      seriesCost
	overflow  overflowLog
	unapplied unapplied
	hidden    hiddenTopics
	suggested suggestions

	sweeps     sync.WaitGroup
	stopSweeps context.CancelFunc
}

// New returns a monitor without connecting to the cluster. If onView is not nil,
// it is called with every view.
func New(c config.Config, logger zerolog.Logger, onView func(*lag.View)) (*Monitor, error) {
	m := &Monitor{onView: onView, config: c, stopSweeps: func() {}}
	m.logger = logger.Hook(zerolog.HookFunc(func(e *zerolog.Event, _ zerolog.Level, _ string) {
		if name := m.logName.Load(); name != nil && *name != "" {
			e.Str("cluster", *name)
		}
	}))
	m.sweepLog = &sweepLog{logger: m.logger}
	var err error
	if m.kafka, err = NewKafka(c, m.warn); err != nil {
		return nil, err
	}
	m.pipeline = NewPipeline(m.kafka, m.collectorOptions(), judgeOptions(c), expositionOptions(c))
	m.pipeline.warn = m.warn
	m.pipeline.readsOutcomes = true
	m.pipeline.Configure(c)
	m.unapplied.configure(c)
	m.subscribe()
	m.warnAbout(c, nil)
	m.noteUnreadLog(c, "")
	return m, nil
}

// warnAbout logs the warnings of a configuration, except those that are already known.
func (m *Monitor) warnAbout(c config.Config, known []string) {
	for _, warning := range Warnings(c) {
		if !slices.Contains(known, warning) {
			m.warn(warning)
		}
	}
}

// noteUnreadLog logs why a configuration leaves the transaction log off, unless that is already known.
func (m *Monitor) noteUnreadLog(c config.Config, known string) {
	if reason := whyLogIsOff(c); reason != "" && reason != known {
		m.logger.Info().Msg("the transaction log is not read, so an application that aborts everything does not page here: " + reason)
	}
}

func (m *Monitor) collectorOptions() collector.Options {
	options := collectorOptions(m.config)
	options.Logger = m.logger
	return options
}

func (m *Monitor) warn(message string) { m.logger.Warn().Msg(message) }

// subscribe feeds the current runner's results to new reports and to the log.
func (m *Monitor) subscribe() {
	p, threshold := m.pipeline, m.config.GroupStates.StillAfter
	m.reports = newReports(m.config, m.kafka)
	reports := m.reports
	report := func(judged judge.Result) {
		reports.watch.Probed(m.hidden.denied())
		reports.see(judged)
	}
	if last := p.Last(); last.View != nil {
		report(last)
	}
	p.subscribers = append(p.subscribers, report, func(judged judge.Result) {
		view := judged.View
		m.recent.Observe(view)
		m.suggested.observe(view)
		m.sweepLog.observe(view)
		logIncidents(m.logger, m.incidents.Observe(judged, threshold))
		m.unapplied.observe(view, m.warn)
		m.overflow.observe(m.logger, view, p.Exposition())
		m.cost.observe(m.logger, view, p.Exposition())
		if m.onView != nil {
			m.onView(view)
		}
	})
}

// LogAs adds the field "cluster" to all further log lines. An empty name removes it.
func (m *Monitor) LogAs(cluster string) { m.logName.Store(&cluster) }

// ListensAt sets the address that commands in alerts name. It must be called before Start.
func (m *Monitor) ListensAt(listener net.Addr) {
	m.pipeline.listener = listener
	m.pipeline.Configure(m.config)
}

// Config returns the configuration in effect.
func (m *Monitor) Config() config.Config { return m.config }

// Start sweeps in the background until ctx is done or Stop is called.
func (m *Monitor) Start(ctx context.Context) {
	ctx, m.stopSweeps = context.WithCancel(ctx)
	m.pipeline.PastLog.Start(ctx, m.pastLogOptions())
	m.pipeline.Outcomes.Start(ctx, m.outcomeOptions())
	runner, kafka, c, inherited := m.pipeline.Runner, m.kafka, m.config, m.pipeline.View()
	m.sweeps.Go(func() { runner.Run(ctx) })
	m.sweeps.Go(func() { m.hidden.follow(ctx, kafka, c, inherited, m.pipeline.View) })
}

// Stop ends the sweeps and closes the connections.
func (m *Monitor) Stop() {
	m.stopSweeps()
	m.sweeps.Wait()
	m.pipeline.PastLog.Stop()
	m.pipeline.Outcomes.Stop()
	m.kafka.Close()
}

// Reconfigure applies a new configuration to a started monitor. Counters and
// history are kept unless the new brokers may belong to another cluster. After an
// error nothing has changed. After success, call Status and Exposition again.
func (m *Monitor) Reconfigure(ctx context.Context, c config.Config) error {
	m.warnAbout(c, Warnings(m.config))
	m.noteUnreadLog(c, whyLogIsOff(m.config))
	if m.config.SweepsLike(c) {
		m.config = c
		m.pipeline.reconfigure(expositionOptions(c))
		m.pipeline.Configure(c)
		m.unapplied.configure(c)
		return nil
	}
	kafka, err := NewKafka(c, m.warn)
	if err != nil {
		return err
	}
	m.Stop()
	m.pipeline.reconfigure(expositionOptions(c))
	newRunner := m.pipeline.Runner.Succeed
	if !slices.ContainsFunc(c.Kafka.Brokers, func(address string) bool { return slices.Contains(m.config.Kafka.Brokers, address) }) {
		newRunner = collector.NewRunner
		m.pipeline.forget()
		m.hidden.forget()
	}
	m.pipeline.Configure(c)
	m.unapplied.configure(c)
	m.config, m.kafka = c, kafka
	m.pipeline.connect(newRunner, kafka, m.collectorOptions())
	m.subscribe()
	m.Start(ctx)
	return nil
}

// Reloaded records the result of a configuration reload in the metrics.
func (m *Monitor) Reloaded(success bool) { m.pipeline.Exposition().Self.Reloaded(time.Now(), success) }

// Exposition returns the metrics for the configuration in effect.
func (m *Monitor) Exposition() *metrics.Exposition { return m.pipeline.Exposition() }

// Status returns the sources of the status page for the configuration in effect.
// printConfig writes that configuration without secrets; nil disables its route.
func (m *Monitor) Status(printConfig func(io.Writer) error) web.Status {
	return web.Status{
		Cluster: m.config.Cluster, Brokers: m.config.Kafka.Brokers, Version: version.Text(),
		View: m.pipeline.View, Report: m.reports.report, ReportOn: m.reports.reportOn, SeriesAdvice: m.cost.advice(m.config),
		ApplicationOf: applicationOfGroup(m.config.Declared()), Incidents: m.incidents.List, DroppedIncidents: m.incidents.Dropped,
		Recent: m.recent.Of, Activity: m.pipeline.Activity, UnappliedPatterns: m.unapplied.list,
		TelemetryPath: m.config.Web.TelemetryPath, Configuration: printConfig, Proofs: m.proofs, Setup: m.setupCheck(),
		Suggest: m.suggested.under(m.config),
	}
}
