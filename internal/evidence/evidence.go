// Package evidence determines whether a hanging transaction was committed or
// aborted.
//
// The coordinator's current state does not answer that: it describes the
// transactional ID's latest transaction. This package matches the epochs of the
// open records with the ID's history in __transaction_state. Whatever it cannot
// prove is unknown. docs/concepts/transaction-outcome.md has the rules and assumptions.
package evidence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// maxOngoing limits the partitions of ongoing transactions that are examined.
const maxOngoing = 8

// blocked is a partition with its blocker.
type blocked struct {
	topic     string
	partition int32
	*lag.Blocker
}

// ForView returns the evidence on the hanging and ownerless blockers of a view, and on
// the oldest ongoing ones: their open records can begin in an earlier transaction.
// A failed read makes only the affected outcome unknown.
func ForView(ctx context.Context, client logread.Client, view *lag.View) map[*lag.Blocker]lag.Evidence {
	list := candidates(view)
	if len(list) == 0 {
		return nil
	}
	found := make(map[*lag.Blocker]lag.Evidence)
	cluster, connectErr := logread.Connect(ctx, client)
	for _, b := range list {
		err := connectErr
		if err == nil {
			found[b.Blocker], err = Gather(ctx, cluster, b.topic, b.partition, b.Blocker)
		}
		if err != nil {
			found[b.Blocker] = unreadable(err)
		}
	}
	return found
}

// candidates returns the blockers to examine, most important first.
func candidates(view *lag.View) []blocked {
	var broken, ongoing []blocked
	for _, topic := range view.Topics {
		for i := range topic.Partitions {
			switch p := &topic.Partitions[i]; {
			case p.Blocker == nil:
			case p.Blocker.Verdict.NeedsRepair():
				broken = append(broken, blocked{topic.Name, p.Number, p.Blocker})
			case p.Blocker.Verdict == lag.OngoingTransaction, p.Blocker.Verdict == lag.Overdue:
				ongoing = append(ongoing, blocked{topic.Name, p.Number, p.Blocker})
			}
		}
	}
	slices.SortStableFunc(ongoing, func(a, b blocked) int { return cmp.Compare(b.Age, a.Age) })
	return append(broken, ongoing[:min(len(ongoing), maxOngoing)]...)
}

// Gather reads the evidence on one blocker. Missing ACLs and read limits give an
// unknown outcome. Failures that another attempt may not have are errors.
func Gather(ctx context.Context, cluster *logread.Cluster, topic string, partition int32, b *lag.Blocker) (lag.Evidence, error) {
	producer, _ := b.Producer.Get()
	if _, open := producer.Start.Get(); !open || b.TransactionalID == "" {
		return unknown("The producer has no known transactional ID, so its history cannot be looked up."), nil
	}
	p, err := cluster.Partition(ctx, topic, partition)
	if err != nil {
		return lag.Evidence{}, err
	}
	var o observations
	switch o.epochs, err = openEpochs(ctx, p, producer); {
	case errors.Is(err, logread.ErrBudget):
		return unreadable(err), nil
	case err != nil:
		return lag.Evidence{}, err
	case len(o.epochs) == 0:
		return unknown("Retention has deleted the open records."), nil
	}
	if o.marker, err = previousMarker(ctx, p, producer); err != nil {
		return lag.Evidence{}, err
	}
	query := stateQuery{id: b.TransactionalID, producer: int64(producer.ID), epoch: o.epochs[0], partition: p}
	switch o.history, o.source, err = query.read(ctx, cluster); {
	case errors.Is(err, logread.ErrNoAccess):
		return o.decideByEpoch(ctx, cluster, b, err)
	case err != nil:
		return lag.Evidence{}, err
	}
	return o.decide(), nil
}

// decideByEpoch is the fallback without access to __transaction_state. A
// coordinator one epoch ahead is conclusive only for a version 2 producer: a
// version 1 producer that restarted and ran another transaction looks the same.
func (o *observations) decideByEpoch(ctx context.Context, cluster *logread.Cluster, b *lag.Blocker, denied error) (lag.Evidence, error) {
	epoch := o.epochs[0]
	if len(o.epochs) > 1 || !o.version2(epoch) || b.State == "" {
		return unreadable(denied), nil
	}
	current, err := cluster.DescribeTransaction(ctx, int32(b.Coordinator), b.TransactionalID)
	if err != nil {
		return lag.Evidence{}, err
	}
	producer, _ := b.Producer.Get()
	state, err := kmsg.ParseTransactionState(current.State)
	outcome := outcomeOf(state)
	if err != nil || outcome == lag.OutcomeUnknown || current.ProducerID != int64(producer.ID) || current.ProducerEpoch != epoch+1 {
		return unreadable(denied), nil
	}
	return lag.Evidence{Committed: outcome == lag.OutcomeCommitted, Aborted: outcome == lag.OutcomeAborted, Facts: []string{
		fmt.Sprintf("The coordinator is in %s at epoch %d, which ends the transaction of epoch %d (transaction version 2).", state, epoch+1, epoch),
	}}, nil
}

func unreadable(err error) lag.Evidence {
	return unknown("The evidence could not be read: %s.", strings.TrimSuffix(err.Error(), "."))
}
