package repair

import (
	"context"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// findEarlierAborts names what a --commit can mean if it has found no hang and has no range: the selected
// hangs that an --abort has ended.
func (s *search) findEarlierAborts(ctx context.Context, partitions []logread.TopicPartition) {
	for _, tp := range partitions {
		for _, receipt := range s.receiptsIn(tp) {
			if !s.mayBeWrongAbort(ctx, tp, receipt) {
				continue
			}
			place := placeOf(keyOf(tp, receipt))
			s.plan.unjudged(place, result.Undecided, place, fmt.Errorf(
				"an earlier command has aborted these records, and --commit reverses that only for a named transaction; only if the application committed them, replace the selection with %s", rangeFlag(place)))
		}
	}
}

// mayBeWrongAbort reports whether a receipt withholds selected records, and neither proof nor a later
// answer confirms that.
func (s *search) mayBeWrongAbort(ctx context.Context, tp logread.TopicPartition, receipt ledger.Receipt) bool {
	switch known := s.recorded(keyOf(tp, receipt)); {
	case tp.Topic == offsetsTopic, known.Accepted, !s.withholds(tp, receipt):
		return false
	case len(known.Announced)+len(known.Stated) > 0, !s.selectsProducer(ctx, receipt.ProducerID):
		return false
	}
	log, err := s.cluster.Partition(ctx, tp)
	if err != nil {
		return true
	}
	w := evidence.WindowAt(receipt.StartOffset)
	w.Hung = true
	judged, _ := evidence.Judge(ctx, s.cluster, log, w, s.kept) // an error proves nothing
	return judged == nil || slices.ContainsFunc(judged.Ranges, func(r evidence.Proven) bool { return r.Outcome != lag.OutcomeAborted })
}

// selectsProducer applies the request's IDs. A producer whose coordinator does not respond counts as selected.
func (s *search) selectsProducer(ctx context.Context, producer int64) bool {
	req := s.plan.request
	if !req.wantsProducer(producer) || len(req.TransactionalIDs) == 0 {
		return req.wantsProducer(producer)
	}
	owners, err := s.cluster.Transactions(ctx, []int64{producer})
	return err != nil || slices.ContainsFunc(owners, func(t logread.Transaction) bool { return req.wantsID(t.TransactionalID) })
}
