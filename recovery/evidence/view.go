package evidence

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// maxOngoing limits the partitions of ongoing transactions that are examined without any sign of a lost marker.
const maxOngoing = 8

// Blocked is a partition with its blocker.
type Blocked struct {
	Partition logread.TopicPartition
	*lag.Blocker
	// Examined has the start offsets of the partition's transactions that ForHangs need not read
	// again. It can include the blocker's.
	Examined []int64
	// Unwatched has the other partitions of a live blocker that must be examined, because the view lacks them.
	Unwatched []logread.TopicPartition
}

// Key identifies the blocker's proof.
func (b Blocked) Key() proof.Key {
	p := b.Producer.OrZero()
	return proof.KeyIn(b.Partition, int64(p.ID), int64(p.Start.OrZero()))
}

// Located reports whether the blocker's producer and start offset are known.
func (b Blocked) Located() bool { return b.Producer.OrZero().Start.IsKnown() }

// MayRun reports whether the blocker is a live transaction, or can be one for all that the brokers show.
// An abort, a restart or the timeout then ends every open record of its producer.
func (b Blocked) MayRun() bool {
	return b.Verdict == lag.OngoingTransaction || b.Verdict == lag.Overdue || b.Reason == lag.ReasonAPIMissing
}

// crowded reports whether other transactions are open behind the blocker.
func (b Blocked) crowded() bool {
	open := b.OpenTransactions.OrZero()
	return open > 1 || open == 1 && !b.Located()
}

// ForView returns the evidence on the blockers of a view that hang or may hang. The open records of an
// ongoing one can begin in an earlier transaction, so it also examines the oldest of those, and then as
// many as time allows of those that span a leader election. It includes the transactions behind a
// blocker, and the partitions of a live one that the view lacks. kept may be nil.
func ForView(ctx context.Context, source logread.Source, view *lag.View, kept *proof.Set) map[*lag.Blocker]lag.Evidence {
	examined, younger, crowded := candidates(view)
	if len(examined)+len(crowded) == 0 {
		return nil
	}
	found := make(map[*lag.Blocker]lag.Evidence)
	cluster, err := source.Connect(ctx)
	if err != nil {
		for _, b := range examined {
			found[b.Blocker] = Failure(err)
		}
		return found
	}
	open := locate(ctx, cluster, examined)
	behind, live, _ := findBehind(ctx, cluster, crowded) // the report has the errors of the same requests
	all := pending(open, behind)
	for _, o := range all {
		o.Kept, o.Limits = kept, Bounded
	}
	Examine(ctx, cluster, all)
	noteCompaction(ctx, cluster, all)
	for i, b := range examined {
		found[b.Blocker] = open[i].report()
	}
	maps.Copy(found, forSpanning(ctx, cluster, younger, kept))
	blockers := slices.Concat(examined, younger)
	unwatched := findUnwatched(ctx, cluster, blockers)
	examineSpanning(ctx, cluster, slices.Concat(live, unwatched), func(proof.Key) *proof.Set { return kept })
	var covered Covers
	covered.addOpen(unwatched)
	for _, b := range crowded {
		e := found[b.Blocker]
		e.Behind = hangsIn(b.Partition, slices.Concat(behind, live), view.Ended)
		found[b.Blocker] = e
	}
	for _, b := range slices.Concat(blockers, crowded) {
		covered.Add(b, found[b.Blocker])
	}
	for _, b := range blockers {
		if e := found[b.Blocker]; covered.AddTo(b, &e) {
			found[b.Blocker] = e
		}
	}
	return found
}

// Finding is the evidence on one blocker, with what can be kept of it.
type Finding struct {
	lag.Evidence
	// Proofs are on the blocker and on the transactions that have lost a marker behind it.
	Proofs []*proof.Proof
	// Examined has the start offsets of the transactions behind it that need no further read.
	Examined []int64
	// Provisional reports that another attempt may find more.
	Provisional bool
	// OthersUnread reports the same for the live transactions behind it, and for its unwatched partitions.
	OthersUnread bool
}

// ForHangs returns the findings on some hanging blockers, in their order. Unlike ForView, it
// sends no request about any other partition than theirs and their transactions'.
func ForHangs(ctx context.Context, cluster *logread.Cluster, hangs []Blocked, now time.Time, kept func(proof.Key) *proof.Set) []Finding {
	open := locate(ctx, cluster, hangs)
	examined := make(map[logread.TopicPartition][]int64)
	for _, b := range hangs {
		examined[b.Partition] = b.Examined
	}
	behind, live, unread := findBehind(ctx, cluster, slices.DeleteFunc(slices.Clone(hangs), func(b Blocked) bool { return !b.crowded() }))
	known := func(o *Open) bool { return slices.Contains(examined[o.Partition], o.Producer.CurrentTxnStartOffset) }
	behind = slices.DeleteFunc(behind, known)
	all := slices.DeleteFunc(pending(open, behind), known)
	for _, o := range all {
		o.Kept, o.Limits = kept(o.Key()), Bounded
	}
	examine(ctx, cluster, all)
	unwatched := findUnwatched(ctx, cluster, hangs)
	examineSpanning(ctx, cluster, slices.Concat(live, unwatched), kept)
	for _, o := range live {
		unread[o.Partition] = unread[o.Partition] || o.Err != nil
		if o.coversCommitted() {
			behind, all = append(behind, o), append(all, o)
		}
	}
	var covered Covers
	covered.addOpen(unwatched)
	noteCompaction(ctx, cluster, all)
	AddOffsets(ctx, cluster, slices.DeleteFunc(slices.Clone(all), func(o *Open) bool { return !o.Committed }))
	findings := make([]Finding, len(hangs))
	for i, o := range open {
		f := Finding{Evidence: o.report(), Provisional: o.Err != nil || o.Closed || o.Reason == lag.OutcomeUnfinished}
		f.Behind = hangsIn(o.Partition, behind, now)
		f.OthersUnread = unread[o.Partition] || slices.ContainsFunc(unwatched, func(other *Open) bool {
			return other.Err != nil && other.Producer.ProducerID == hangs[i].Key().ProducerID
		})
		covered.AddTo(hangs[i], &f.Evidence)
		for _, other := range all {
			if other.Partition != o.Partition {
				continue
			}
			// The proof of one that has just ended shows whether its marker is right.
			if other.Proof != nil {
				f.Proofs = append(f.Proofs, other.Proof)
			}
			if other != o && other.fullyExamined() {
				f.Examined = append(f.Examined, other.Producer.CurrentTxnStartOffset)
			}
		}
		findings[i] = f
	}
	return findings
}

// fullyExamined reports whether later examinations of the partition can skip the transaction.
func (o *Open) fullyExamined() bool {
	if o.Err != nil || o.Live {
		return false // another read can find more evidence
	}
	return o.Verdict() == lag.Hanging || o.Owner == nil
}

// noteCompaction marks the transactions in compacted topics. It leaves out offset commits, which no
// backup can restore.
func noteCompaction(ctx context.Context, cluster *logread.Cluster, open []*Open) {
	compacted := map[string]bool{offsetsTopic: false}
	for _, o := range open {
		if _, read := compacted[o.Partition.Topic]; !read {
			settings, _ := cluster.TopicConfig(ctx, o.Partition) // an error only costs a sentence of advice
			compacted[o.Partition.Topic] = settings.Compacted
		}
		o.TopicCompacted = compacted[o.Partition.Topic]
	}
}

// Failure returns the evidence that a failed read leaves.
func Failure(err error) lag.Evidence {
	var s Subject
	s.fail(err)
	return s.Evidence
}

// locate returns the open transaction of each blocker. It reads the producers again, because
// a view lacks their sequence numbers.
func locate(ctx context.Context, cluster *logread.Cluster, blockers []Blocked) []*Open {
	var partitions []logread.TopicPartition
	for _, b := range blockers {
		partitions = append(partitions, b.Partition)
	}
	producers := cluster.Producers(ctx, partitions...)
	var open []*Open
	for _, b := range blockers {
		key := b.Key()
		p, isOpen := producers[b.Partition].Open(key.ProducerID)
		o := &Open{Subject: Subject{Partition: b.Partition, Producer: p, TransactionalID: b.TransactionalID, presumedLive: !b.Verdict.NeedsRepair()}}
		if err := producers[b.Partition].Err; err != nil {
			o.fail(err)
		} else {
			o.Closed = !isOpen || p.CurrentTxnStartOffset != key.StartOffset
		}
		open = append(open, o)
	}
	return open
}

// pending returns the transactions that remain to be examined.
func pending(located, behind []*Open) []*Open {
	return slices.DeleteFunc(slices.Concat(located, behind), func(o *Open) bool { return o.Closed || o.Incomplete })
}

// report returns the evidence on an examined transaction.
func (o *Open) report() lag.Evidence {
	if o.Closed {
		return lag.Evidence{Incomplete: true, Reason: lag.OutcomeNotRead, Facts: []string{"The transaction ended while its evidence was read."}}
	}
	return o.Evidence
}

// hangsIn returns those of some examined transactions that hang in a partition, or cover committed records there.
func hangsIn(tp logread.TopicPartition, examined []*Open, now time.Time) (hangs []lag.Hang) {
	for _, o := range examined {
		if o.Partition == tp && (o.Verdict() == lag.Hanging || o.coversCommitted()) {
			hangs = append(hangs, lag.Hang{Blocker: o.blocker(now), Evidence: o.Evidence})
		}
	}
	slices.SortFunc(hangs, func(a, b lag.Hang) int {
		return cmp.Compare(Blocked{Blocker: a.Blocker}.Key().StartOffset, Blocked{Blocker: b.Blocker}.Key().StartOffset)
	})
	return hangs
}

// candidates returns the blockers to examine, most important first, the remaining ongoing ones, and
// those that share their partition with other open transactions.
func candidates(view *lag.View) (examined, younger, crowded []Blocked) {
	var ongoing []Blocked
	for topic, p := range view.AllPartitions {
		b := Blocked{Partition: logread.TopicPartition{Topic: topic.Name, Number: p.Number}, Blocker: p.Blocker}
		if b.Blocker == nil {
			continue
		}
		switch {
		case !b.Located():
		case b.Verdict.NeedsRepair():
			examined = append(examined, b)
		case b.MayRun():
			b.Unwatched = Unwatched(view, b.Blocker)
			ongoing = append(ongoing, b)
		}
		if b.crowded() {
			crowded = append(crowded, b)
		}
	}
	slices.SortStableFunc(ongoing, func(a, b Blocked) int { return cmp.Compare(b.Age, a.Age) })
	oldest := min(len(ongoing), maxOngoing)
	return append(examined, ongoing[:oldest]...), ongoing[oldest:], crowded
}

// findBehind returns the transactions behind blockers: those that may hang, and the live ones. What leaves a
// blocker without a verdict applies to a hang behind it too. unread has the partitions that may have others.
func findBehind(ctx context.Context, cluster *logread.Cluster, blockers []Blocked) (mayHang, live []*Open, unread map[logread.TopicPartition]bool) {
	var partitions []logread.TopicPartition
	holders := make(map[logread.TopicPartition]Blocked)
	for _, b := range blockers {
		partitions, holders[b.Partition] = append(partitions, b.Partition), b
	}
	survey, err := Find(ctx, cluster, partitions)
	unread = make(map[logread.TopicPartition]bool)
	for _, tp := range partitions {
		unread[tp] = err != nil || len(survey.Unread) > 0 || survey.Unlisted != nil
	}
	if err != nil {
		return nil, nil, unread
	}
	for _, o := range survey.Open {
		switch holder := holders[o.Partition]; {
		case holder.Located() && o.Producer.ProducerID == holder.Key().ProducerID:
		case o.tracked() && (!o.MayHang() || holder.Verdict == lag.Unknown):
			live = append(live, o)
		case holder.Verdict != lag.Unknown:
			mayHang = append(mayHang, o)
		}
	}
	return mayHang, live, unread
}

// blocker describes a hanging or live transaction as a sweep would once it holds the LSO.
func (o *Open) blocker(now time.Time) *lag.Blocker {
	last := time.UnixMilli(o.Producer.LastTimestamp)
	b := &lag.Blocker{
		Verdict: o.Verdict(), Reason: lag.ReasonNone, TransactionalID: o.TransactionalID, Coordinator: lag.NoBroker,
		Continued: o.Continued(), AgeSource: lag.AgeByObservation,
		Producer: lag.Known(lag.Producer{
			ID: lag.ProducerID(o.Producer.ProducerID), Epoch: lag.ProducerEpoch(o.Producer.ProducerEpoch), LastTimestamp: last,
			CoordinatorEpoch: lag.CoordinatorEpoch(o.Producer.CoordinatorEpoch), Start: lag.KnownInt(lag.Offset(o.Producer.CurrentTxnStartOffset)),
		}),
	}
	if o.Producer.LastTimestamp > 0 && last.Before(now) {
		b.Age, b.AgeSource = now.Sub(last), lag.AgeByProducer
	}
	if o.Owner != nil {
		b.State, b.Coordinator = o.Owner.State, o.Owner.Coordinator
	}
	if b.Verdict == lag.OngoingTransaction {
		if start, known := o.Owner.Start.Get(); known {
			b.Deadline, b.Timeout = lag.Known(start.Add(o.Owner.Timeout)), lag.KnownInt(o.Owner.Timeout)
			b.Age, b.AgeSource = max(0, now.Sub(start)), lag.AgeByCoordinator
		}
	}
	return b
}
