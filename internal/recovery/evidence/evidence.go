// Package evidence finds the transactions that hang in partitions, and determines
// whether their records were committed or aborted.
//
// The coordinator's current state does not answer that: it describes the
// transactional ID's latest transaction. This package matches the epochs of the
// open records with the ID's history in __transaction_state, and compares the result
// with the transaction's markers in other partitions. Whatever it cannot prove is
// unknown. docs/concepts/transaction-outcome.md has the rules and assumptions.
package evidence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
)

// Subject is a producer's open records in one partition.
type Subject struct {
	Partition logread.TopicPartition
	Producer  logread.Producer
	// TransactionalID is empty if unknown. Gather sets it if the log has it.
	TransactionalID string
	// RecordEpochs are the epochs of the records, ascending. Gather reads them if nil.
	RecordEpochs []int16

	Result
	// Deleted reports that retention has deleted all the records.
	Deleted bool
	// Bumped reports that the log shows a completed epoch bump after the records.
	Bumped bool
	// Err is the failure that made the outcome unknown, if another attempt may succeed.
	Err error
}

// Gather reads the evidence on the subjects. A failed read makes only the affected
// outcomes unknown.
func Gather(ctx context.Context, cluster *logread.Cluster, subjects []*Subject) {
	searches := make(map[int64]*search)
	partitions := make(map[*Subject]*logread.Partition)
	for _, s := range subjects {
		p, err := cluster.Partition(ctx, s.Partition)
		if err == nil && s.RecordEpochs == nil {
			s.RecordEpochs, err = openEpochs(ctx, p, s.Producer)
		}
		switch {
		case err != nil:
			s.fail(err)
		case len(s.RecordEpochs) == 0:
			s.Deleted, s.Incomplete = true, true
			s.note("Retention has deleted all open records, so no marker affects any record.")
		default:
			partitions[s] = p
			if known := searches[s.Producer.ProducerID]; known == nil || known.epoch > s.RecordEpochs[0] {
				searches[s.Producer.ProducerID] = &search{epoch: s.RecordEpochs[0], id: s.TransactionalID}
			}
		}
	}
	readHistories(ctx, cluster, searches)
	markers := make(markerCache)
	for _, s := range subjects {
		if p := partitions[s]; p != nil {
			if err := s.conclude(ctx, cluster, p, searches[s.Producer.ProducerID], markers); err != nil {
				s.fail(err)
			}
		}
	}
}

func (s *Subject) note(format string, a ...any) { s.Facts = append(s.Facts, fmt.Sprintf(format, a...)) }

// fail makes the outcome unknown. A missing ACL and a read limit are lasting.
func (s *Subject) fail(err error) {
	if s.Incomplete = true; !errors.Is(err, logread.ErrNoAccess) && !errors.Is(err, logread.ErrBudget) {
		s.Err = err
	}
	s.note("The evidence could not be read: %s.", strings.TrimSuffix(err.Error(), "."))
}

// maxMarkerSearches limits the other partitions that are read for one subject.
const maxMarkerSearches = 64

// conclude decides on a subject, given the result of its search in the coordinator's log.
func (s *Subject) conclude(ctx context.Context, cluster *logread.Cluster, p *logread.Partition, found *search, markers markerCache) (err error) {
	if s.TransactionalID = cmp.Or(s.TransactionalID, found.id); found.err != nil {
		return found.err
	}
	if found.source == "" {
		s.Incomplete = true
		s.note("Coordinator's log: %s has no record of producer %d within the read limit.", stateTopic, s.Producer.ProducerID)
		return nil
	}
	o := observations{partition: s.Partition, epochs: s.RecordEpochs, history: found.history, source: found.source, note: s.note}
	if o.needsPrevious() {
		if o.previous, err = previousMarker(ctx, p, s.Producer); err != nil {
			return err
		}
	}
	searched := 0
	o.markerIn = func(tp logread.TopicPartition, t transaction) (marker, error) {
		if searched++; searched > maxMarkerSearches {
			return noMarker, logread.ErrBudget
		}
		return markers.find(ctx, cluster, markerQuery{tp, s.Producer.ProducerID, t.dataEpoch, t.epoch, t.updatedMs})
	}
	result := o.decide()
	result.Facts = s.Facts
	s.Result = result
	s.Bumped = slices.ContainsFunc(o.history.transactions(), func(t transaction) bool {
		return t.complete && int32(t.epoch) > s.Producer.ProducerEpoch
	})
	return nil
}

// AllPartitions returns every visible partition that transactions can write to.
func AllPartitions(cluster *logread.Cluster) []logread.TopicPartition {
	var all []logread.TopicPartition
	for _, topic := range cluster.Topics() {
		if topic != stateTopic {
			partitions, _ := cluster.Partitions(topic) // it is listed
			all = append(all, partitions...)
		}
	}
	return all
}
