package monitor

import (
	"context"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/monitor/downstream"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// surveySweeps is how many sweeps show that a group is blocked: the stall needs two, and a
// lag of transaction markers one more.
const surveySweeps = 3

// observed judges the sweeps of one command, and keeps the first view and the last result.
type observed struct {
	judge *judge.Judge
	first *lag.View
	last  judge.Result

	producers seenProducers
}

// newObserved returns an observed without a view. Outside a pod, its alerts have the default
// options, because those of the configuration describe a running exporter.
func newObserved(c config.Config) *observed {
	options := judge.Options{Conditions: Policy(c)}
	if c.Pod != nil { // the reader is outside the pod, and needs the commands for kubectl
		options.Alerts = alertOptions(c)
	}
	return &observed{judge: judge.New(options)}
}

// next judges the view of the next sweep.
func (o *observed) next(view *lag.View) judge.Result {
	if o.first == nil {
		o.first = view
	}
	o.producers.observe(view)
	o.last = o.judge.Next(view)
	return o.last
}

// trace adds the groups downstream of blocked ones to a report.
func (d Diagnosis) trace(ctx context.Context, kafka *collector.Kafka, c config.Config, seen *observed, report *diagnose.Report) {
	roots, narrowed := downstream.Roots(seen.last), len(d.Groups)+len(d.Topics) > 0
	if ctx.Err() != nil || seen.last.View.Failure != "" || len(roots) == 0 && !narrowed {
		return
	}
	d.Progress("following the pipeline")
	// The trace gets one minute. The report names the groups whose output it has not followed by then.
	ctx, cancel := context.WithTimeout(ctx, 2*evidenceTimeout)
	defer cancel()
	cluster, err := logread.Source{Client: kafka}.Connect(ctx)
	if err != nil {
		for _, root := range roots {
			report.Untraced = append(report.Untraced, diagnose.Untraced{Group: root.Group, Reason: err.Error()})
		}
		return
	}
	if narrowed {
		if len(roots) == 0 && !downstream.FedByTransactions(ctx, cluster, seen.last.View) {
			return
		}
		if whole := d.survey(ctx, cluster.Source, kafka, c); whole.last.View != nil && whole.last.View.Failure == "" {
			seen, roots = whole, downstream.Roots(whole.last)
		}
	}
	if len(roots) > 0 {
		report.AddDownstream(d.concerned(d.In(seen.last.View), downstream.Walk(seen.last.View, roots, downstream.ReadLogs(ctx, cluster, seen.first, seen.last.View))))
	}
}

// survey sweeps the cluster without the selection, which hides the other stages.
func (d Diagnosis) survey(ctx context.Context, source logread.Source, kafka *collector.Kafka, c config.Config) *observed {
	d.Groups, d.Topics = nil, nil
	options := d.Options(c)
	options.NoTimeIndex = true
	runner, seen := collector.NewRunner(kafka, options), newObserved(c)
	for n := 0; n < surveySweeps && (n == 0 || source.Wait(ctx, min(time.Second, c.Sweep.Interval)) == nil); n++ {
		runner.Sweep(ctx)
		if ctx.Err() != nil {
			break
		}
		seen.next(runner.View())
		if !slices.ContainsFunc(seen.last.View.Topics, func(t lag.TopicView) bool {
			return slices.ContainsFunc(t.Partitions, func(p lag.PartitionView) bool { return p.Below })
		}) {
			break
		}
	}
	return seen
}

// concerned returns the paths that pass through the selection. If none does, any gap may hide one.
func (d Diagnosis) concerned(selected diagnose.Selected, r downstream.Result) (groups []diagnose.Downstream, untraced []diagnose.Untraced) {
	passes := func(p downstream.Path) bool {
		groups, topics := []string{p.Group}, []string{p.Root.Topic}
		for _, link := range p.Links {
			groups, topics = append(groups, link.Group), append(topics, link.Topic)
		}
		hasGroup := func(group string) bool {
			return slices.ContainsFunc(topics, func(topic string) bool { return selected.HasGroupOn(group, topic) })
		}
		return slices.ContainsFunc(groups, hasGroup) || selected.HasID(p.Root.Cause.TransactionalID) || selected.HasApplication(p.Root.Cause.Application)
	}
	for _, s := range r.Starved {
		if !passes(s.Path) {
			continue
		}
		g := diagnose.Downstream{Group: s.Group, Topic: s.Links[len(s.Links)-1].Topic, InputStopped: s.Stopped, Root: diagnose.Root{
			Topic: s.Root.Topic, Partition: s.Root.Partition, TransactionalID: s.Root.Cause.TransactionalID, Verdict: s.Root.Cause.Verdict, Seconds: s.Root.For.Seconds(),
		}}
		for _, link := range s.Links {
			g.Via = append(g.Via, diagnose.Hop{Group: link.Group, Topic: link.Topic, ProducerID: lag.ProducerID(link.Producer)})
		}
		groups = append(groups, g)
	}
	onlyIDs := len(d.Groups)+len(d.Topics)+len(d.Applications) == 0 && len(d.TransactionalIDs) > 0
	unrelated := len(groups) == 0 && !onlyIDs && !slices.ContainsFunc(r.Gaps, func(g downstream.Gap) bool { return passes(g.Path) })
	for _, g := range r.Gaps {
		if u := (diagnose.Untraced{Group: g.Group, Reason: g.Reason}); (unrelated || passes(g.Path)) && !slices.Contains(untraced, u) {
			untraced = append(untraced, u)
		}
	}
	return groups, untraced
}
