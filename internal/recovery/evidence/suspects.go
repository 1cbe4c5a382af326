package evidence

import (
	"context"
	"errors"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/proof"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Decide determines the outcome of each suspect's doubtful records, as Gather would have while they
// were open.
func Decide(ctx context.Context, cluster *logread.Cluster, suspects []*Stretch) {
	if len(suspects) == 0 {
		return
	}
	var producers []int64
	for _, s := range suspects {
		producers = append(producers, s.Producer.ProducerID)
	}
	owners, _ := findOwners(ctx, cluster, producers) // without an owner, the log is searched by producer ID
	shared := &session{cluster: cluster, markers: make(markerCache)}
	var inquiries []*inquiry
	for _, s := range suspects {
		if owner := owners[s.Producer.ProducerID]; owner != nil {
			s.TransactionalID = owner.ID
		}
		q := &inquiry{Subject: &s.Subject, session: shared, log: s.log, records: s.doubtful, ending: s.Marker}
		q.boundHistory(ctx)
		inquiries = append(inquiries, q)
	}
	concludeAll(ctx, cluster, inquiries)
	for _, s := range suspects {
		if s.Marker.Type == logread.Abort && (s.Committed || s.Incomplete) && s.Partition.Topic != offsetsTopic {
			s.Offsets = s.unmarkedOffsets(ctx, cluster)
		}
		if s.Proof != nil {
			s.Proof.Offsets = s.Offsets
		}
	}
}

// unmarkedOffsets finds the offset commits that lost their marker together with a suspect's committed
// records. If they were aborted too, the application produces the records again by itself.
func (s *Stretch) unmarkedOffsets(ctx context.Context, cluster *logread.Cluster) (found proof.Offsets) {
	partitions, err := cluster.Partitions(offsetsTopic)
	found.OffsetsUnknown = err != nil && !cluster.Absent(ctx, offsetsTopic)
	described := cluster.Producers(ctx, partitions...)
	for _, tp := range partitions {
		err := described[tp].Err
		if _, wrote := described[tp].ByID[s.Producer.ProducerID]; wrote {
			var commits []proof.OpenOffsets
			commits, err = s.unmarkedOffsetsIn(ctx, cluster, tp)
			found.OpenOffsets = append(found.OpenOffsets, commits...)
		}
		found.OffsetsUnknown = found.OffsetsUnknown || err != nil
	}
	return found
}

func (s *Stretch) unmarkedOffsetsIn(ctx context.Context, cluster *logread.Cluster, tp logread.TopicPartition) (found []proof.OpenOffsets, err error) {
	log, err := cluster.Partition(ctx, tp)
	if err != nil {
		return nil, err
	}
	from, err := log.OffsetAt(ctx, s.Trace().beganMs-maxSkewMs)
	if err != nil {
		return nil, err
	}
	scan, err := Window{From: from, Until: log.HighWatermark, UntilMs: s.Marker.WrittenMs + maxSkewMs, Limits: s.Limits}.Scan(ctx, log)
	for _, c := range slices.Concat(scan.Suspects, scan.Open) {
		epoch := c.batches.epochs[0].ProducerEpoch
		decided, doubtful := s.claims[epoch]
		if c.Producer.ProducerID == s.Producer.ProducerID && doubtful && decided.outcome != lag.OutcomeAborted {
			found = append(found, proof.OpenOffsets{Partition: tp.Number, StartOffset: c.Key().StartOffset, ProducerEpoch: epoch})
		}
	}
	if err == nil && scan.Gap && len(found) == 0 {
		err = errors.New("compaction may have removed the offset commits")
	}
	return found, err
}
