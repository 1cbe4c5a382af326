package monitor

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/judge/catchup"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A Wait sweeps some groups until they have caught up.
type Wait struct {
	catchup.Goal
	// Declared names entries of applications that have groups. Run adds them to the goal.
	Declared []string
	Timeout  time.Duration
	// Logger receives debug output. The zero value discards it.
	Logger zerolog.Logger
	// Progress receives the report of each sweep but the last. An error ends the wait.
	Progress func(*catchup.Report) error
	// Warn receives connection warnings.
	Warn func(text string)
}

// The pause between sweeps is a part of Goal.MaxLag, because a sweep dates a record only to within one pause.
// It is the same part of the time so far, so that a short wait ends promptly.
const (
	pausesPerSpan = 4
	shortestPause = 250 * time.Millisecond
)

// lastSweepTime is how long a sweep may outlast the timeout. Brokers that do not respond could stretch it to
// half a minute, by when a pipeline may have killed the command.
const lastSweepTime = 4 * time.Second

// Run returns the report with which the wait ends, also at the timeout. It fails if the connection settings are
// invalid, if the brokers reject the first connection, if ctx ends, or if Progress fails.
func (w Wait) Run(ctx context.Context, c config.Config) (*catchup.Report, error) {
	began := time.Now()
	c = c.WithoutScope()
	kafka, err := NewKafka(c, w.Warn)
	if err != nil {
		return nil, err
	}
	defer kafka.Close()
	w.Applications = applicationGoals(c.Declared(), w.Declared)
	runner, watch := collector.NewRunner(kafka, w.options(c)), catchup.NewWatch(w.Goal, began)
	inTime, cancel := context.WithDeadline(ctx, began.Add(w.Timeout+lastSweepTime))
	defer cancel()
	var report *catchup.Report // of the last complete sweep
	var waited time.Duration   // until its end
	for reached := false; ; {
		runner.Sweep(inTime)
		switch {
		case ctx.Err() != nil:
			return nil, errors.New("interrupted before the groups had caught up")
		case inTime.Err() != nil && report != nil && w.Timeout-waited <= diagnosePause:
			return report, nil // only the sweep at the timeout is missing
		case inTime.Err() != nil:
			return watch.Next(&lag.View{Ended: time.Now(), Failure: "the brokers have not responded in time; check them, or increase --timeout"}), nil
		}
		view := runner.View()
		if view.Rejected() && !reached { // waiting does not correct a password
			return nil, errors.New(view.FailureLine())
		}
		reached = reached || view.Cluster.IsKnown()
		report, waited = watch.Next(view), view.Ended.Sub(began)
		if report.Status == catchup.CaughtUp || waited >= w.Timeout {
			return report, nil
		}
		if err := w.Progress(report); err != nil {
			return nil, err
		}
		pause := max(shortestPause, min(waited, w.MaxLag)/pausesPerSpan)
		select {
		case <-ctx.Done():
		case <-time.After(min(pause, diagnosePause, w.Timeout-waited)):
		}
	}
}

// applicationGoals returns the goals of some entries.
func applicationGoals(d *config.Declared, names []string) (goals []catchup.Application) {
	applicationOf := applicationOfGroup(d)
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		groups := func(view *lag.View) ([]string, bool) {
			return slices.DeleteFunc(groupNames(view), func(group string) bool { return applicationOf(group) != name }), listsAllGroups(view)
		}
		_, probes := groupsToDescribe(d, name)
		goals = append(goals, catchup.Application{Name: name, TakeTurns: d.Named(name).TakeTurns, Groups: groups, Probes: probes})
	}
	return goals
}

// options returns the collector options for the named groups. The settings on connections and groups apply.
// Filters, scopes and collectors do not, because a topic that they hide would count as read.
func (w Wait) options(c config.Config) collector.Options {
	options := Diagnosis{Logger: w.Logger}.Options(c)
	options.Groups = nil
	limitGroups(&options, c.Declared(), w.Groups, w.Declared)
	if len(options.GroupNames) > 0 {
		options.ACLProbeGroup = options.GroupNames[0]
	} else {
		options.ACLProbeGroup = config.Filter{Include: c.Declared().Named(w.Declared[0]).Groups}.Example()
	}
	required := slices.Clone(w.Groups)
	for _, application := range w.Declared {
		names, probes := groupsToDescribe(c.Declared(), application)
		required = slices.Concat(required, names, probes)
	}
	options.RequiredGroups = slices.Compact(slices.Sorted(slices.Values(required)))
	options.Topics, options.TopicNames, options.OnlyGroupTopics = nil, nil, true
	options.Conclusive = true
	options.Disabled, options.CensusPeriod, options.TransactionLog = nil, 0, false
	options.NoTimeIndex, options.NoPendingCommits = true, true
	options.ReadWithheld = nil
	options.Policy.Ephemeral, options.Policy.PerhapsEphemeral = nil, nil // a test may well wait for such a group
	options.Policy.ReadsWholeLog = true
	return options
}
