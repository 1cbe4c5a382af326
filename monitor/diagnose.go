package monitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/judge/auditcheck"
	"github.com/lso-exporter/lso-exporter/judge/forecast"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/outcomes"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// A Diagnosis is a one-off examination of a cluster.
type Diagnosis struct {
	diagnose.Selection
	// Connection holds the connection flags to repeat in printed commands.
	Connection [][2]string
	// Kept is proof from earlier, or nil.
	Kept *proof.Set
	// Wait limits how long sweeps are repeated for a pending verdict.
	Wait time.Duration
	// MinSweeps is how many sweeps a pending verdict gets, even beyond Wait.
	MinSweeps int
	// Logger receives debug output. The zero value discards it.
	Logger zerolog.Logger
	// Progress receives a description of each step, and Warn connection warnings.
	Progress, Warn func(text string)
	// Proven, if set, receives the text of transactions that are proven while other
	// verdicts are pending. Colours enables terminal colours in it.
	Proven  func(text string)
	Colours bool
}

// Timing of a diagnosis.
const (
	// diagnosePause is the pause between sweeps, unless sweep.interval is shorter.
	diagnosePause = 2 * time.Second
	// atOnce triggers a lookup for anything unchanged since the previous sweep.
	atOnce = time.Nanosecond
)

// evidenceTimeout limits the reads that determine transaction outcomes.
const evidenceTimeout = 30 * time.Second

// Run sweeps the cluster until no verdict is pending and returns the report.
func (d Diagnosis) Run(ctx context.Context, c config.Config) (*diagnose.Report, error) {
	if d.Narrowed() {
		c = c.WithoutScope() // a scope must not hide what is selected by name
	}
	kafka, err := NewKafka(c, d.Warn)
	if err != nil {
		return nil, err
	}
	defer kafka.Close()
	about := diagnoseOptions(c, kafka)
	seen := newObserved(c)
	about.Selection, about.SeenProducers = d.Selection, seen.producers.has
	about.Connection = d.Connection
	watch := diagnose.NewWatch(about)
	if !d.watch(ctx, watch, seen, kafka, c) {
		return nil, errors.New("interrupted before the first sweep finished")
	}
	if err := d.checkIDs(ctx, c, watch); err != nil {
		return nil, err
	}
	// The view has been judged, so these errors reach only the report.
	last := seen.last.View
	last.Missed = slices.Concat(last.Missed, probeACLs(ctx, kafka, c, last))
	watch.Probed(d.findHiddenTopics(ctx, kafka, c, last))
	// An interrupt ends the wait for verdicts, but the report still needs outcomes.
	watch.Investigate(d.gatherEvidence(context.WithoutCancel(ctx), kafka))
	report := watch.Report()
	d.trace(ctx, kafka, c, seen, report)
	return report, nil
}

func (d Diagnosis) gatherEvidence(ctx context.Context, client collector.Client) func(*lag.View) map[*lag.Blocker]lag.Evidence {
	return func(view *lag.View) map[*lag.Blocker]lag.Evidence {
		ctx, cancel := context.WithTimeout(ctx, evidenceTimeout)
		defer cancel()
		return evidence.ForView(ctx, logread.Source{Client: client}, view, d.Kept)
	}
}

// watch audits the cluster once and sweeps it until nothing is pending, the wait ends
// or ctx is done. It reports whether any sweep finished.
func (d Diagnosis) watch(ctx context.Context, watch *diagnose.Watch, seen *observed, kafka *collector.Kafka, c config.Config) bool {
	options := d.Options(c)
	runner := collector.NewRunner(kafka, options)
	preview := diagnose.Preview{Colours: d.Colours}
	checker := outcomes.NewChecker(kafka, d.Kept)
	var begun time.Time
	repeated := false
	for n := 1; ; n++ {
		d.Progress("reading the cluster")
		runner.Sweep(ctx)
		if needed, wider := needs(d.Selection, runner.View()); wider {
			d.Selection = needed // only for the sweeps, as the watch has the user's selection
			options = d.Options(c)
			runner = collector.NewRunner(kafka, options)
			runner.Sweep(ctx)
		}
		view := runner.View()
		if ctx.Err() != nil || view == nil {
			return n > 1
		}
		limited, cancel := context.WithTimeout(ctx, evidenceTimeout)
		checker.Attach(limited, view)
		cancel()
		watch.See(seen.next(view))
		if n == 1 {
			begun = time.Now() // groups are observed from here, however slow the sweep was
		}
		if n == 1 && view.Failure == "" && !slices.Contains(options.Disabled, collector.Audits) {
			d.Progress("auditing the configuration")
			if a := auditOnce(ctx, kafka, options); a != nil {
				watch.Audited(a)
			}
		}
		// A sweep reads the retention for the groups that the previous one found behind.
		if !repeated && len(view.Retention) == 0 && len(forecast.Waits(view, nil)) > 0 && len(watch.Pending()) == 0 {
			repeated = true
			continue
		}
		pending := watch.Pending()
		spent := time.Since(begun)
		pause := min(diagnosePause, c.Sweep.Interval)
		if len(pending) == 0 || spent+pause > d.Wait && n >= d.MinSweeps {
			return true
		}
		if d.Proven != nil {
			d.Proven(preview.Next(watch, d.gatherEvidence(ctx, kafka)))
		}
		d.Progress(fmt.Sprintf("watching for %v, at most %v: %s", spent.Round(time.Second), d.Wait, strings.Join(pending, ", ")))
		select {
		case <-ctx.Done():
			return true
		case <-time.After(pause):
		}
	}
}

// needs returns the names to which sweeps may be limited. wider means that the view lacks groups or topics
// that the report needs, as for a group and a topic that it does not read.
func needs(swept diagnose.Selection, view *lag.View) (needed diagnose.Selection, wider bool) {
	if view == nil || view.Failure != "" {
		return swept, false
	}
	selected := swept.In(view)
	needed = diagnose.Selection{Groups: selected.NeededGroups(), Topics: selected.NeededTopics()}
	return needed, len(needed.Groups) < len(swept.Groups) || len(needed.Topics) < len(swept.Topics)
}

// auditOnce audits the cluster. It returns nil if ctx is done.
func auditOnce(ctx context.Context, kafka *collector.Kafka, options collector.Options) *lag.Audit {
	sample := collector.NewAuditor(kafka, options).Audit(ctx)
	if ctx.Err() != nil {
		return nil
	}
	return auditcheck.Judge(&sample)
}

// Options returns the collector options for the selected names. A topic selection also
// includes __consumer_offsets, where pending offset commits show.
func (d Diagnosis) Options(c config.Config) collector.Options {
	options := collectorOptions(c)
	options.Policy.HeldAfter, options.Policy.FetchEarly = options.LookUpAfter, lag.AnyLag
	options.LookUpAfter = atOnce
	options.CensusPeriod = c.Transactions.CensusInterval // it finds interrupted rewrites, also in a sidecar's pod
	options.Shard = config.Shard{}                       // in a shard's pod too, the command examines the whole cluster
	options.Logger, options.ReplicaOffsets, options.LogDirs = d.Logger, false, false
	if options.OptionalTransactionLog {
		options.TransactionLog = false // a few seconds of the log say nothing about a producer
	}
	if len(d.Groups) > 0 {
		// A group may be idle because it is another one's turn.
		limitGroups(&options, c.Declared(), d.Groups, takingTurns(c.Declared(), d.Groups))
	}
	if len(d.Topics) > 0 {
		options.Topics = among(append([]string{outage.OffsetsTopic}, d.Topics...), options.Topics)
	}
	return options
}

// among narrows a filter to some names.
func among(names []string, filter func(string) bool) func(string) bool {
	return func(name string) bool { return slices.Contains(names, name) && (filter == nil || filter(name)) }
}

// checkIDs reports to the watch the requested transactional IDs that do not exist.
func (d Diagnosis) checkIDs(ctx context.Context, c config.Config, watch *diagnose.Watch) error {
	if len(d.TransactionalIDs) == 0 || watch.Report().Cluster.Brokers == 0 {
		return nil
	}
	admin, closeAdmin, err := NewAdmin(c, func(string) {}) // the sweeps have printed the warnings
	if err != nil {
		return err
	}
	defer closeAdmin()
	ctx, cancel := context.WithTimeout(ctx, evidenceTimeout)
	defer cancel()
	// Listing, unlike FindCoordinator, does not create __transaction_state.
	listed, err := admin.ListTransactions(ctx, nil, nil)
	for _, id := range d.TransactionalIDs {
		if _, found := listed[id]; !found {
			watch.IDNotFound(id, cmp.Or(err, errors.New("it does not exist, or the Describe ACL on it is missing")))
		}
	}
	return nil
}
