package restore

import (
	"context"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// A Claim follows the records of a hanging transaction past its marker. Kept proof or an intent
// says which of them are committed. Aborted records stay in the log until retention or compaction
// deletes them, so a claim needs no backup.
type Claim struct {
	proof.Key
	// TopicID is in Kafka's notation. It is empty if the brokers report none.
	TopicID string
	// OpenLogStart is the highest log start offset that was seen while the transaction was open. No
	// read_committed consumer has received the records below it.
	OpenLogStart int64
	// Judged is what a scan of the partition has found, or nil.
	Judged *evidence.Judgement

	transactionalID    string
	committed, aborted ledger.Spans
	offsets            proof.Offsets
	// lost has the committed records that Kafka deleted before they were delivered.
	lost ledger.Spans
	// doubtful has the records with an ABORT marker whose outcome neither proof nor the operator has
	// settled. partlyProven means that the proof shows other records of the transaction as committed.
	doubtful     ledger.Spans
	partlyProven bool
	// partlyRead means that the read limit hides whether further records are doubtful.
	partlyRead bool
	// entries is the number of intents and committed restores that the claim was resolved with.
	entries int
	// unproven encloses the records if their outcome or their marker is unknown.
	unproven ledger.Spans
	// count is the number of records in committed, or 0 if it is unknown.
	count int64
	// whole is what the first audit found. Later audits narrow committed and count to the records that
	// are still undelivered, but the final result is about all.
	whole struct {
		records ledger.Spans
		count   int64
		copied  bool // at least one record has a copy
	}
	// standing and marker are set when the claim is resolved. A deleted marker stays empty.
	standing standing
	marker   logread.Marker
	// markerInferred means that the marker is that of the producer's next transaction in the
	// coordinator's log. Another marker can have come first.
	markerInferred bool
	// startRetained means that the log reached back to the start offset when the claim was resolved.
	startRetained bool
	// resume is the offset before which the log has no copy of the records in committed.
	resume int64
}

// intents are the intents on one transaction.
type intents []ledger.Intent

func intentsOn(l *ledger.Ledger, partition ledger.Digest, producer, start int64) intents {
	return slices.DeleteFunc(slices.Clone(l.Intents), func(i ledger.Intent) bool {
		sameTransaction := i.Partition == partition && i.ProducerID == producer && i.StartOffset == start
		interruptedAnswer := !i.Finished && i.Count == 0 // left by Accept or Settle
		return !sameTransaction || interruptedAnswer
	})
}

// announced reports whether an intent is unfinished.
func (all intents) announced() bool {
	return slices.ContainsFunc(all, func(i ledger.Intent) bool { return !i.Finished })
}

// accepted reports whether the operator has given up all records of the transaction.
func (all intents) accepted() bool {
	return slices.ContainsFunc(all, func(i ledger.Intent) bool { return len(i.Committed) == 0 })
}

// listed returns the records that were announced as committed, and those that need no further copy
// because the operator has stated their outcome.
func (all intents) listed() (committed, stated ledger.Spans) {
	for _, i := range all {
		if i.Count > 0 {
			committed = committed.Union(i.Committed)
		} else {
			stated = stated.Union(i.Committed)
		}
	}
	return committed, stated
}

// covers reports whether some committed records were announced or given up.
func (all intents) covers(records ledger.Spans) bool {
	committed, _ := all.listed()
	return all.accepted() || (len(committed) > 0 && len(records.Without(committed)) == 0)
}

// closes reports whether a command has delivered some records, or accepted their loss.
func (all intents) closes(records ledger.Spans) bool { return !all.announced() && all.covers(records) }

// sources are what a claim is resolved with, apart from its partition.
type sources struct {
	cluster *logread.Cluster
	known   intents
	// receipts are those of the producer in the partition.
	receipts ledger.Receipts
	// reopened has the records that a receipt or a statement no longer settles.
	reopened ledger.Spans
	// copied has the originals of the partition's committed restores, and restores is their number.
	copied   ledger.Spans
	restores int
	kept     *proof.Set
	limits   evidence.Limits
}

func (c *Claim) sources(cluster *logread.Cluster, l *ledger.Ledger, kept *proof.Set, limits evidence.Limits) sources {
	digest := partitionDigest(cluster.ID, c.TopicID, c.TopicPartition())
	from := sources{cluster: cluster, known: intentsOn(l, digest, c.ProducerID, c.StartOffset), kept: kept, limits: limits}
	from.receipts = l.Receipts[digest].Of(c.ProducerID)
	from.copied, from.restores = copiesIn(l, digest)
	return from
}

// copiesIn returns the originals of a partition's committed restores, and the number of those restores.
func copiesIn(l *ledger.Ledger, partition ledger.Digest) (copied ledger.Spans, restores int) {
	for _, entry := range l.Producers {
		if copies := entry.Manifest.In(partition); entry.Committed() && copies != nil && copies.Source == partition {
			copied = copied.Union(copies.Originals)
			restores++
		}
	}
	return copied, restores
}

func (s sources) entries() int { return len(s.known) + s.restores }

// Reopen discards what is resolved, so that the next audit applies new evidence.
func (c *Claim) Reopen() {
	*c = Claim{Key: c.Key, TopicID: c.TopicID, OpenLogStart: c.OpenLogStart, Judged: c.Judged}
}

// standing is how far a claim could be resolved.
type standing int

const (
	unmarked standing = iota // the transaction is still open
	vanished                 // the log has none of its proven records
	marked
)

// resolve determines the proven records, and reads their marker.
func (c *Claim) resolve(ctx context.Context, log *logread.Partition, from sources) (standing, error) {
	cluster := from.cluster
	if open, err := isOpen(ctx, cluster, c.TopicPartition(), c.ProducerID, c.StartOffset); err != nil {
		return unmarked, err
	} else if open {
		c.OpenLogStart = log.LogStart
		return unmarked, nil
	}
	proven, err := evidence.Recollect(ctx, cluster, log, c.Key, from.kept)
	if err != nil {
		return unmarked, err
	}
	c.combine(proven, from)
	if c.transactionalID == "" && c.count > 0 {
		listed, _ := cluster.Transactions(ctx, []int64{c.ProducerID}) // only the output shows the ID
		for _, t := range listed {
			c.transactionalID = t.TransactionalID
		}
	}
	first, err := c.firstRetained(ctx, log)
	if err != nil {
		return unmarked, err
	}
	if receipt, found := from.receipts.At(c.StartOffset); found && receipt.Marker == logread.Commit {
		c.OpenLogStart = receipt.Records.First
	}
	original := spansWith(proven.Original, lag.OutcomeCommitted)
	c.lost, c.startRetained = original.Before(c.OpenLogStart), log.LogStart <= c.StartOffset
	if announced, _ := from.known.listed(); len(announced) > 0 { // an intent lacks what was deleted before it
		c.lost = c.lost.Union(original.Before(min(announced[0].First, log.LogStart)))
	}
	if first == nil {
		if err := c.resolveVanished(ctx, log, proven, from); err != nil {
			return unmarked, err
		}
		return vanished, c.narrowDoubt(ctx, log, proven, from)
	}
	c.marker, err = log.MarkerOf(ctx, first, from.limits.Budget())
	if c.marker == "" {
		return unmarked, err // without an error, the marker is not replicated yet
	}
	if c.marker == logread.Abort && c.count == 0 {
		c.lost = original.Before(first.FirstOffset)
	}
	if c.copyable() && c.Judged == nil {
		if err := c.judge(ctx, log, proven, from); err != nil {
			return unmarked, err
		}
	}
	if !proven.Decided && c.count == 0 && c.Judged == nil {
		end, err := readEnding(ctx, log, c.Key, first.LastOffset())
		if err != nil {
			return unmarked, err
		}
		c.unproven = ledger.Spans{{First: c.StartOffset, Last: end.last}}
	}
	return marked, c.narrowDoubt(ctx, log, proven, from)
}

// firstRetained returns the first batch of proven records that the log still has, or nil. Committed
// records take precedence.
func (c *Claim) firstRetained(ctx context.Context, log *logread.Partition) (*logread.Batch, error) {
	for _, span := range slices.Concat(c.committed, c.aborted, c.judged(lag.OutcomeUnknown)) {
		if b, err := log.FirstRetained(ctx, c.ProducerID, span.First, span.Last); b != nil || err != nil {
			return b, err
		}
	}
	return nil, nil
}

// resolveVanished reads the marker of a transaction without retained, proven records.
func (c *Claim) resolveVanished(ctx context.Context, log *logread.Partition, proven evidence.Recollection, from sources) error {
	if c.count > 0 {
		return nil // an intent says that they are aborted
	}
	c.committed = spansWith(proven.Original, lag.OutcomeCommitted).Union(c.committed)
	c.aborted = spansWith(proven.Original, lag.OutcomeAborted).After(c.OpenLogStart - 1)
	last := c.StartOffset
	for _, r := range proven.Original {
		last = max(last, r.Last)
	}
	end, err := readEnding(ctx, log, c.Key, max(last, c.OpenLogStart-1))
	c.marker = end.marker
	if receipt, found := from.receipts.At(c.StartOffset); found && (end.marker == "" || !end.hasRecords) {
		c.marker, end.last = receipt.Marker, min(end.last, receipt.Records.Last)
	}
	if c.marker == "" && log.LogStart > last {
		c.marker = proven.NextMarker(ctx, from.cluster)
		c.markerInferred = c.marker != ""
	}
	if c.marker == "" || !proven.Decided {
		c.unproven = ledger.Spans{{First: c.StartOffset, Last: max(last, end.last)}}
	}
	return err
}

func spansWith(ranges []evidence.Proven, outcome lag.Outcome) (spans ledger.Spans) {
	for _, r := range ranges {
		if r.Outcome == outcome {
			spans = append(spans, ledger.Span{First: r.First, Last: r.Last})
		}
	}
	return spans
}

// copyable reports whether a resolved claim has committed records that only a copy can deliver.
// The copies of a restore can hang too. The claim on their originals covers them, and a second
// one would deliver the records twice.
func (c *Claim) copyable() bool {
	return len(c.committed) > 0 && c.allowsCopies()
}

func (c *Claim) allowsCopies() bool {
	return c.marker == logread.Abort && !internal(c.Topic) && !strings.HasPrefix(c.transactionalID, ledger.Prefix)
}

// transaction presents the claim as a backup whose records are read from the log, from its first
// committed or doubtful record to its marker.
func (c *Claim) transaction(ctx context.Context, cluster *logread.Cluster) *backup.Transaction {
	partitions, _ := cluster.Partitions(c.Topic) // the claim's partition was found
	first, outcome := c.StartOffset, lag.OutcomeCommitted
	if needed := c.committed.Union(c.doubtful); len(needed) > 0 {
		first = needed[0].First
	}
	if len(c.committed) == 0 {
		outcome = lag.OutcomeUnknown
	}
	return &backup.Transaction{Records: c.records(ctx, cluster, first, math.MaxInt64), Header: backup.Header{
		Version: backup.Version, ClusterID: cluster.ID, Topic: c.Topic, TopicID: c.TopicID, Partition: c.Partition, PartitionCount: len(partitions),
		TransactionalID: c.transactionalID, ProducerID: c.ProducerID, StartOffset: c.StartOffset, Outcome: outcome, Marker: logread.Abort,
		Offsets: c.offsets,
	}}
}

// records ends at the marker, or with the batch that reaches an offset.
func (c *Claim) records(ctx context.Context, cluster *logread.Cluster, first, last int64) iter.Seq2[backup.Record, error] {
	return func(yield func(backup.Record, error) bool) {
		for b, err := range batchesOf(ctx, cluster, c.TopicPartition(), c.ProducerID, first) {
			if err == nil && b.Control() {
				return
			}
			if err != nil {
				yield(backup.Record{}, err)
				return
			}
			for r, err := range b.All() {
				if !yield(backup.Record{ProducerEpoch: b.ProducerEpoch, Outcome: c.outcomeAt(r.Offset), Codec: b.Codec(), Record: r}, err) || err != nil {
					return
				}
			}
			if b.LastOffset() >= last {
				return
			}
		}
	}
}

func (c *Claim) outcomeAt(offset int64) lag.Outcome {
	switch {
	case c.committed.Contains(offset):
		return lag.OutcomeCommitted
	case c.aborted.Contains(offset):
		return lag.OutcomeAborted
	}
	return lag.OutcomeUnknown
}

// Announcements indexes the intents that some transactional IDs encode.
type Announcements map[ledger.Digest][]ledger.Intent

// ParseAnnouncements skips the IDs that are no intents.
func ParseAnnouncements(ids []string) Announcements {
	all := make(Announcements)
	for _, id := range ids {
		if i, valid := ledger.ParseIntent(id); valid && i.Count > 0 {
			all[i.Partition] = append(all[i.Partition], i)
		}
	}
	return all
}

// In returns the intents on a partition.
func (a Announcements) In(clusterID, topicID string, tp logread.TopicPartition) []ledger.Intent {
	return a[partitionDigest(clusterID, topicID, tp)]
}
