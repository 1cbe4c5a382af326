package monitor

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose/setup"
	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/grant"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
	"github.com/lso-exporter/lso-exporter/monitor/probe"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/web"
)

// Timing of the check of a setup.
const (
	// setupTimeout limits all probes, so that a running exporter responds within remoteTimeout.
	setupTimeout = 25 * time.Second
	// setupProbeTimeout limits one of them.
	setupProbeTimeout = 10 * time.Second
	// setupSweeps is how often a one-off check sweeps at most. The first sweep has to connect.
	setupSweeps = 3
	// setupReuse is how long a running exporter repeats its result. That bounds the requests which its
	// HTTP clients can cause, and is too short to hide a grant from the person who made it.
	setupReuse = 3 * time.Second
)

// CheckSetup sweeps the cluster as an exporter with this configuration would, and says which incidents page.
func CheckSetup(ctx context.Context, c config.Config, logger zerolog.Logger, warn func(string)) (*setup.Report, error) {
	kafka, err := NewKafka(c, warn)
	if err != nil {
		return nil, err
	}
	defer kafka.Close()
	options := collectorOptions(c)
	options.Logger, options.CensusPeriod, options.ReplicaOffsets, options.LogDirs = logger, 0, false, false
	runner := collector.NewRunner(kafka, options)
	for n := 1; ctx.Err() == nil; n++ {
		runner.Sweep(ctx)
		if view := runner.View(); view != nil && (n == setupSweeps || !worthRepeating(view)) {
			return checkSetup(ctx, kafka, c, view), nil
		}
		select {
		case <-ctx.Done():
		case <-time.After(diagnosePause):
		}
	}
	return nil, errors.New("interrupted before the check finished")
}

// worthRepeating reports whether another sweep may read more than one that has reached the cluster.
func worthRepeating(view *lag.View) bool {
	transient := func(m lag.Miss) bool { return m.Kind != lag.MissUnauthorized && m.Kind != lag.MissAPIMissing }
	return view.Failure == "" && (view.PartitionsRead() == 0 || slices.ContainsFunc(view.Missed, transient))
}

// setupCheck returns the function that checks the setup in effect on request. Probing on a schedule
// would cost every sidecar traffic, fill the brokers' logs with denials, and show a grant late.
func (m *Monitor) setupCheck() func(context.Context) *setup.Report {
	kafka, c, view := m.kafka, m.config, m.pipeline.View
	return sharedCheck(func(ctx context.Context) *setup.Report { return checkSetup(ctx, kafka, c, view()) })
}

// sharedCheck runs one check at a time, and repeats its result for setupReuse. A check that has begun
// outlives its request, because others may wait for it. A request that ends while it waits gets a report
// in which everything is unknown.
func sharedCheck(check func(context.Context) *setup.Report) func(context.Context) *setup.Report {
	type result struct {
		report *setup.Report
		at     time.Time
	}
	// Whoever takes the result out of the channel has the turn. With a mutex, a request could not stop waiting.
	latest := make(chan result, 1)
	latest <- result{}
	return func(ctx context.Context) *setup.Report {
		var last result
		select {
		case last = <-latest:
		case <-ctx.Done():
			facts := setup.Facts{View: &lag.View{Ended: time.Now(), Failure: "the request ended before its check began"}}
			return facts.Report()
		}
		defer func() { latest <- last }()
		if time.Since(last.at) >= setupReuse {
			last.report = check(context.WithoutCancel(ctx))
			last.at = time.Now()
		}
		return last.report
	}
}

// checkSetup probes the cluster of a view, which may be nil or expired.
func checkSetup(ctx context.Context, kafka *collector.Kafka, c config.Config, view *lag.View) *setup.Report {
	ctx, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()
	if now := time.Now(); view == nil || view.Expired(now) {
		view = &lag.View{Ended: now, Failure: web.NotReady(view, now)}
	}
	facts := &setup.Facts{
		Config: c, View: view, Selection: selectionOf(c),
		Exporter: grant.Grantee{Tool: aclTool(c.Kafka), Principal: kafka.Principal()}, Authorization: authorization(c.Kafka),
	}
	if directory := proof.Directory(c.Transactions.ProofDirectory); directory != "" {
		facts.UnwritableProof = directory.Probe()
	}
	switch prober := probe.New(kafka, view, setupProbeTimeout); {
	case view.Failure != "":
	case prober == nil:
		facts.View = &lag.View{Ended: view.Ended, Cluster: view.Cluster, Failure: "no broker responds at its advertised address"}
	default:
		facts.Answers = prober.Answers(ctx, facts)
	}
	return facts.Report()
}

// selectionOf returns the names on which a configuration needs permissions.
func selectionOf(c config.Config) setup.Selection {
	s, whole := setup.Selection{IDNames: []grant.Name{grant.All}}, c.Scope.Kind == config.ScopeAll
	if whole || c.Topics.Named() || c.Scope.TransactionalIDs != nil { // Kafka omits a transaction's hidden topics
		s.TopicNames = slices.DeleteFunc(aclNames(c.Topics), func(n grant.Name) bool { return n.Text == outage.OffsetsTopic })
	}
	if whole || c.Groups.Named() {
		s.GroupNames = aclNames(c.Groups)
	}
	if c.Scope.Kind == config.ScopeTransactionalID { // any other scope meets the transactions of other teams too
		s.IDNames = aclNames(config.Filter{Include: c.Scope.TransactionalIDs})
	}
	return s
}

// aclTool starts a command line of kafka-acls.sh.
func aclTool(k config.Kafka) string {
	tool := "kafka-acls.sh --bootstrap-server " + quote.Shell(strings.Join(k.Brokers, ","))
	if commandConfig(k) != "" {
		tool += " --command-config " + advice.AdminFile
	}
	return tool
}
