package repair

import (
	"context"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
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
		list = append(list, restore.Forgotten(ctx, s.cluster, key, id))
	}
	return list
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
