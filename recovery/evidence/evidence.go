// Package evidence finds the transactions that hang in partitions, and determines
// whether their records were committed or aborted.
//
// The coordinator's current state does not answer that: it describes the
// transactional ID's latest transaction. This package matches the epochs of the
// open records with the ID's history in __transaction_state, and compares the result
// with the transaction's markers in other partitions. Whatever it cannot prove is
// unknown. recovery/README.md has the assumptions.
package evidence

import (
	"context"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// Gather reads the evidence on the subjects. A failed read makes only the affected
// outcomes unknown.
func Gather(ctx context.Context, cluster *logread.Cluster, subjects []*Subject) {
	shared := &session{cluster: cluster, markers: make(markerCache)}
	var inquiries []*inquiry
	for _, s := range subjects {
		if q := (&inquiry{Subject: s, session: shared}); q.readPartition(ctx) {
			inquiries = append(inquiries, q)
		}
	}
	concludeAll(ctx, cluster, inquiries)
}

// concludeAll reads the coordinators' log once for all inquiries, and decides on each.
func concludeAll(ctx context.Context, cluster *logread.Cluster, inquiries []*inquiry) {
	searches := make(map[int64]*search)
	for _, q := range inquiries {
		searches[q.Producer.ProducerID] = q.widen(searches[q.Producer.ProducerID])
	}
	if len(inquiries) > 0 {
		readHistories(ctx, cluster, searches, inquiries[0].Limits)
	}
	for _, q := range inquiries {
		q.conclude(ctx, searches[q.Producer.ProducerID])
	}
}

// AllPartitions returns every visible partition that transactions can write to.
func AllPartitions(cluster *logread.Cluster) []logread.TopicPartition {
	var all []logread.TopicPartition
	for _, topic := range cluster.Topics() {
		if topic != StateTopic {
			partitions, _ := cluster.Partitions(topic) // it is listed
			all = append(all, partitions...)
		}
	}
	return all
}
