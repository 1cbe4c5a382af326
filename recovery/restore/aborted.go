package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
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
	// Inferred is the marker of the producer's next transaction, if Kafka has deleted the actual one or may have.
	Inferred logread.Marker
	// StartDeleted reports that the log lacks the first record.
	StartDeleted bool
	// Unjudged reports that a saved transaction has deleted records which may be committed, and which
	// a plan for its backup leaves out. Unreadable is set if that is because the backup needs a file.
	Unjudged   bool
	Unreadable error
	// Lost has the committed records that Kafka has deleted, and that have no copy.
	Lost ledger.Spans
	// Closed reports that no record is known to need a copy, and Accepted that the operator has given
	// up all records.
	Closed, Accepted bool
	// Revoked reports that the statement of this search asks for records that were given up earlier.
	Revoked bool
	// Doubtful has the records of unknown outcome, and Reason says why it is unknown.
	Doubtful ledger.Spans
	Reason   lag.OutcomeReason
	// Unbroken means that a scan finds the transaction only by its start offset.
	Unbroken bool
	// Stated has the records that were doubtful until the statement of this search.
	Stated ledger.Spans
	// OffsetsInDoubt means that the doubtful records have offset commits that are not proven committed.
	OffsetsInDoubt bool
	// Parts are those of the scan, if there was one.
	Parts []evidence.Part
}

// Key identifies the transaction.
func (a *AbortedTransaction) Key() proof.Key {
	return proof.Key{Topic: a.Topic, Partition: a.Partition, ProducerID: a.ProducerID, StartOffset: a.StartOffset}
}

// Forgotten returns a transaction of unknown outcome whose records and marker Kafka has deleted.
func Forgotten(ctx context.Context, cluster *logread.Cluster, key proof.Key, transactionalID string) AbortedTransaction {
	c := &Claim{Key: key, TopicID: cluster.TopicID(key.Topic), transactionalID: transactionalID}
	a := AbortedTransaction{Transaction: c.transaction(ctx, cluster), Gone: true, StartDeleted: true, Reason: lag.OutcomeDeleted}
	a.Records = func(func(backup.Record, error) bool) {}
	return a
}

// A Statement is the operator's word on the outcome of some records that nothing proves.
type Statement struct {
	Outcome lag.Outcome
	Records map[proof.Key]ledger.Spans
}

// Search selects transactions, and has the sources that know their outcomes.
type Search struct {
	Partitions []logread.TopicPartition
	// TransactionalIDs restricts the result, unless it is empty.
	TransactionalIDs []string
	Kept             *proof.Set
	Saved            []*backup.Transaction
	Judged           map[proof.Key]*evidence.Judgement
	Statement        Statement
	// Reopened has the records that are doubtful again, although the operator has answered on them.
	Reopened map[proof.Key]ledger.Spans
}

// An UnexaminedError names a transaction that FindAborted knows of, but could not examine.
type UnexaminedError struct {
	Key proof.Key
	Err error
}

// Error implements error.
func (e UnexaminedError) Error() string {
	return fmt.Sprintf("%s at offset %d: %v", e.Key.TopicPartition(), e.Key.StartOffset, e.Err)
}

// Unwrap returns the cause.
func (e UnexaminedError) Unwrap() error { return e.Err }

// FindAborted returns the transactions whose committed or doubtful records got an ABORT marker, as far
// as a scan, a backup, an intent or kept proof knows of them. An error costs only its own transaction.
func FindAborted(ctx context.Context, cluster *logread.Cluster, l *ledger.Ledger, s Search) ([]AbortedTransaction, error) {
	unsettled := s.Kept.Unsettled()
	if len(l.Intents)+len(s.Saved)+len(unsettled)+len(s.Judged) == 0 {
		return nil, nil
	}
	var found []AbortedTransaction
	var failures []error
	for _, tp := range s.Partitions {
		digest := partitionDigest(cluster.ID, cluster.TopicID(tp.Topic), tp)
		// Once retention has deleted a transaction's start, a scan finds the rest under another key.
		claimed := make(map[int64]ledger.Spans) // by producer ID
		for _, key := range s.keysIn(tp, digest, l, unsettled) {
			c := &Claim{Key: key, TopicID: cluster.TopicID(tp.Topic), Judged: s.Judged[key]}
			from := c.sources(cluster, l, s.Kept, evidence.Limits{})
			from.reopened = s.Reopened[key]
			a, err := s.examine(ctx, c, from)
			switch {
			case err != nil:
				failures = append(failures, UnexaminedError{key, err})
			case a == nil, !s.selects(a, from.known) && s.Judged[key] == nil:
			case !claimed[key.ProducerID].Overlaps(c.committed):
				claimed[key.ProducerID] = claimed[key.ProducerID].Union(c.committed)
				found = append(found, *a)
			}
		}
	}
	return found, errors.Join(failures...)
}

// keysIn returns the transactions of a partition that some source knows, oldest first.
func (s Search) keysIn(tp logread.TopicPartition, digest ledger.Digest, l *ledger.Ledger, unsettled []proof.Key) (keys []proof.Key) {
	add := func(producer, start int64) {
		keys = append(keys, proof.KeyIn(tp, producer, start))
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
	for _, key := range slices.AppendSeq(slices.Clip(unsettled), maps.Keys(s.Judged)) {
		if key.TopicPartition() == tp {
			add(key.ProducerID, key.StartOffset)
		}
	}
	slices.SortFunc(keys, func(a, b proof.Key) int {
		return cmp.Or(cmp.Compare(a.StartOffset, b.StartOffset), cmp.Compare(a.ProducerID, b.ProducerID))
	})
	return slices.Compact(keys)
}

// examine returns the transaction of a claim, or nil if no copy can concern it.
func (s Search) examine(ctx context.Context, c *Claim, from sources) (*AbortedTransaction, error) {
	cluster, known := from.cluster, from.known
	saved := s.savedAs(cluster, c)
	givenUp := known.accepted() && s.Statement.Records[c.Key] == nil
	onlyIntents := saved == nil && c.Judged == nil && len(s.Kept.Of(c.Key)) == 0
	if !known.announced() && (givenUp || onlyIntents) {
		return &AbortedTransaction{Transaction: c.transaction(ctx, cluster), Closed: true, Accepted: givenUp}, nil
	}
	log, err := cluster.Partition(ctx, c.TopicPartition())
	if err != nil {
		return nil, err
	}
	state, err := c.resolve(ctx, log, from)
	if err != nil || state == unmarked || internal(c.Topic) {
		return nil, err
	}
	first, err := log.FirstRetained(ctx, c.ProducerID, c.StartOffset, c.StartOffset)
	startDeleted := first == nil
	if err != nil || c.needsNoPlan(from, saved, startDeleted) {
		return nil, err
	}
	a := &AbortedTransaction{Reason: c.reason(), StartDeleted: startDeleted}
	if c.marker != logread.Commit {
		a.Stated = c.apply(s.Statement)
	}
	if c.markerInferred {
		a.Inferred = c.marker
	}
	if c.Judged != nil {
		a.Unbroken, a.Parts = c.Judged.Unbroken, c.Judged.Parts
	}
	if known.announced() {
		a.Announced = c.count
	}
	if saved != nil {
		if err := a.applyBackup(c, saved, from); err != nil {
			return nil, err
		}
	}
	a.Transaction, a.Doubtful = c.transaction(ctx, cluster), c.doubtful
	if len(c.doubtful) > 0 {
		if a.OffsetsInDoubt, err = offsetsInDoubt(ctx, cluster, a.Transaction); err != nil {
			return nil, err
		}
	}
	a.Revoked = known.accepted() && !givenUp && s.Statement.Outcome == lag.OutcomeCommitted
	a.Closed = len(c.committed) == 0 || (known.closes(c.committed) && !a.Revoked)
	switch {
	case a.Saved:
		saved.Offsets = saved.With(c.offsets.OpenOffsets) // the log can show more than it did at the time of the backup
		a.Transaction = saved
	case state == marked && c.allowsCopies():
		if !from.copied.Overlaps(c.lost) {
			a.Lost = c.lost
		}
	case (known.announced() || c.copyable()) && !encloses(from.copied, c.committed):
		a.Gone = true
		a.Records = func(func(backup.Record, error) bool) {}
	default:
		a.Closed = true
	}
	return a, nil
}

// needsNoPlan reports whether a resolved claim is known to have no record that a copy could deliver.
// Once its start is deleted, a COMMIT marker alone does not show that for the records of a backup.
func (c *Claim) needsNoPlan(from sources, saved *backup.Transaction, startDeleted bool) bool {
	if !startDeleted {
		return c.marker == logread.Commit
	}
	receipt, recorded := from.receipts.At(c.StartOffset)
	if _, settled := from.kept.SettledAt(c.TopicID, c.Partition, c.StartOffset); settled && !recorded {
		return !from.known.announced()
	}
	wholeReceipt := recorded && receipt.Records.First == c.StartOffset
	return c.marker == logread.Commit && (saved == nil || wholeReceipt)
}

// applyBackup lets a backup replace the log, and notes the deleted records that this leaves out.
func (a *AbortedTransaction) applyBackup(c *Claim, saved *backup.Transaction, from sources) error {
	c.transactionalID = cmp.Or(c.transactionalID, saved.TransactionalID)
	labelled, last, err := outcomesIn(saved)
	if a.StartDeleted && errors.Is(err, backup.ErrNeedsFile) {
		a.Unjudged, a.Unreadable = saved.Outcome != lag.OutcomeAborted, err
		if c.startRetained && c.marker == logread.Commit { // compaction deletes no record while it hangs
			a.Inferred = c.marker
		}
		return nil
	}
	if err != nil {
		return err
	}
	_, stated := from.known.listed()
	unjudged := labelled[lag.OutcomeUnknown].Without(c.aborted).Without(stated).Without(from.receipts.With(c.marker))
	if a.Saved = c.adopt(labelled, last); !a.Saved {
		unjudged = unjudged.Union(labelled[lag.OutcomeCommitted])
	} else if c.Judged == nil && !a.StartDeleted { // only the backup still shows what is in doubt
		c.doubtful = c.doubtful.Union(unjudged).Without(from.copied)
	}
	savedTooLate := saved.Outcome != lag.OutcomeAborted && !slices.ContainsFunc(outcomes[:], func(o lag.Outcome) bool { return labelled[o].Contains(c.StartOffset) })
	a.Unjudged = a.StartDeleted && (savedTooLate || !encloses(from.copied, unjudged))
	return nil
}

// apply gives the stated records their outcome, unless they have one. It returns those that were doubtful.
func (c *Claim) apply(s Statement) (stated ledger.Spans) {
	records := s.Records[c.Key].Without(c.committed).Without(c.aborted)
	if s.Outcome == lag.OutcomeCommitted {
		c.committed = c.committed.Union(records)
	} else {
		c.aborted = c.aborted.Union(records)
	}
	stated = c.doubtful.Within(records)
	c.doubtful = c.doubtful.Without(records)
	return stated
}

// savedAs returns the backup of a claim's transaction, or nil.
func (s Search) savedAs(cluster *logread.Cluster, c *Claim) *backup.Transaction {
	return slicesx.Find(s.Saved, func(t *backup.Transaction) bool {
		sameTransaction := t.ClusterID == cluster.ID && t.Is(c.TopicPartition(), c.ProducerID, c.StartOffset)
		hasRecordOutcomes := t.Version > 1
		isRestore := strings.HasPrefix(t.TransactionalID, ledger.Prefix)
		return sameTransaction && hasRecordOutcomes && !isRestore
	})
}

// outcomesIn returns the records of a backup by their outcome, and the last offset.
func outcomesIn(t *backup.Transaction) (labelled map[lag.Outcome]ledger.Spans, last int64, err error) {
	labelled, last = make(map[lag.Outcome]ledger.Spans), -1
	var previous lag.Outcome
	for r, err := range t.Records {
		if err != nil {
			return nil, 0, err
		}
		if spans := labelled[r.Outcome]; len(spans) > 0 && r.Outcome == previous {
			spans[len(spans)-1].Last = r.Offset
		} else {
			labelled[r.Outcome] = append(spans, ledger.Span{First: r.Offset, Last: r.Offset})
		}
		previous, last = r.Outcome, r.Offset
	}
	return labelled, last, nil
}

// adopt applies the outcomes in a backup, and reports whether the backup can replace the log. It
// cannot if records have turned out to be committed since it was written.
func (c *Claim) adopt(labelled map[lag.Outcome]ledger.Spans, last int64) (complete bool) {
	others := labelled[lag.OutcomeUnknown].Union(labelled[lag.OutcomeAborted])
	if len(labelled[lag.OutcomeCommitted]) == 0 || c.committed.Overlaps(others) || len(c.committed.After(last)) > 0 {
		return false
	}
	c.committed = c.committed.Union(labelled[lag.OutcomeCommitted])
	c.doubtful = c.doubtful.Without(c.committed).Without(labelled[lag.OutcomeAborted])
	return true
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
