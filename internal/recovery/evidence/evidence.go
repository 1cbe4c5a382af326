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
	"context"
	"math"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Gather reads the evidence on the subjects. A failed read makes only the affected
// outcomes unknown.
func Gather(ctx context.Context, cluster *logread.Cluster, subjects []*Subject) {
	shared := &session{cluster: cluster, markers: make(markerCache)}
	searches := make(map[int64]*search)
	var inquiries []*inquiry
	for _, s := range subjects {
		q := &inquiry{Subject: s, session: shared}
		if q.readPartition(ctx) {
			inquiries = append(inquiries, q)
			searches[s.Producer.ProducerID] = q.widen(searches[s.Producer.ProducerID])
		}
	}
	if len(inquiries) > 0 {
		readHistories(ctx, cluster, searches, inquiries[0].Limits)
	}
	for _, q := range inquiries {
		q.conclude(ctx, searches[q.Producer.ProducerID])
	}
}

// Recall decides from kept proof alone, on a subject's records up to an offset. Their
// transaction may have ended since, after which the logs no longer show it as open. The
// partition must still have the records, because the proof is checked against them.
func Recall(ctx context.Context, cluster *logread.Cluster, s *Subject, lastOffset int64) {
	q := &inquiry{Subject: s, session: &session{cluster: cluster}}
	open := openRecords{producer: s.Producer}
	open.producer.ProducerEpoch = math.MaxInt32 // no batch is the producer's last
	log, err := cluster.Partition(ctx, s.Partition)
	if err == nil {
		log.HighWatermark = min(log.HighWatermark, lastOffset+1)
		_, err = open.read(ctx, log, s.Limits.budget(), func(*logread.Batch) bool { return false })
	}
	switch {
	case err != nil:
		s.fail(err)
	case len(open.epochs) == 0:
		s.leaveUnknown(lag.OutcomeDeleted)
		s.note("Kept proof: it cannot be checked, because the partition no longer has the records.")
	default:
		q.recall(open.epochs)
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
