package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/restore"
)

// FindRemaining adds to a plan what its selection leaves of its transactions, and decides whether an
// execution is complete. The error means that more may remain.
func (r *Repairer) FindRemaining(ctx context.Context, plan *Plan) error {
	finished := plan.finished()
	if len(plan.Transactions) == 0 || (len(plan.request.Topics) == 0 && !finished) {
		return nil
	}
	cluster, err := r.Source.Connect(ctx)
	if err != nil {
		return err
	}
	if len(plan.request.Topics) > 0 || plan.request.onlyRanges() {
		err = plan.findHanging(ctx, cluster)
	}
	if !finished || len(plan.Remaining) > 0 {
		return err
	}
	err = cmp.Or(err, plan.checkOffsetsVisible(cluster), r.findEnded(ctx, cluster, plan))
	plan.Complete = err == nil && len(plan.elsewhere) == 0
	return err
}

// checkOffsetsVisible returns an error if a transaction has offset commits, and an ACL hides their topic.
// No search for hangs includes that topic then.
func (p *Plan) checkOffsetsVisible(cluster *logread.Cluster) error {
	storesOffsets := func(tp logread.TopicPartition) bool { return tp.Topic == offsetsTopic }
	for _, i := range p.Transactions {
		if slices.ContainsFunc(i.trace.Partitions, storesOffsets) {
			_, err := cluster.Partitions(offsetsTopic)
			return err
		}
	}
	return nil
}

// finished reports whether an execution has left nothing to do in its selection.
func (p *Plan) finished() bool {
	switch {
	case !p.Executed, p.request.Save, p.Err() != nil, p.leftInDoubt, len(p.Unresolved) > 0:
		return false
	}
	return !slices.ContainsFunc(p.Transactions, (*Item).leavesRecords)
}

// leavesRecords reports whether copies have left out records that the plan does not list as unresolved.
func (i *Item) leavesRecords() bool {
	if i.Action == Finish {
		return i.aborted.StartDeleted && !i.aborted.Saved
	}
	if i.Action != Rewrite {
		return false
	}
	_, settlement := i.Restore.LeastSettled()
	return settlement != restore.Settled || i.Topic == offsetsTopic
}

// findEnded checks the repaired transactions in their other partitions, where the producer's next
// transaction can have ended them with the wrong marker.
func (r *Repairer) findEnded(ctx context.Context, cluster *logread.Cluster, plan *Plan) (err error) {
	rest, others := &Plan{}, evidence.AllPartitions(cluster)
	var origins []origin
	for _, i := range plan.Transactions {
		if i.trace.Known() {
			origins = append(origins, origin{i.open.Partition, i.trace})
		} else if last := i.lastWrite(); last.TimestampMs != 0 { // a loss can be accepted without any record
			origins = append(origins, origin{i.open.Partition, evidence.TraceFrom(last)})
		}
		others = slices.DeleteFunc(others, func(tp logread.TopicPartition) bool { return tp == i.open.Partition })
		rest.request.ProducerIDs = appendNew(rest.request.ProducerIDs, i.ProducerID)
	}
	scanned := rest.newSearch(ctx, cluster, plan.request.Kept)
	scanned.repaired = plan.Transactions
	scanned.scanRelated(ctx, origins)
	if rest.Transactions, err = rest.abortedIn(ctx, scanned, others, nil); err != nil {
		return err
	}
	r.previewRewrites(ctx, cluster, rest)
	if err := r.decideOnReprocessed(ctx, cluster, rest); err != nil {
		return err
	}
	rest.decideOnAborted()
	rest.warnOfGaps()
	for _, text := range rest.Warnings {
		r.warn(plan, text)
	}
	plan.gaps = rest.gaps
	for _, i := range rest.Transactions {
		plan.elsewhere = appendNew(plan.elsewhere, rangeFlag(i.Topic, i.Partition, i.StartOffset))
	}
	for _, u := range rest.Unresolved {
		plan.elsewhere = appendNew(plan.elsewhere, rangeFlag(u.Topic, u.Partition, u.StartOffset))
	}
	if len(plan.elsewhere) > 0 {
		return nil
	}
	if unexamined := slices.Concat(rest.Unchecked, rest.Unread); len(unexamined) > 0 {
		return errors.New(unexamined[0])
	}
	return nil
}

func rangeFlag(topic string, partition int32, start int64) string {
	return "--range=" + quote.Shell(fmt.Sprintf("%s:%d:%d", topic, partition, start))
}

// findHanging lists the hangs of the plan's producers outside its selection.
func (p *Plan) findHanging(ctx context.Context, cluster *logread.Cluster) error {
	survey, err := evidence.Find(ctx, cluster, evidence.AllPartitions(cluster))
	if err != nil {
		return err
	}
	for _, o := range survey.Open {
		sameProducer := func(i *Item) bool { return i.ProducerID == o.Producer.ProducerID }
		planned := func(i *Item) bool { return sameProducer(i) && i.open.Partition == o.Partition }
		if o.MayHang() && slices.ContainsFunc(p.Transactions, sameProducer) && !slices.ContainsFunc(p.Transactions, planned) {
			p.Remaining = append(p.Remaining, Remaining{o.Partition.Topic, o.Partition.Number, o.Producer.CurrentTxnStartOffset, o.Producer.ProducerID})
		}
	}
	return cmp.Or(survey.Unread...)
}

// RemainingText presents the result of FindRemaining.
func (p *Plan) RemainingText() string {
	const complete = "The repair is complete: nothing of these transactions remains open or undecided."
	switch {
	case p.Complete && len(p.gaps) > 0:
		return complete + " That does not cover the other partitions' deleted records in the warning above.\n"
	case p.Complete:
		return complete + "\n"
	case len(p.elsewhere) > 0:
		return "WARNING: The transaction has also ended in other partitions, where its marker is or may be wrong. To see that plan, select only " + strings.Join(p.elsewhere, " ") + "\n"
	case len(p.Remaining) == 0:
		return ""
	}
	var out strings.Builder
	var selection []string
	for _, r := range p.Remaining {
		fmt.Fprintf(&out, "Still hanging outside the selection: %s-%d at offset %d.\n", r.Topic, r.Partition, r.StartOffset)
		selection = appendNew(selection, fmt.Sprint("--producer-id=", r.ProducerID))
	}
	fmt.Fprintf(&out, "WARNING: The producer's next transaction there can lose or expose records. To repair the whole transaction, select only %s\n", strings.Join(selection, " "))
	return out.String()
}
