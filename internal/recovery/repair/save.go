package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/recovery/backup"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// save writes the records of the pending items. An item whose records cannot all be read
// gets an error. The backup of an interrupted run is reused if it has them all.
func (r *Repairer) save(ctx context.Context, cluster *logread.Cluster, plan *Plan) error {
	items := plan.pending()
	earlier, _ := backup.Load(plan.Backup) // any other existing file makes Create fail
	if !slices.ContainsFunc(items, func(i *Item) bool { return !i.savedIn(ctx, cluster, earlier) }) {
		r.logf("The records are already saved in %s.", plan.Backup)
		return nil
	}
	file, err := backup.Create(plan.Backup)
	if err != nil {
		return err
	}
	total := 0
	for _, i := range items {
		n := 0
		p, err := cluster.Partition(ctx, i.open.Partition)
		if err == nil {
			n, err = file.Add(i.header(plan.clusterID, p), i.records(ctx, p))
		}
		if err != nil {
			r.fail(i, fmt.Errorf("no marker was written: save the records: %w", err))
			continue
		}
		i.Saved, total = &n, total+n
	}
	if ctx.Err() != nil {
		return errors.Join(ctx.Err(), file.Discard())
	}
	if err := file.Commit(); err != nil || len(plan.pending()) == 0 {
		return err
	}
	r.logf("Records saved to %s: %d", plan.Backup, total)
	return nil
}

func (i *Item) header(clusterID string, p *logread.Partition) backup.Header {
	return backup.Header{
		Version: backup.Version, ClusterID: clusterID, Topic: i.Topic, Partition: i.Partition, TransactionalID: i.TransactionalID, ProducerID: i.ProducerID,
		StartOffset: i.StartOffset, LogStartOffset: p.LogStart, Outcome: i.Outcome, Marker: i.Action.marker(),
	}
}

// in returns the item's transaction in a backup, or nil.
func (i *Item) in(saved []*backup.Transaction) *backup.Transaction {
	for _, t := range saved {
		if t.TopicPartition() == i.open.Partition && t.ProducerID == i.ProducerID && t.StartOffset == i.StartOffset {
			return t
		}
	}
	return nil
}

// savedIn reports whether a backup has the item's plan and all its records.
func (i *Item) savedIn(ctx context.Context, cluster *logread.Cluster, saved []*backup.Transaction) bool {
	t := i.in(saved)
	if t == nil || t.Version != backup.Version || t.ClusterID != cluster.ID || t.Marker != i.Action.marker() {
		return false
	}
	p, err := cluster.Partition(ctx, i.open.Partition)
	if err != nil {
		return false
	}
	for record, err := range i.records(ctx, p) {
		at, found := slices.BinarySearchFunc(t.Records, record.Offset, func(r backup.Record, offset int64) int { return cmp.Compare(r.Offset, offset) })
		if err != nil || !found || t.Records[at].Outcome != record.Outcome {
			return false
		}
	}
	i.Saved = new(len(t.Records))
	return true
}

// records yields every retained open record, or ends in an error. The scan stops at the
// producer's last sequence number; offset commits have none that counts up.
func (i *Item) records(ctx context.Context, p *logread.Partition) iter.Seq2[backup.Record, error] {
	return func(yield func(backup.Record, error) bool) {
		complete, from := i.open.Deleted, max(i.StartOffset, p.LogStart)
		for b, err := range p.Batches(ctx, from, p.HighWatermark, logread.Unlimited()) {
			if err == nil && b.ProducerID != i.ProducerID {
				continue
			}
			var records []logread.Record
			switch {
			case err != nil:
			case b.Control() || i.open.Deleted:
				err = errChanged
			default:
				records, err = b.Decode()
			}
			if err != nil {
				yield(backup.Record{}, err)
				return
			}
			for _, r := range records {
				if !yield(backup.Record{ProducerEpoch: b.ProducerEpoch, Outcome: cmp.Or(i.open.Epochs[b.ProducerEpoch], lag.OutcomeUnknown), Record: r}, nil) {
					return
				}
			}
			complete = int32(b.ProducerEpoch) == i.ProducerEpoch && b.LastSequence() == i.open.Producer.LastSequence
			if complete && i.Topic != offsetsTopic {
				break
			}
		}
		switch {
		case p.LogStart > from:
			yield(backup.Record{}, errors.New("retention deleted records during the read: run repair again"))
		case !complete:
			yield(backup.Record{}, errors.New("the last records are not replicated yet: check the in-sync replicas, then run repair again"))
		}
	}
}
