// Package repair ends hanging transactions with the markers they should have had.
//
// Every run starts from the cluster's state, which also shows undelivered records. A
// repair is therefore safe to interrupt at any point and run again.
package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/judge/denial"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// Polling for a verdict, and for the effect of a marker.
const (
	pollInterval = 500 * time.Millisecond
	maxPolls     = 20
)

// Plan finds the selected transactions and decides on each. It writes nothing.
func (r *Repairer) Plan(ctx context.Context, req Request) (*Plan, error) {
	cluster, err := r.Source.Connect(ctx)
	if err != nil {
		return nil, err
	}
	plan, err := r.plan(ctx, cluster, req)
	if err != nil {
		return nil, err
	}
	r.warnOfDuplicates(ctx, cluster, plan)
	return plan, ctx.Err()
}

// plan is the part of Plan that is repeated before the markers.
func (r *Repairer) plan(ctx context.Context, cluster *logread.Cluster, req Request) (*Plan, error) {
	partitions, err := req.partitions(cluster)
	if err != nil {
		return nil, err
	}
	survey, err := evidence.Find(ctx, cluster, partitions)
	if err != nil {
		return nil, err
	}
	plan := &Plan{Format: 1, Transactions: []*Item{}, CheckedSince: req.periodStart(time.Now()), request: req}
	plan.unread(survey.Unread...)
	if len(survey.Unread) == len(partitions) && len(partitions) > 0 {
		if _, others := splitHidden(survey.Unread); len(others) > 0 {
			return nil, others[0]
		}
		return nil, errors.New(result.HiddenTopics(plan.entries()))
	}
	if req.checksEnded() {
		plan.duty = result.Checking
	}
	for _, o := range survey.Open {
		plan.openBefore = append(plan.openBefore, o.Key())
	}
	selected := slices.DeleteFunc(survey.Open, func(o *evidence.Open) bool { return !req.maySelect(o) })
	open := req.narrow(selected)
	if !req.Partition.IsKnown() && !req.AcceptLoss && !req.statesRange() {
		plan.live = slices.DeleteFunc(slices.Clone(selected), func(o *evidence.Open) bool { return slices.Contains(open, o) })
	}
	earlier, release, _ := req.openBackup()
	defer release() // Execute opens it again
	if earlier != nil {
		req.Kept = cmp.Or(req.Kept, &proof.Set{})
		earlier.AddProofs(req.Kept, req.Backup)
	}
	for _, o := range open {
		o.Kept = req.Kept
	}
	evidence.Examine(ctx, cluster, open)
	for _, o := range open {
		if !o.Closed && req.wantsID(o.TransactionalID) {
			plan.Transactions = append(plan.Transactions, newItem(o))
		}
	}
	if err := r.proveOwnerless(ctx, plan.Transactions); err != nil {
		return nil, err
	}
	plan.unread(req.unlistedIDs(ctx, cluster, open, survey.Unlisted)...)
	aborted, err := r.findAborted(ctx, cluster, plan, partitions, req.Kept, earlier)
	if err != nil {
		return nil, err
	}
	for _, id := range req.TransactionalIDs {
		selected := slices.ContainsFunc(slices.Concat(plan.Transactions, aborted), func(i *Item) bool { return i.TransactionalID == id })
		if !selected && len(plan.unresolved()) == 0 && cluster.Unknown(ctx, id) {
			return nil, fmt.Errorf("no coordinator knows the transactional ID %q, and no open transaction has it: check its spelling, or select by --topic if it has expired", id)
		}
	}
	if !req.allowsChoice(plan.Transactions) {
		return nil, ErrSeveral
	}
	for _, i := range plan.Transactions {
		i.Action, i.Refusal = req.decide(i)
	}
	if len(aborted) > 0 { // --start-offset has found its transaction
		plan.Transactions = slices.DeleteFunc(plan.Transactions, func(i *Item) bool { return i.Refusal == ErrOtherStart })
	}
	var examined []*evidence.Open
	for _, i := range plan.Transactions {
		examined = append(examined, i.open)
	}
	evidence.AddOffsets(ctx, cluster, examined)
	for _, i := range plan.feasible() {
		if i.Action != Commit { // a COMMIT marker makes no copies
			i.open.AddUnmarkedOffsets(ctx, cluster)
		}
	}
	plan.Transactions = append(plan.Transactions, aborted...)
	r.previewRewrites(ctx, cluster, plan)
	if err := r.decideOnReprocessed(ctx, cluster, plan); err != nil {
		return nil, err
	}
	plan.decideOnAborted()
	r.checkCopies(ctx, cluster, plan)
	plan.checkAccess(ctx, cluster)
	plan.warnOfAbort()
	return plan, ctx.Err()
}

func (req Request) partitions(cluster *logread.Cluster) ([]logread.TopicPartition, error) {
	var all []logread.TopicPartition
	if req.onlyRanges() {
		for _, r := range req.Ranges {
			all = slicesx.AppendNew(all, r.TopicPartition)
		}
		return all, nil
	}
	if number, one := req.Partition.Get(); one {
		return []logread.TopicPartition{{Topic: req.Topics[0], Number: number}}, nil
	}
	if len(req.Topics) == 0 {
		return evidence.AllPartitions(cluster), nil
	}
	for _, topic := range slices.Compact(slices.Sorted(slices.Values(req.Topics))) {
		partitions, err := cluster.Partitions(topic)
		if err != nil {
			return nil, err
		}
		all = append(all, partitions...)
	}
	return all, nil
}

// unlistedIDs returns the reasons why an open transaction without an ID may have one of the selected IDs.
// listing is the error of the brokers that failed to list their IDs.
func (req Request) unlistedIDs(ctx context.Context, cluster *logread.Cluster, open []*evidence.Open, listing error) (reasons []error) {
	unnamed := make(map[int64]bool)
	for _, o := range open {
		if o.TransactionalID == "" {
			unnamed[o.Producer.ProducerID] = true
		}
	}
	if len(unnamed) == 0 || len(req.TransactionalIDs) == 0 {
		return nil
	}
	if listing != nil {
		return []error{listing}
	}
	for _, id := range req.TransactionalIDs {
		switch producer, err := cluster.ProducerOf(ctx, id); {
		case kerr.IsRetriable(err):
			reasons = append(reasons, fmt.Errorf("the transactional ID %q has no available coordinator, so its open transactions cannot be identified: select them by --topic instead", id))
		case err == nil && unnamed[producer]:
			reasons = append(reasons, fmt.Errorf("the coordinator of the transactional ID %q did not list its open transaction: run the command again, or select it by --topic", id))
		}
	}
	return reasons
}

func (req Request) wantsID(id string) bool {
	return len(req.TransactionalIDs) == 0 || slices.Contains(req.TransactionalIDs, id)
}

// maySelect keeps a transaction without an owner, because the coordinator's log may still name its ID.
func (req Request) maySelect(o *evidence.Open) bool {
	if o.Owner != nil && !req.wantsID(o.Owner.ID) {
		return false
	}
	return req.reaches(o) && req.wantsProducer(o.Producer.ProducerID)
}

// narrow returns the transactions to examine.
func (req Request) narrow(open []*evidence.Open) []*evidence.Open {
	if req.AcceptLoss || req.statesRange() {
		return nil
	}
	if !req.Partition.IsKnown() {
		return slices.DeleteFunc(slices.Clone(open), func(o *evidence.Open) bool { return !req.Save && !o.MayHang() })
	}
	start, restricted := req.StartOffset.Get()
	switch at := slices.IndexFunc(open, func(o *evidence.Open) bool { return o.Producer.CurrentTxnStartOffset == start }); {
	case restricted && at >= 0:
		return open[at : at+1]
	case len(open) == 0, restricted && open[0].Producer.CurrentTxnStartOffset > start:
		return nil
	}
	return open[:1]
}

// proveOwnerless sweeps until the transactions that no coordinator lists have a verdict.
// Sweeps only examine the one that holds the LSO.
func (r *Repairer) proveOwnerless(ctx context.Context, items []*Item) error {
	var left []*Item
	topics := make(map[string]bool)
	for _, i := range items {
		if i.Verdict == lag.Unknown {
			i.Reason = lag.ReasonNotYetConfirmed
		}
		if i.open.Owner == nil && i.open.First {
			left, topics[i.Topic] = append(left, i), true
		}
	}
	options := r.Sweep
	options.LookUpAfter = time.Nanosecond
	options.Topics = func(name string) bool { return topics[name] }
	options.Disabled = []collector.Collector{collector.Groups, collector.Audits}
	runner := collector.NewRunner(r.Source.Client, options)
	for n := 0; n < maxPolls && len(left) > 0; n++ {
		runner.Sweep(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		left = slices.DeleteFunc(left, func(i *Item) bool { return i.adopt(runner.View()) })
		if err := r.Source.Wait(ctx, pollInterval); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// adopt applies a sweep's verdict, and reports whether another sweep is pointless.
func (i *Item) adopt(view *lag.View) (settled bool) {
	topic := view.Topic(i.Topic)
	if topic == nil {
		return false
	}
	p := topic.Partition(i.Partition)
	if p == nil || p.Blocker == nil {
		return false
	}
	b := p.Blocker
	switch producer := b.Producer.OrZero(); {
	case int64(producer.ID) != i.ProducerID || producer.Start != lag.KnownInt(lag.Offset(i.StartOffset)):
	case b.Verdict == lag.Ownerless:
		i.Verdict, i.Reason = b.Verdict, ""
	case b.Verdict == lag.Unknown && i.Verdict == lag.Unknown:
		i.Reason, i.oldBroker = b.Reason, denial.LacksTransactionAPIs(view)
	}
	return b.Reason != lag.ReasonNotYetConfirmed
}
