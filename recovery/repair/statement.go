package repair

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
)

var (
	errSeveralProducers = errors.New("--commit and --abort state the outcome of one producer's records, but the range has several producers: add --producer-id")
	errNothingToState   = errors.New("the range has no record of an ended transaction that can have lost its marker: run the command without --commit and --abort to list such records")
)

// statement returns the ended records to which --commit or --abort applies. Only proof overrules the
// operator. The choice for an open transaction applies to no ended one.
func (s *search) statement() (restore.Statement, error) {
	req := s.plan.request
	all := restore.Statement{Outcome: req.Marker.Outcome(), Records: make(map[proof.Key]ledger.Spans)}
	if req.Marker == "" || slices.ContainsFunc(s.plan.Transactions, req.atStart) {
		return all, nil
	}
	producers := make(map[int64]bool)
	for _, x := range s.named {
		stated := req.statedIn(x)
		for _, r := range x.Judgement().Ranges {
			records := stated.Within(ledger.Spans{{First: r.First, Last: r.Last}})
			switch {
			case len(records) == 0:
				continue
			case x.Err != nil:
				return all, fmt.Errorf("%w: %w", ErrUnread, x.Err)
			case r.Outcome != all.Outcome && r.Outcome != lag.OutcomeUnknown:
				return all, fmt.Errorf("the stated outcome contradicts the evidence: the records of producer %d in %s at offsets %d to %d are %s; run the command without --commit and --abort to list those of unknown outcome",
					x.Producer.ProducerID, x.Partition, r.First, r.Last, r.Outcome)
			}
			producers[x.Producer.ProducerID] = true
			all.Records[x.Key()] = all.Records[x.Key()].Union(records)
		}
	}
	allRead := len(s.deleted) == 0 && !slices.ContainsFunc(s.plan.findings, finding.unexamined)
	switch {
	case len(producers) > 1:
		return all, errSeveralProducers
	case len(producers) == 0 && req.statesRange() && allRead:
		return all, errNothingToState
	}
	if req.Marker == logread.Commit && !req.onlyRanges() {
		s.extendCorrection(all)
	}
	return all, nil
}

// extendCorrection lets --commit reach as far as the --abort with the same flags did: to the selected
// partitions that are proven to have the same transaction.
func (s *search) extendCorrection(statement restore.Statement) {
	var stated []evidence.Authors
	for _, x := range s.named {
		for _, part := range x.Judgement().Parts {
			if part.Alone() && statement.Records[x.Key()].Contains(part.First) {
				stated = append(stated, part.Authors)
			}
		}
	}
	for _, x := range s.related {
		if x.Err != nil || s.recorded(x.Key()).Accepted {
			continue
		}
		for _, a := range s.answersOn(x, nil) {
			if len(a.recorded) > 0 && slices.ContainsFunc(stated, a.authors.Same) {
				statement.Records[a.key] = statement.Records[a.key].Union(a.recorded)
			}
		}
	}
}

// atStart reports whether StartOffset allows an item.
func (req Request) atStart(i *Item) bool {
	start, restricted := req.StartOffset.Get()
	return !restricted || start == i.StartOffset
}

// statedIn returns the offsets that the request states for a suspect. A start offset stands for the
// records that can have lost their marker, and so excludes the marker's own transaction.
func (req Request) statedIn(x *evidence.Stretch) (stated ledger.Spans) {
	for _, r := range req.ranges() {
		switch last, bounded := r.Last.Get(); {
		case bounded && r.TopicPartition == x.Partition:
			stated = stated.Union(ledger.Spans{{First: r.First, Last: last}})
		case x.MayHaveOnlyLaterRecords():
		case !req.statesRange() && r.names(x.Partition, x.Key().StartOffset):
			stated = ledger.Spans{{First: r.First, Last: x.LastOffset()}}
		}
	}
	return stated
}

// recordStatements keeps the statement in Kafka, once its records are delivered.
func (r *Repairer) recordStatements(ctx context.Context, cluster *logread.Cluster, plan *Plan) {
	for _, i := range plan.Transactions {
		if !i.Done || !plan.request.records(i.aborted) {
			continue
		}
		if err := r.Restorer.Settle(ctx, cluster, i.aborted.Transaction, i.aborted.Stated); err != nil {
			r.finish(i, fmt.Errorf("the stated outcome is not recorded; run the same command again: %w", err))
			continue
		}
		r.logf("Recorded the stated outcome for %s.", i)
	}
}

// records reports whether a statement on a transaction must be recorded. a may be nil. Repeating the
// --abort that has ended a hang writes nothing.
func (req Request) records(a *restore.AbortedTransaction) bool {
	if a == nil || len(a.Stated) == 0 {
		return false
	}
	return req.statesRange() || req.Marker == logread.Commit
}
