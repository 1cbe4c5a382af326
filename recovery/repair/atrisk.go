package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// This file finds the records at risk on which a request does not act: those that a live transaction covers, and
// those that have recently got a wrong marker. It follows the execution and adds no item, so it neither
// causes nor delays a write.

// DefaultPeriod is how far a request for the whole cluster looks back, unless it has a Since. It covers a
// restart of the brokers and the time until somebody responds, and Kafka usually still has its evidence.
const DefaultPeriod = time.Hour

// looksBack reports whether the default period applies.
func (req Request) looksBack() bool {
	return req.selectors() == 0 && !req.checksEnded() && !req.Save
}

// periodStart returns the time since which ended transactions are checked, or the zero time.
func (req Request) periodStart(now time.Time) time.Time {
	if req.looksBack() {
		return now.Add(-DefaultPeriod).UTC().Truncate(time.Second)
	}
	return req.Since.UTC()
}

// findAtRisk examines the live transactions first, so that the period includes any that end meanwhile.
func (r *Repairer) findAtRisk(ctx context.Context, plan *Plan) error {
	if len(plan.live) == 0 && !plan.request.looksBack() {
		return nil
	}
	cluster, err := r.Source.Connect(ctx)
	if err != nil {
		return err
	}
	plan.examineLive(ctx, cluster)
	if plan.request.looksBack() {
		err = r.lookBack(ctx, cluster, plan)
	}
	return errors.Join(err, ctx.Err())
}

// examineLive replaces each live transaction that covers earlier records, or may do so, by a finding.
func (p *Plan) examineLive(ctx context.Context, cluster *logread.Cluster) {
	spanning := evidence.Spanning(ctx, cluster, p.live)
	for _, o := range spanning {
		o.Kept = p.request.Kept
	}
	evidence.Examine(ctx, cluster, spanning)
	for _, o := range spanning {
		f := finding{Entry: result.Entry{Place: placeOf(o.Key()), State: result.Open, AtRisk: true}, covering: o}
		switch {
		case o.Endangers():
			f.Detail = fmt.Sprintf("%s has open records that %s, and its live transaction will end them with its own outcome", describeLive(o), earlierOutcome(o))
		case !o.Closed && o.LacksEvidence() && o.MayFollowOutage(ctx, cluster):
			f.Detail = fmt.Sprintf("%s has open records from before an outage, which can be committed; their outcome is unknown (%s)", describeLive(o), o.Reason)
		default:
			continue
		}
		p.findings = slices.DeleteFunc(p.findings, func(old finding) bool {
			return old.State == result.Open && old.StartOffset != nil && old.Includes(f.Place)
		})
		p.add(f)
		p.live = slices.DeleteFunc(p.live, func(other *evidence.Open) bool { return other == o })
	}
}

func describeLive(o *evidence.Open) string {
	return fmt.Sprintf("%s at offset %d: %q (producer %d)", o.Partition, o.Producer.CurrentTxnStartOffset, o.TransactionalID, o.Producer.ProducerID)
}

func earlierOutcome(o *evidence.Open) string {
	switch {
	case o.Merged():
		return "are in part committed and in part aborted"
	case o.Committed:
		return "were committed"
	case advice.SuggestsCommit(&o.Evidence):
		return "appear to be committed"
	}
	return "were aborted"
}

// lookBack adds the wrong markers of the default period. It plans their repair only to see what they still need.
func (r *Repairer) lookBack(ctx context.Context, cluster *logread.Cluster, plan *Plan) error {
	recent := &Plan{request: Request{Kept: plan.request.Kept}}
	s := &search{cluster: cluster, restorer: &r.Restorer, plan: recent, kept: plan.request.Kept}
	partitions := s.scanElections(ctx, plan.CheckedSince)
	if len(partitions) > 0 {
		s.readLedger(ctx)
		if err := r.planRest(ctx, s, partitions, plan); err != nil {
			return err
		}
	}
	for _, i := range recent.Transactions {
		recent.add(i.leftOut())
	}
	for _, f := range recent.findings {
		if f.State.IsSettled() || plan.knows(f) {
			continue
		}
		f.AtRisk = f.Required || f.State.IsDamage()
		plan.add(f)
	}
	for _, warning := range recent.Warnings {
		r.warn(plan, warning)
	}
	return nil
}

// scanElections finds the suspects since a time that need attention, and returns their partitions. It skips
// those whose producers cannot be read, which the plan has already reported.
func (s *search) scanElections(ctx context.Context, since time.Time) (suspected []logread.TopicPartition) {
	partitions := evidence.AllPartitions(s.cluster)
	last := s.cluster.LastElections(ctx, partitions)
	partitions = slices.DeleteFunc(partitions, func(tp logread.TopicPartition) bool { return last[tp].Err == nil && last[tp].Offset == 0 })
	producers := s.cluster.Producers(ctx, partitions...)
	partitions = slices.DeleteFunc(partitions, func(tp logread.TopicPartition) bool { return !producers[tp].Transactional() })
	spanOutage := make(map[proof.Key]bool)
	var cut []string
	for tp := range s.withProgress(partitions) {
		locate := electionsSince
		if errors.Is(last[tp].Err, collector.ErrAPIMissing) {
			locate = wholePeriod
		}
		log, err := s.cluster.Partition(ctx, tp)
		var elections []evidence.Election
		if err == nil {
			elections, err = locate(ctx, log, since)
		}
		for _, e := range elections {
			gap, scanErr := s.scanElection(ctx, log, e, spanOutage)
			if scanErr != nil || gap && err == nil {
				err = cmp.Or(scanErr, evidence.ErrElectionDeleted)
			}
		}
		if errors.Is(err, evidence.ErrElectionDeleted) {
			cut = append(cut, tp.String())
		} else if err != nil {
			s.plan.unjudged(result.In(tp), result.Unchecked, tp, err)
		}
	}
	if len(cut) > 0 {
		const most = 10 // every topic with a short retention can be among them
		s.plan.warn("%s", gapWarning(text.List(cut, most, fmt.Sprint(len(cut)-most, " more")), "If a partition was without a leader in the past hour, compare its topic with the application's log."))
	}
	evidence.Decide(ctx, s.cluster, s.named)
	s.named = slices.DeleteFunc(s.named, func(x *evidence.Stretch) bool {
		return !x.SuggestsWrongMarker(spanOutage[x.Key()]) || isHarmlessOffsetCommit(ctx, x)
	})
	for _, x := range s.named {
		suspected = slicesx.AppendNew(suspected, x.Partition)
	}
	return suspected
}

// isHarmlessOffsetCommit reports whether a suspect has offset commits that cannot make a group skip input. No
// command settles aborted ones, and their output has findings of its own.
func isHarmlessOffsetCommit(ctx context.Context, x *evidence.Stretch) bool {
	return x.Partition.Topic == offsetsTopic && (x.Marker.Type == logread.Abort || x.Overwritten(ctx))
}

// usualTimeout is the clients' default for transaction.timeout.ms. A search looks that far before an outage for
// records that have lost their ABORT marker.
const usualTimeout = time.Minute

func electionsSince(ctx context.Context, log *logread.Partition, since time.Time) ([]evidence.Election, error) {
	return evidence.Aborts{Since: since, Longest: usualTimeout, MayEndOlderHang: true}.Elections(ctx, log)
}

// wholePeriod replaces electionsSince if the leader does not report its elections.
func wholePeriod(ctx context.Context, log *logread.Partition, since time.Time) ([]evidence.Election, error) {
	w, err := evidence.WindowSince(ctx, log, since)
	return []evidence.Election{{Window: w}}, err
}

// scanElection adds the ended transactions that span an election. After a handover, only aborts get a decision.
// gap reports that Kafka has deleted records around an outage.
func (s *search) scanElection(ctx context.Context, log *logread.Partition, e evidence.Election, spanOutage map[proof.Key]bool) (gap bool, err error) {
	found, err := s.scanWindow(ctx, log, e.Window, func(x *evidence.Stretch) bool {
		spanOutage[x.Key()] = spanOutage[x.Key()] || !e.Handover
		return x.Marker != nil && (!e.Handover || x.Marker.Type == logread.Abort)
	})
	s.named = append(s.named, found.suspects...)
	return !e.Handover && found.gap == gapAtElection && !evidence.IsRepartitionTopic(log.Topic), err
}
