package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// This file decides what --accept-loss gives up.

// checkAcceptedRange returns a refusal if the ranges leave out records of a transaction that may need a copy. Kafka
// records an accepted loss for all the records that one marker has aborted.
func (s *search) checkAcceptedRange(a *restore.AbortedTransaction) *Refusal {
	if a.Gone || a.Accepted {
		return nil
	}
	needNoCopy := s.recorded(a.Key()).Copied
	for _, r := range s.plan.request.Ranges {
		if last, bounded := r.Last.Get(); bounded && r.TopicPartition == a.TopicPartition() {
			needNoCopy = needNoCopy.Union(ledger.Spans{{First: r.First, Last: last}})
		}
	}
	var others []int64 // the first and the last
	for r, err := range a.Records {
		switch {
		case err != nil:
			return &Refusal{ErrUnread.Code, "the records could not be read: " + err.Error()}
		case needNoCopy.Contains(r.Offset):
		case r.Outcome == lag.OutcomeCommitted, a.Doubtful.Contains(r.Offset):
			others = append(others[:min(len(others), 1)], r.Offset)
		}
	}
	if len(others) == 0 {
		return nil
	}
	return &Refusal{"wider_loss", fmt.Sprintf("the same marker has aborted other records, which --accept-loss would give up too: first deliver those that consumers need, "+
		"or give them up as well by adding %s-%d", rangeFlag(placeOf(a.Key()).At(others[0])), others[len(others)-1])}
}

// forgotten returns the transactions that ranges name, but of which neither Kafka nor any proof knows more. Only an
// accepted loss keeps later checks of them from failing.
func (s *search) forgotten(ctx context.Context, found []restore.AbortedTransaction) (list []restore.AbortedTransaction) {
	req := s.plan.request
	for _, r := range s.unsettled() {
		isFound := func(a restore.AbortedTransaction) bool { return r.names(a.TopicPartition(), a.StartOffset) }
		if r.bounded() || slices.ContainsFunc(found, isFound) || slices.Contains(s.occupied, r) || !req.wantsPartition(r.TopicPartition) {
			continue
		}
		key, id := proof.Key{Topic: r.Topic, Partition: r.Number, StartOffset: r.First}, ""
		if len(req.TransactionalIDs) == 1 {
			id = req.TransactionalIDs[0]
		}
		var known bool
		if key.ProducerID, known = s.selectedProducer(ctx, id); !known {
			s.plan.warn("To give up the deleted records of %s, add their --producer-id or --transactional-id.", r)
			continue
		}
		if err := s.checkGone(ctx, r, key.ProducerID); err != nil {
			s.plan.require(r.place(), result.Unchecked, fmt.Sprintf("%s cannot be given up: %v", r, err))
			s.deleted = slices.DeleteFunc(s.deleted, func(other Range) bool { return other == r })
			continue
		}
		list = append(list, restore.Forgotten(ctx, s.cluster, key, id))
	}
	return list
}

// checkGone requires that a known producer's transaction at a range has ended, and that Kafka has deleted all its
// records. An accepted loss would otherwise hide records that can still be delivered.
func (s *search) checkGone(ctx context.Context, r Range, producer int64) error {
	log, err := s.cluster.Partition(ctx, r.TopicPartition)
	if err != nil {
		return err
	}
	producers := log.Producers(ctx)
	if producers.Err != nil {
		return fmt.Errorf("its transaction may still be open: %w", producers.Err)
	}
	for id, p := range producers.ByID {
		if start := p.CurrentTxnStartOffset; start == r.First || id == producer && 0 <= start && start < r.First {
			return fmt.Errorf("the transaction of producer %d is still open: run diagnose for advice", id)
		}
	}
	if _, listed := producers.ByID[producer]; !listed {
		if owners, err := s.cluster.Transactions(ctx, []int64{producer}); len(owners) == 0 {
			return fmt.Errorf("producer %d: %w", producer, cmp.Or(err, errors.New("neither a coordinator nor the partition knows this ID")))
		}
	}
	retained, err := retainedWith(ctx, log, producer, r.First)
	if err != nil || retained == nil {
		return err
	}
	offset := max(retained.FirstOffset, log.LogStart)
	return fmt.Errorf("producer %d still has records at offset %d, which can belong to the same transaction: check them with %s-%d",
		producer, offset, rangeFlag(result.In(r.TopicPartition).At(offset)), retained.LastOffset())
}

// retainedWith returns a producer's batch with records that no retained marker separates from an offset, or nil.
func retainedWith(ctx context.Context, log *logread.Partition, producer, offset int64) (retained *logread.Batch, err error) {
	for b, err := range log.BatchesOf(ctx, producer, log.LogStart, logread.Unlimited()) {
		switch {
		case err != nil:
			return nil, err
		case b.Control() && b.FirstOffset >= offset:
			return retained, nil
		case b.Control():
			retained = nil
		case b.NumRecords == 0:
		case b.LastOffset() >= offset:
			return b, nil
		default:
			retained = b
		}
	}
	return retained, nil
}

// selectedProducer returns the only producer that the request selects, by its ID or by a transactional ID.
func (s *search) selectedProducer(ctx context.Context, transactionalID string) (id int64, known bool) {
	if ids := s.plan.request.ProducerIDs; len(ids) > 0 {
		return ids[0], len(ids) == 1
	}
	if transactionalID == "" {
		return 0, false
	}
	id, err := s.cluster.ProducerOf(ctx, transactionalID)
	return id, err == nil
}
