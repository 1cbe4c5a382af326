package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/recovery/backup"
	"github.com/lso-exporter/lso-exporter/internal/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/produce"
	"github.com/lso-exporter/lso-exporter/lag"
)

// intent lists the records that a rewrite must deliver.
func (s *saved) intent() ledger.Intent {
	i := ledger.Intent{Partition: s.source, TransactionalID: ledger.DigestOf(s.backup.TransactionalID), ProducerID: s.ProducerID, StartOffset: s.StartOffset}
	adjacent := false // to the last span, among the producer's records
	for _, rec := range s.records {
		switch {
		case rec.outcome != committed || rec.reprocessed():
			adjacent = false
			continue
		case adjacent:
			i.Committed[len(i.Committed)-1].Last = rec.offset
		default:
			i.Committed = append(i.Committed, ledger.Span{First: rec.offset, Last: rec.offset})
		}
		adjacent = true
		i.Count++
	}
	return i
}

// owed reports whether a committed record still lacks its copy.
func (r *run) owed(d *destination, s *saved) bool {
	return slices.ContainsFunc(s.records, func(rec *record) bool {
		settled := rec.delivery != undelivered || s.fate == markedCommit || d.superseded(rec) || d.equal.unverified(rec) || rec.reprocessed()
		return rec.outcome == committed && !settled
	})
}

// announce records the intent of each rewrite that is about to abort undelivered records.
func (r *run) announce(ctx context.Context) error {
	for _, d := range r.destinations {
		for _, s := range d.saved {
			if s.fate != stillOpen || !r.owed(d, s) {
				continue
			}
			if _, err := r.writer.Init(ctx, s.intent().Encode()); err != nil {
				return err
			}
		}
	}
	return nil
}

// finishIntents marks the rewrites as finished whose records are all delivered.
func (r *run) finishIntents(ctx context.Context) error {
	if err := r.ledger.Update(ctx); err != nil {
		return err
	}
	for _, d := range r.destinations {
		for _, s := range d.saved {
			for _, i := range r.ledger.Intents {
				if i.Finished || !s.local || i.Partition != s.source || i.ProducerID != s.ProducerID || i.StartOffset != s.StartOffset || r.owed(d, s) {
					continue
				}
				if err := r.finish(ctx, i, d.TopicPartition); err != nil && !produce.Fenced(err) { // another run finishes it
					return fmt.Errorf("record the end of the rewrite: %w", explain(err))
				}
			}
		}
	}
	return nil
}

func (r *run) finish(ctx context.Context, i ledger.Intent, tp logread.TopicPartition) error {
	t, err := r.writer.Init(ctx, i.ID)
	if err == nil {
		err = t.Begin(ctx, tp)
	}
	if err == nil {
		err = t.Commit(ctx)
	}
	return err
}

// Unfinished is a rewrite that has ended its transaction, but may not have committed all copies.
type Unfinished struct {
	*backup.Transaction
	// Announced reports that a coordinator lists it as unfinished. Otherwise only a backup
	// has it, as before Kafka 3.0 or once its ID has expired.
	Announced bool
}

// ErrOriginalsGone ends the records of an unfinished rewrite that the log no longer has.
var ErrOriginalsGone = errors.New("an interrupted rewrite aborted these records, and some are deleted by now: pass its backup file to repair or restore")

// FindUnfinished returns the unfinished rewrites in some partitions, restricted to some
// transactional IDs unless there are none. It takes their records from an earlier backup
// if that has them, and from the log otherwise.
func FindUnfinished(ctx context.Context, cluster *logread.Cluster, partitions []logread.TopicPartition, ids []string, earlier []*backup.Transaction) ([]Unfinished, error) {
	l, err := ledger.Read(ctx, cluster)
	if err != nil || len(l.Intents)+len(earlier) == 0 {
		return nil, err
	}
	var all []Unfinished
	for _, tp := range partitions {
		for _, u := range unfinishedIn(ctx, cluster, l, tp, ids, earlier) {
			open, err := isOpen(ctx, cluster, tp, u.ProducerID, u.StartOffset)
			if err != nil {
				return all, err
			}
			if !open {
				all = append(all, u)
			}
		}
	}
	return all, nil
}

func unfinishedIn(ctx context.Context, cluster *logread.Cluster, l *ledger.Ledger, tp logread.TopicPartition, ids []string, earlier []*backup.Transaction) []Unfinished {
	type transaction struct{ producer, start int64 }
	var found []Unfinished
	digest := partitionDigest(cluster.ID, cluster.TopicID(tp.Topic), tp)
	intents := slices.DeleteFunc(slices.Clone(l.Intents), func(i ledger.Intent) bool { return i.Partition != digest })
	taken := make(map[transaction]bool)
	for _, t := range earlier {
		rewrite := t.Version > 1 && t.Marker == logread.Abort && t.Outcome != lag.OutcomeAborted
		if !rewrite || t.ClusterID != cluster.ID || t.TopicPartition() != tp || len(ids) > 0 && !slices.Contains(ids, t.TransactionalID) {
			continue
		}
		own := slices.DeleteFunc(slices.Clone(intents), func(i ledger.Intent) bool { return !t.Is(tp, i.ProducerID, i.StartOffset) })
		announced := slices.ContainsFunc(own, func(i ledger.Intent) bool { return !i.Finished })
		if announced || len(own) == 0 && hasCommitted(t) {
			found = append(found, Unfinished{t, announced})
			taken[transaction{t.ProducerID, t.StartOffset}] = true
		}
	}
	for _, i := range intents {
		at := slices.IndexFunc(ids, func(id string) bool { return ledger.DigestOf(id) == i.TransactionalID })
		if i.Finished || taken[transaction{i.ProducerID, i.StartOffset}] || len(ids) > 0 && at < 0 {
			continue
		}
		t := fromLog(ctx, cluster, tp, i)
		if at >= 0 {
			t.TransactionalID = ids[at]
		}
		found = append(found, Unfinished{t, true})
		taken[transaction{i.ProducerID, i.StartOffset}] = true
	}
	return found
}

func hasCommitted(t *backup.Transaction) bool {
	for r, err := range t.Records {
		if err != nil || r.Outcome == lag.OutcomeCommitted {
			return true
		}
	}
	return false
}

// fromLog returns the records that an intent lists. Aborted records stay in the log until
// retention or compaction deletes them.
func fromLog(ctx context.Context, cluster *logread.Cluster, tp logread.TopicPartition, i ledger.Intent) *backup.Transaction {
	partitions, _ := cluster.Partitions(tp.Topic) // it has the intent's partition
	t := &backup.Transaction{Header: backup.Header{
		Version: backup.Version, ClusterID: cluster.ID, Topic: tp.Topic, TopicID: cluster.TopicID(tp.Topic), Partition: tp.Number, PartitionCount: len(partitions),
		ProducerID: i.ProducerID, StartOffset: i.StartOffset, Outcome: lag.OutcomeCommitted, Marker: logread.Abort,
	}}
	t.Records = func(yield func(backup.Record, error) bool) {
		count := int64(0)
		for b, err := range batchesOf(ctx, cluster, tp, i.ProducerID, i.StartOffset) {
			if err == nil && b.Control() {
				break
			}
			var records []logread.Record
			if err == nil {
				records, err = b.Decode()
			}
			if err != nil {
				yield(backup.Record{}, err)
				return
			}
			for _, r := range slices.DeleteFunc(records, func(r logread.Record) bool { return !i.Committed.Contains(r.Offset) }) {
				count++
				if !yield(backup.Record{ProducerEpoch: b.ProducerEpoch, Outcome: lag.OutcomeCommitted, Codec: b.Codec(), Record: r}, nil) {
					return
				}
			}
		}
		if count < i.Count {
			yield(backup.Record{}, ErrOriginalsGone)
		}
	}
	return t
}
