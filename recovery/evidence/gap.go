package evidence

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// This file determines what the records that Kafka has deleted can have hidden.

// noteGap records any offsets that are missing between a scan's position and its next batch.
func (s *Scan) noteGap(w Window, next int64, leaderEpoch int32) {
	first := max(w.From, w.gapsFrom)
	if first >= min(next, w.Until) {
		return
	}
	if !s.Gap {
		s.Gap = true
		s.firstGaps = make(map[int32]int64)
	}
	if _, known := s.firstGaps[leaderEpoch]; !known {
		s.firstGaps[leaderEpoch] = first
	}
}

// ElectedInGap reports whether the leader can have changed between a deleted record and the next
// retained batch. That is where a lost marker would be missing.
func (s *Scan) ElectedInGap(ctx context.Context, log *logread.Partition) (bool, error) {
	for epoch, firstDeleted := range s.firstGaps {
		if start, err := log.EpochStart(ctx, epoch); err != nil || start < 0 || start > firstDeleted {
			return true, err
		}
	}
	return false, nil
}

// RecoverStarts gives each aborted suspect whose first records retention has deleted its original start
// offset, by which alerts, proofs and intents know it. It reports whether there is such a suspect.
func (s *Scan) RecoverStarts(ctx context.Context, log *logread.Partition) (recovered bool, err error) {
	for _, x := range s.Suspects {
		if x.Marker.Type != logread.Abort || log.LogStart == 0 {
			continue
		}
		starts, err := log.AbortedStarts(ctx, x.Key().StartOffset)
		if err != nil {
			return recovered, err
		}
		if start, listed := starts[x.Producer.ProducerID]; listed && start < log.LogStart {
			x.Producer.CurrentTxnStartOffset = start
			x.doubtful = cloneRecords(x.doubtful)
			x.doubtful[0].First = nil
			recovered = true
		}
	}
	return recovered, nil
}

// StartRetained reports evidence that Kafka has deleted none of a suspect's first records. A failed read
// gives false.
func (s *Stretch) StartRetained(ctx context.Context) bool {
	producer, start := s.Producer.ProducerID, s.Key().StartOffset
	first, err := s.log.FirstRetained(ctx, producer, start, start)
	if err != nil || first == nil || start < s.log.LogStart {
		return false
	}
	if first.FirstSequence == 0 {
		return true
	}
	starts, _ := s.log.AbortedStarts(ctx, start) // Kafka has no such index of committed transactions
	indexed, listed := starts[producer]
	return listed && indexed == start
}

// IsRepartitionTopic goes by the names that Kafka Streams gives the topics which it purges. Those of a
// foreign-key join have other suffixes than -repartition.
func IsRepartitionTopic(name string) bool {
	return slices.Contains(strings.Split(name, "-"), "repartition") || foreignKeyTopic.MatchString(name)
}

var foreignKeyTopic = regexp.MustCompile(`(?i)-subscription-(registration|response)-(\d+-)?topic$`)

// PartitionsInTransactions returns the partitions that the coordinators' log has named since a time.
// Compaction can have removed some.
func PartitionsInTransactions(ctx context.Context, cluster *logread.Cluster, since time.Time) (map[logread.TopicPartition]bool, error) {
	partitions, err := cluster.Partitions(StateTopic)
	if err != nil && !cluster.Absent(ctx, StateTopic) {
		return nil, err
	}
	named := make(map[logread.TopicPartition]bool)
	for _, tp := range partitions {
		log, err := cluster.Partition(ctx, tp)
		if err == nil {
			err = addNamedPartitions(ctx, log, since, named)
		}
		if err != nil {
			return nil, err
		}
	}
	return named, nil
}

func addNamedPartitions(ctx context.Context, log *logread.Partition, since time.Time, named map[logread.TopicPartition]bool) error {
	from, err := log.OffsetAt(ctx, since.UnixMilli()-maxSkewMs)
	if err != nil {
		return err
	}
	for b, err := range log.Batches(ctx, from, log.HighWatermark, logread.Unlimited()) {
		if err != nil {
			return err
		}
		for t, err := range transitionsOf(b, slices.All) {
			if err != nil {
				return err
			}
			for _, tp := range t.Partitions() {
				named[tp] = true
			}
		}
	}
	return nil
}
