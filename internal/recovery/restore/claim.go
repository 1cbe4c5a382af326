package restore

import (
	"context"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/recovery/backup"
	"github.com/lso-exporter/lso-exporter/internal/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/internal/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/proof"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A Claim follows the records of a hanging transaction past its marker. Kept proof or an intent
// says which of them are committed. Aborted records stay in the log until retention or compaction
// deletes them, so a claim needs no backup.
type Claim struct {
	proof.Key
	// TopicID is in Kafka's notation. It is empty if the brokers report none.
	TopicID string

	transactionalID    string
	committed, aborted ledger.Spans
	offsets            proof.Offsets
	// count is the number of records in committed, or 0 if it is unknown.
	count int64
	// marker is empty until the claim is resolved.
	marker logread.Marker
	// resume is the offset before which the log has no copy of the records in committed.
	resume int64
}

func (c *Claim) partition() logread.TopicPartition {
	return logread.TopicPartition{Topic: c.Topic, Number: c.Partition}
}

// intents are the intents on one transaction.
type intents []ledger.Intent

func intentsOn(l *ledger.Ledger, partition ledger.Digest, producer, start int64) intents {
	return slices.DeleteFunc(slices.Clone(l.Intents), func(i ledger.Intent) bool {
		// An interrupted Accept leaves an unfinished intent without records.
		return i.Partition != partition || i.ProducerID != producer || i.StartOffset != start || !i.Finished && i.Count == 0
	})
}

// announced reports whether an intent is unfinished.
func (all intents) announced() bool {
	return slices.ContainsFunc(all, func(i ledger.Intent) bool { return !i.Finished })
}

// closed reports whether a command has delivered the records, or accepted their loss.
func (all intents) closed() bool { return len(all) > 0 && !all.announced() }

// standing is how far a claim could be resolved.
type standing int

const (
	unmarked standing = iota // the transaction is still open
	vanished                 // the log has none of its proven records
	marked
)

// resolve determines the proven records, and reads their marker.
func (c *Claim) resolve(ctx context.Context, cluster *logread.Cluster, log *logread.Partition, known intents, kept *proof.Set) (standing, error) {
	if open, err := isOpen(ctx, cluster, c.partition(), c.ProducerID, c.StartOffset); open || err != nil {
		return unmarked, err
	}
	proven, err := evidence.Recollect(ctx, cluster, log, c.Key, kept)
	if err != nil {
		return unmarked, err
	}
	c.transactionalID, c.offsets = proven.TransactionalID, proven.Offsets
	c.committed, c.aborted = spansWith(proven, lag.OutcomeCommitted), spansWith(proven, lag.OutcomeAborted)
	c.count = 0
	// The command behind an intent had no read limit, and has left out reprocessed output.
	for _, i := range known {
		if i.Count > c.count {
			c.committed, c.count = i.Committed, i.Count
		}
	}
	if c.transactionalID == "" && c.count > 0 {
		listed, _ := cluster.Transactions(ctx, []int64{c.ProducerID}) // only the output shows the ID
		for _, t := range listed {
			c.transactionalID = t.TransactionalID
		}
	}
	for _, span := range slices.Concat(c.committed, c.aborted) {
		b, err := log.FirstRetained(ctx, c.ProducerID, span.First, span.Last)
		if b != nil {
			c.marker, err = log.MarkerOf(ctx, b, new(evidence.Bounded.Scan))
		}
		switch {
		case c.marker != "":
			return marked, nil
		case b != nil, err != nil:
			return unmarked, err // without an error, the marker is not replicated yet
		}
	}
	return vanished, nil
}

func spansWith(proven evidence.Recollection, outcome lag.Outcome) (spans ledger.Spans) {
	for _, r := range proven.Ranges {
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
	return c.marker == logread.Abort && len(c.committed) > 0 && !internal(c.Topic) && !strings.HasPrefix(c.transactionalID, ledger.Prefix)
}

// transaction presents the claim as a backup whose records are read from the log, from its first
// committed record to its marker.
func (c *Claim) transaction(ctx context.Context, cluster *logread.Cluster) *backup.Transaction {
	partitions, _ := cluster.Partitions(c.Topic) // the claim's partition was found
	return &backup.Transaction{Records: c.records(ctx, cluster, math.MaxInt64), Header: backup.Header{
		Version: backup.Version, ClusterID: cluster.ID, Topic: c.Topic, TopicID: c.TopicID, Partition: c.Partition, PartitionCount: len(partitions),
		TransactionalID: c.transactionalID, ProducerID: c.ProducerID, StartOffset: c.StartOffset, Outcome: lag.OutcomeCommitted, Marker: logread.Abort,
		Offsets: c.offsets,
	}}
}

// records ends at the marker, or with the batch that reaches an offset.
func (c *Claim) records(ctx context.Context, cluster *logread.Cluster, last int64) iter.Seq2[backup.Record, error] {
	return func(yield func(backup.Record, error) bool) {
		for b, err := range batchesOf(ctx, cluster, c.partition(), c.ProducerID, c.committed[0].First) {
			if err == nil && b.Control() {
				return
			}
			var records []logread.Record
			if err == nil {
				records, err = b.Decode()
			}
			if err != nil {
				yield(backup.Record{}, err)
				return
			}
			for _, r := range records {
				if !yield(backup.Record{ProducerEpoch: b.ProducerEpoch, Outcome: c.outcomeAt(r.Offset), Codec: b.Codec(), Record: r}, nil) {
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

// hasCopies reports whether a coordinator lists a committed restore of some of the records.
func (c *Claim) hasCopies(l *ledger.Ledger, partition ledger.Digest) bool {
	for _, entry := range l.Producers {
		if copies := entry.Manifest.In(partition); entry.Committed() && copies != nil && copies.Source == partition && copies.Originals.Overlaps(c.committed) {
			return true
		}
	}
	return false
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
