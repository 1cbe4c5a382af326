package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/recovery/backup"
	"github.com/lso-exporter/lso-exporter/internal/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/proof"
	"github.com/lso-exporter/lso-exporter/lag"
)

// An AbortedTransaction can have committed records without a copy. A plan shows whether it does.
type AbortedTransaction struct {
	*backup.Transaction
	// Saved reports that the records come from a backup. Otherwise they come from the log.
	Saved bool
	// Announced is the number of records that an unfinished intent lists, or 0.
	Announced int64
	// Gone reports that the log has none of the committed records.
	Gone bool
}

// Search selects transactions, and has the sources that know their outcomes.
type Search struct {
	Partitions []logread.TopicPartition
	// TransactionalIDs restricts the result, unless it is empty.
	TransactionalIDs []string
	Kept             *proof.Set
	Saved            []*backup.Transaction
}

// FindAborted returns the transactions whose committed records got an ABORT marker, as far as a
// backup, an intent or kept proof knows of them. An error costs only its own transaction.
func FindAborted(ctx context.Context, cluster *logread.Cluster, s Search) ([]AbortedTransaction, error) {
	l, err := ledger.Read(ctx, cluster)
	unsettled := s.Kept.Unsettled()
	if err != nil || len(l.Intents)+len(s.Saved)+len(unsettled) == 0 {
		return nil, err
	}
	var found []AbortedTransaction
	var failures []error
	for _, tp := range s.Partitions {
		digest := partitionDigest(cluster.ID, cluster.TopicID(tp.Topic), tp)
		for _, key := range s.keysIn(tp, digest, l, unsettled) {
			known := intentsOn(l, digest, key.ProducerID, key.StartOffset)
			if known.closed() {
				continue
			}
			a, err := s.examine(ctx, cluster, l, &Claim{Key: key, TopicID: cluster.TopicID(tp.Topic)}, known)
			if err != nil {
				failures = append(failures, fmt.Errorf("%s at offset %d: %w", tp, key.StartOffset, err))
			} else if a != nil && s.selects(a, known) {
				found = append(found, *a)
			}
		}
	}
	return found, errors.Join(failures...)
}

// keysIn returns the transactions of a partition that some source knows, oldest first.
func (s Search) keysIn(tp logread.TopicPartition, digest ledger.Digest, l *ledger.Ledger, unsettled []proof.Key) (keys []proof.Key) {
	add := func(producer, start int64) {
		keys = append(keys, proof.Key{Topic: tp.Topic, Partition: tp.Number, ProducerID: producer, StartOffset: start})
	}
	for _, t := range s.Saved {
		if t.TopicPartition() == tp {
			add(t.ProducerID, t.StartOffset)
		}
	}
	for _, i := range l.Intents {
		if i.Partition == digest {
			add(i.ProducerID, i.StartOffset)
		}
	}
	for _, key := range unsettled {
		if key.Topic == tp.Topic && key.Partition == tp.Number {
			add(key.ProducerID, key.StartOffset)
		}
	}
	slices.SortFunc(keys, func(a, b proof.Key) int {
		return cmp.Or(cmp.Compare(a.StartOffset, b.StartOffset), cmp.Compare(a.ProducerID, b.ProducerID))
	})
	return slices.Compact(keys)
}

// examine returns the transaction of a claim, or nil if nothing of it needs a copy.
func (s Search) examine(ctx context.Context, cluster *logread.Cluster, l *ledger.Ledger, c *Claim, known intents) (*AbortedTransaction, error) {
	log, err := cluster.Partition(ctx, c.partition())
	if err != nil {
		return nil, err
	}
	saved := s.savedAs(cluster, c)
	state, err := c.resolve(ctx, cluster, log, known, s.Kept)
	a := &AbortedTransaction{Announced: c.count}
	switch {
	case errors.Is(err, logread.ErrBudget): // the plan reads the marker, without a limit
		c.marker, state = logread.Abort, marked
	case err != nil || state == unmarked || c.marker == logread.Commit || internal(c.Topic):
		return nil, err
	}
	switch {
	case saved != nil:
		a.Transaction, a.Saved = saved, true
	case state == marked && c.copyable():
		a.Transaction = c.transaction(ctx, cluster)
	case (known.announced() || c.copyable()) && !hasCopies(l, partitionDigest(cluster.ID, c.TopicID, c.partition()), c.committed):
		a.Transaction, a.Gone = c.transaction(ctx, cluster), true
		a.Records = func(func(backup.Record, error) bool) {}
	default:
		return nil, nil
	}
	return a, nil
}

// savedAs returns the backup of a claim's transaction if it has committed records, or nil.
func (s Search) savedAs(cluster *logread.Cluster, c *Claim) *backup.Transaction {
	for _, t := range s.Saved {
		if t.Version == 1 || t.ClusterID != cluster.ID || !t.Is(c.partition(), c.ProducerID, c.StartOffset) || strings.HasPrefix(t.TransactionalID, ledger.Prefix) {
			continue
		}
		for r, err := range t.Records {
			if err != nil || r.Outcome == lag.OutcomeCommitted {
				return t
			}
		}
	}
	return nil
}

// selects applies the transactional IDs. An intent has only a digest of its ID, so a match
// supplies the name.
func (s Search) selects(a *AbortedTransaction, known intents) bool {
	for _, id := range s.TransactionalIDs {
		if id == a.TransactionalID || slices.ContainsFunc(known, func(i ledger.Intent) bool { return i.TransactionalID == ledger.DigestOf(id) }) {
			a.TransactionalID = id
			return true
		}
	}
	return len(s.TransactionalIDs) == 0
}
