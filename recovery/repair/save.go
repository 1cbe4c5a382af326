package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"reflect"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// save writes the records of the pending items. An item whose records cannot all be read
// gets an error. The backup of an interrupted run is reused if it has them all. save returns
// the backup as it has read it back, or nil if no item was saved. release is valid after an error too.
func (r *Repairer) save(ctx context.Context, cluster *logread.Cluster, plan *Plan) (saved *backup.File, release func(), err error) {
	items := plan.pending()
	earlier, release, _ := plan.request.openBackup() // any other existing file makes backup.Create fail
	if earlier != nil && !slices.ContainsFunc(items, func(i *Item) bool { return !i.savedIn(ctx, cluster, earlier.Transactions) }) {
		r.logf("The records are already saved in %s.", plan.Backup)
		return earlier, release, nil
	}
	if plan.request.Supplied != nil {
		return nil, release, mismatch(items, earlier)
	}
	file, err := backup.Create(plan.Backup)
	if err == nil {
		err = r.write(ctx, cluster, items, file, plan.Backup)
	}
	if err != nil {
		return nil, release, fmt.Errorf("save the backup: %w", err)
	}
	if len(plan.pending()) == 0 {
		return nil, release, nil
	}
	return plan.request.openBackup()
}

// mismatch returns why a supplied backup does not serve some items.
func mismatch(items []*Item, supplied *backup.File) error {
	for _, i := range items {
		t := i.in(supplied.Transactions)
		if t == nil {
			continue
		}
		for _, err := range t.Records {
			if err != nil {
				return err
			}
		}
	}
	return errors.New("the supplied backup does not match the plan: keep it, and start again with the dry run")
}

// Export writes the backup that a plan needs to a stream, and changes nothing in Kafka. The error
// concerns the whole backup. [Plan.Conclude] reports a transaction that could not be saved.
func (r *Repairer) Export(ctx context.Context, plan *Plan, stream io.Writer) error {
	items := plan.feasible()
	plan.duty = result.Exporting // the next step applies what the backup has, and fails for the rest
	if len(items) == 0 {
		plan.duty = result.SettlingSelection
		return cmp.Or(plan.Conclude().Err, errors.New("the plan has no records to save"))
	}
	cluster, err := r.Source.Connect(ctx)
	if err != nil {
		return err
	}
	if err := r.write(ctx, cluster, items, backup.Send(stream), "standard output"); err != nil {
		return err
	}
	if plan.request.Save { // an abort can follow, so a partition that was not examined is a failure
		plan.finishSaves()
		plan.duty = result.SettlingSelection
	}
	return nil
}

// finishSaves completes the items of a plan that only saves.
func (p *Plan) finishSaves() {
	for _, i := range p.pending() {
		i.Done = true
	}
}

// backupWriter is a new backup in a file or on a stream. It must never be readable before Commit.
type backupWriter interface {
	Add(backup.Header, iter.Seq2[backup.Record, error]) (records int, err error)
	Discard() error
	Commit() error
}

// write adds the records of some items to a backup, and completes it.
func (r *Repairer) write(ctx context.Context, cluster *logread.Cluster, items []*Item, file backupWriter, name string) error {
	total := 0
	for _, i := range items {
		n := 0
		t, err := i.transaction(ctx, cluster)
		if err == nil {
			n, err = file.Add(t.Header, t.Records)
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
	if err := file.Commit(); err != nil || !slices.ContainsFunc(items, func(i *Item) bool { return i.Error == "" }) {
		return err
	}
	r.logf("Records saved to %s: %d", name, total)
	return nil
}

// openBackup returns the request's backup if it exists. release is valid after an error too.
func (req Request) openBackup() (file *backup.File, release func(), err error) {
	release = func() {}
	if req.Supplied != nil {
		return req.Supplied, release, nil
	}
	if info, err := os.Stat(req.Backup); err != nil || !info.Mode().IsRegular() {
		return nil, release, cmp.Or(err, fmt.Errorf("%s is no regular file", req.Backup))
	}
	if file, err = backup.Open(req.Backup); err != nil {
		return nil, release, err
	}
	return file, func() { file.Close() }, nil
}

// transaction returns the item's header with a way to read its records.
func (i *Item) transaction(ctx context.Context, cluster *logread.Cluster) (*backup.Transaction, error) {
	if i.aborted != nil {
		return i.aborted.Transaction, nil
	}
	p, err := cluster.Partition(ctx, i.open.Partition)
	if err != nil {
		return nil, err
	}
	partitions, err := cluster.Partitions(i.Topic)
	t := &backup.Transaction{Records: i.records(ctx, p), Header: backup.Header{
		Version: backup.Version, ClusterID: cluster.ID, Topic: i.Topic, TopicID: cluster.TopicID(i.Topic), Partition: i.Partition, PartitionCount: len(partitions),
		TransactionalID: i.TransactionalID, ProducerID: i.ProducerID, StartOffset: i.StartOffset, LogStartOffset: p.LogStart,
		Outcome: i.Outcome, Marker: i.Action.marker(), SavedMs: time.Now().UnixMilli(), Offsets: i.open.Offsets,
	}}
	if offset, known := i.open.Boundary.Get(); known {
		t.Boundary = new(int64(offset))
	}
	if i.open.Proof != nil {
		t.Proof, _ = i.open.Proof.Encode() // the records keep their outcomes without one that is too large
	}
	return t, err
}

// in returns the item's transaction in a backup, or nil.
func (i *Item) in(saved []*backup.Transaction) *backup.Transaction {
	return slicesx.Find(saved, func(t *backup.Transaction) bool { return t.Is(i.open.Partition, i.ProducerID, i.StartOffset) })
}

// savedIn reports whether a backup has exact copies of all the item's records, and no other plan.
func (i *Item) savedIn(ctx context.Context, cluster *logread.Cluster, saved []*backup.Transaction) bool {
	if i.aborted != nil && i.aborted.Saved {
		return true // its records were taken from this file
	}
	t := i.in(saved)
	if t == nil || !i.fitsHeader(t.Header, cluster.ID) {
		return false
	}
	current, err := i.transaction(ctx, cluster)
	if err != nil {
		return false
	}
	if recreated := t.TopicID != "" && t.TopicID != current.TopicID; recreated {
		return false
	}
	next, stop := iter.Pull2(t.Records)
	defer stop()
	count := 0
	for want, err := range current.Records {
		var got backup.Record
		for more := true; err == nil && more; more = more && got.Offset < want.Offset { // retention may have deleted some since
			got, err, more = next()
			count++
		}
		if err != nil || got.Outcome != want.Outcome || !reflect.DeepEqual(got.Record, want.Record) {
			return false
		}
	}
	i.Saved = &count
	return true
}

// fitsHeader reports whether a backup was saved in a cluster for the item's marker, or for none.
func (i *Item) fitsHeader(h backup.Header, clusterID string) bool {
	hasRecordOutcomes := h.Version != 1
	otherPlan := h.Marker != "" && h.Marker != i.Action.marker()
	return hasRecordOutcomes && h.ClusterID == clusterID && !otherPlan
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
			if err == nil && (b.Control() || i.open.Deleted) {
				err = errChanged
			}
			if err != nil {
				yield(backup.Record{}, err)
				return
			}
			for r, err := range b.All() {
				if !yield(backup.Record{ProducerEpoch: b.ProducerEpoch, Outcome: i.open.OutcomeAt(b.ProducerEpoch, r.Offset), Codec: b.Codec(), Record: r}, err) || err != nil {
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
