package evidence

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// maxOngoing limits the partitions of ongoing transactions that are examined.
const maxOngoing = 8

// blocked is a partition with its blocker.
type blocked struct {
	partition logread.TopicPartition
	*lag.Blocker
}

// ForView returns the evidence on the blockers of a view that hang or may hang, and on
// the oldest ongoing ones: their open records can begin in an earlier transaction. It
// includes the transactions that hang behind a blocker.
func ForView(ctx context.Context, source logread.Source, view *lag.View) map[*lag.Blocker]lag.Evidence {
	examined, crowded := candidates(view)
	if len(examined)+len(crowded) == 0 {
		return nil
	}
	var open []*Open
	for _, b := range examined {
		p, _ := b.Producer.Get()
		start, _ := p.Start.Get()
		open = append(open, &Open{unhinted: !b.Verdict.NeedsRepair(), Subject: Subject{Partition: b.partition, TransactionalID: b.TransactionalID, Producer: logread.Producer{
			ProducerID: int64(p.ID), ProducerEpoch: int32(p.Epoch), CoordinatorEpoch: int32(p.CoordinatorEpoch),
			LastTimestamp: p.LastTimestamp.UnixMilli(), CurrentTxnStartOffset: int64(start),
		}}})
	}
	var behind []*Open
	if cluster, err := source.Connect(ctx); err != nil {
		for _, o := range open {
			o.fail(err)
		}
	} else {
		behind = findBehind(ctx, cluster, crowded)
		Examine(ctx, cluster, slices.Concat(open, behind))
	}
	found := make(map[*lag.Blocker]lag.Evidence)
	for i, b := range examined {
		if found[b.Blocker] = open[i].Evidence; open[i].Closed {
			found[b.Blocker] = lag.Evidence{Incomplete: true, Facts: []string{"The transaction ended while its evidence was read."}}
		}
	}
	for _, b := range crowded {
		e := found[b.Blocker]
		for _, o := range behind {
			if o.Partition == b.partition && o.Verdict() == lag.Hanging {
				e.Behind = append(e.Behind, lag.Hang{Blocker: o.blocker(view.Ended), Evidence: o.Evidence})
			}
		}
		found[b.Blocker] = e
	}
	return found
}

// candidates returns the blockers to examine, most important first, and those that
// share their partition with other open transactions.
func candidates(view *lag.View) (examined, crowded []blocked) {
	var ongoing []blocked
	for _, topic := range view.Topics {
		for i := range topic.Partitions {
			b := blocked{logread.TopicPartition{Topic: topic.Name, Number: topic.Partitions[i].Number}, topic.Partitions[i].Blocker}
			if b.Blocker == nil {
				continue
			}
			switch p, _ := b.Producer.Get(); {
			case !p.Start.IsKnown():
				continue
			case b.Verdict.NeedsRepair():
				examined = append(examined, b)
			case b.Verdict == lag.OngoingTransaction, b.Verdict == lag.Overdue, b.Reason == lag.ReasonAPIMissing:
				ongoing = append(ongoing, b)
			default:
				continue
			}
			if open, _ := b.OpenTransactions.Get(); open > 1 && b.Verdict != lag.Unknown {
				crowded = append(crowded, b)
			}
		}
	}
	slices.SortStableFunc(ongoing, func(a, b blocked) int { return cmp.Compare(b.Age, a.Age) })
	return append(examined, ongoing[:min(len(ongoing), maxOngoing)]...), crowded
}

// findBehind returns the transactions that may hang behind blockers.
func findBehind(ctx context.Context, cluster *logread.Cluster, blockers []blocked) []*Open {
	var partitions []logread.TopicPartition
	holders := make(map[logread.TopicPartition]int64)
	for _, b := range blockers {
		p, _ := b.Producer.Get()
		partitions, holders[b.partition] = append(partitions, b.partition), int64(p.ID)
	}
	survey, err := Find(ctx, cluster, partitions)
	if err != nil {
		return nil // the context has ended, which the blockers' evidence reports
	}
	return slices.DeleteFunc(survey.Open, func(o *Open) bool { return !o.MayHang() || o.Producer.ProducerID == holders[o.Partition] })
}

// blocker describes a hanging transaction as a sweep would once it holds the LSO.
func (o *Open) blocker(now time.Time) *lag.Blocker {
	last := time.UnixMilli(o.Producer.LastTimestamp)
	b := &lag.Blocker{
		Verdict: lag.Hanging, Reason: lag.ReasonNone, TransactionalID: o.TransactionalID, Coordinator: lag.NoBroker,
		Continued: o.Continued(), AgeSource: lag.AgeByObservation,
		Producer: lag.Known(lag.Producer{
			ID: lag.ProducerID(o.Producer.ProducerID), Epoch: lag.ProducerEpoch(o.Producer.ProducerEpoch), LastTimestamp: last,
			CoordinatorEpoch: lag.CoordinatorEpoch(o.Producer.CoordinatorEpoch), Start: lag.Known(lag.Offset(o.Producer.CurrentTxnStartOffset)),
		}),
	}
	if o.Producer.LastTimestamp > 0 && last.Before(now) {
		b.Age, b.AgeSource = now.Sub(last), lag.AgeByProducer
	}
	if o.Owner != nil {
		b.State, b.Coordinator = o.Owner.State, o.Owner.Coordinator
	}
	return b
}
