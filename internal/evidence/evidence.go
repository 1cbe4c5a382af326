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

	"github.com/lso-exporter/lso-exporter/internal/logread"
	"github.com/lso-exporter/lso-exporter/lag"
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
	g := gatherer{cluster: cluster, markers: make(map[markerQuery]sighting)}
	searches := make(map[int64]*search)
	observed := make(map[*Subject]*observations)
	for _, s := range subjects {
		o, err := g.observe(ctx, s)
		switch {
		case err != nil:
			s.fail(err)
		case s.Deleted:
			s.Incomplete = true
			s.note("Retention has deleted all open records, so no marker affects any record.")
		default:
			observed[s] = o
			if known := searches[s.Producer.ProducerID]; known == nil || known.epoch > o.epochs[0] {
				searches[s.Producer.ProducerID] = &search{epoch: o.epochs[0], id: s.TransactionalID}
			}
		}
	}
	readHistories(ctx, cluster, searches)
	for _, s := range subjects {
		if o := observed[s]; o != nil {
			g.conclude(ctx, s, o, searches[s.Producer.ProducerID])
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

// gatherer shares reads among subjects.
type gatherer struct {
	cluster   *logread.Cluster
	markers   map[markerQuery]sighting
	producers map[logread.TopicPartition]logread.Producers // of the whole cluster, once needed
	all       []logread.TopicPartition
}

type sighting struct {
	marker marker
	err    error
}

// observe reads the subject's own partition.
func (g *gatherer) observe(ctx context.Context, s *Subject) (*observations, error) {
	p, err := g.cluster.Partition(ctx, s.Partition)
	if err != nil {
		return nil, err
	}
	if s.RecordEpochs == nil {
		if s.RecordEpochs, err = openEpochs(ctx, p, s.Producer); err != nil {
			return nil, err
		}
	}
	s.Deleted = len(s.RecordEpochs) == 0
	o := &observations{partition: s.Partition, epochs: s.RecordEpochs, note: s.note}
	o.previous, err = previousMarker(ctx, p, s.Producer)
	return o, err
}

// maxMarkerSearches limits the other partitions that are read for one subject.
const maxMarkerSearches = 64

func (g *gatherer) conclude(ctx context.Context, s *Subject, o *observations, found *search) {
	s.TransactionalID = cmp.Or(s.TransactionalID, found.id)
	switch {
	case found.err != nil:
		s.fail(found.err)
	case found.source == "":
		s.Incomplete = true
		s.note("Coordinator's log: %s no longer has a record of producer %d.", stateTopic, s.Producer.ProducerID)
	default:
		searched := 0
		o.history, o.source = found.history, found.source
		o.markerIn = func(tp logread.TopicPartition, t transaction) (marker, error) {
			if searched++; searched > maxMarkerSearches {
				return noMarker, logread.ErrBudget
			}
			return g.find(ctx, markerQuery{tp, s.Producer.ProducerID, t.dataEpoch, t.epoch, t.updatedMs})
		}
		result := o.decide()
		result.Facts = s.Facts
		s.Result = result
		s.Bumped = slices.ContainsFunc(o.history.transactions(), func(t transaction) bool {
			return t.complete && int32(t.epoch) > s.Producer.ProducerEpoch
		})
	}
	if s.Incomplete && !s.Live && s.Err == nil {
		g.hint(ctx, s)
	}
}

func (g *gatherer) find(ctx context.Context, q markerQuery) (marker, error) {
	found, known := g.markers[q]
	if !known {
		found.marker, found.err = q.find(ctx, g.cluster)
		g.markers[q] = found
	}
	return found.marker, found.err
}

// maxHintSearches limits the partitions that are read for a hint.
const maxHintSearches = 8

// hint helps an operator with an unknown outcome. It names the producer's other
// partitions, and a marker there that ends records of the same epoch with an epoch bump.
// Such a marker is no proof: the epoch may have had earlier transactions.
func (g *gatherer) hint(ctx context.Context, s *Subject) {
	if g.producers == nil {
		g.all = AllPartitions(g.cluster)
		g.producers = g.cluster.Producers(ctx, g.all...)
	}
	id, epoch := s.Producer.ProducerID, int16(s.Producer.ProducerEpoch)
	others := slices.DeleteFunc(slices.Clone(g.all), func(tp logread.TopicPartition) bool {
		_, known := g.producers[tp].ByID[id]
		return !known || tp == s.Partition
	})
	if len(others) == 0 {
		return
	}
	s.note("The producer also wrote to %s. List its batches there with inspect --producer-id %d.", partitionList(others), id)
	if s.Shared || s.Epochs[epoch] == lag.OutcomeCommitted || s.Epochs[epoch] == lag.OutcomeAborted {
		return
	}
	for _, tp := range others[:min(len(others), maxHintSearches)] {
		if m, _ := g.find(ctx, markerQuery{tp, id, epoch, epoch + 1, s.Producer.LastTimestamp}); m != noMarker {
			s.note("Not proof: %s has a %s marker at offset %d for records of epoch %d. It is this transaction's only if the producer used transaction version 2 throughout that epoch.",
				tp, markerType(m.outcome), m.offset, epoch)
			return
		}
	}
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
