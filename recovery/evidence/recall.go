package evidence

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// Recall decides from kept proof alone, on a subject's records up to an offset. Their
// transaction may have ended since, after which the logs no longer show it as open. The
// partition must still have the records, because the proof is checked against them.
func Recall(ctx context.Context, cluster *logread.Cluster, s *Subject, lastOffset int64) {
	q := &inquiry{Subject: s, session: &session{cluster: cluster}}
	open := openRecords{producer: s.Producer}
	open.producer.ProducerEpoch = math.MaxInt32 // no batch is the producer's last
	log, err := cluster.Partition(ctx, s.Partition)
	if err == nil {
		log.HighWatermark = min(log.HighWatermark, lastOffset+1)
		_, err = open.read(ctx, log, s.Limits.Budget(), everyBatch)
	}
	switch {
	case err != nil:
		s.fail(err)
	case len(open.epochs) == 0:
		s.leaveUnknown(lag.OutcomeDeleted)
		s.note("Kept proof: it cannot be checked, because the partition no longer has the records.")
	default:
		q.recall(open.epochs)
	}
}

// everyBatch lets a scan continue.
func everyBatch(*logread.Batch) (done bool) { return false }

// Proven is a range of offsets in which a producer's records share what is proven about their outcome.
type Proven struct {
	Outcome     lag.Outcome
	First, Last int64
}

// Recollection is what kept proof says about the records of a transaction.
type Recollection struct {
	TransactionalID string
	// Ranges cover the retained records, and Original those that the proof describes. Both are in
	// log order.
	Ranges, Original []Proven
	// Undecided covers the described records whose outcome the proof leaves unknown.
	Undecided []Proven
	// Decided reports that the proof has the outcome of every record that hung.
	Decided bool
	proof.Offsets

	from *proof.Proof
}

// Recollect is like Recall, but takes the extent of the records from the proof.
func Recollect(ctx context.Context, cluster *logread.Cluster, log *logread.Partition, key proof.Key, kept *proof.Set) (Recollection, error) {
	q := &inquiry{session: &session{cluster: cluster}, Subject: &Subject{
		Partition: log.TopicPartition, Kept: kept, Producer: logread.Producer{ProducerID: key.ProducerID, CurrentTxnStartOffset: key.StartOffset},
	}}
	var furthest *proof.Proof
	for _, p := range kept.Of(key) {
		if !q.binds(p) || len(p.Epochs) == 0 {
			continue
		}
		if furthest == nil || p.LastOffset() >= furthest.LastOffset() {
			furthest = p
		}
	}
	if furthest == nil {
		return Recollection{}, nil
	}
	found := Recollection{TransactionalID: furthest.TransactionalID, Offsets: furthest.Offsets, from: furthest}
	var described []proof.Records
	for _, e := range furthest.Epochs {
		described = append(described, e.Records)
	}
	found.Original, found.Undecided = q.recallRanges(described)
	fromStart := len(found.Original) > 0 && (described[0].First != nil || log.LogStart > key.StartOffset)
	// The records of an unfinished transaction did not hang: they get their own marker.
	hangDecided := !q.Incomplete || q.Reason == lag.OutcomeUnfinished || q.Reason == lag.OutcomeStale
	found.Decided = fromStart && hangDecided
	retained, err := recordsOf(ctx, log, furthest)
	if err == nil && len(retained) > 0 {
		found.Ranges, _ = q.recallRanges(retained)
	}
	return found, err
}

// recallRanges divides some records by whether the kept proof decides them.
func (q *inquiry) recallRanges(records []proof.Records) (decided, undecided []Proven) {
	q.recall(records)
	for _, r := range q.rangesIn(records) {
		if r.Outcome == lag.OutcomeUnknown {
			undecided = append(undecided, r)
		} else {
			decided = append(decided, r)
		}
	}
	return decided, undecided
}

// NextMarker returns the marker of the producer's first transaction in the partition after the
// proof, according to the coordinator's log. It stands in for a marker that retention has deleted.
// It is empty if the log does not show one.
func (r Recollection) NextMarker(ctx context.Context, cluster *logread.Cluster) logread.Marker {
	if r.from == nil {
		return ""
	}
	last := r.from.Epochs[len(r.from.Epochs)-1]
	hung := inEpoch(history(last.History).transactions(), last.ProducerEpoch)
	hung = slices.DeleteFunc(hung, func(t transaction) bool { return !t.complete() })
	if len(hung) == 0 {
		return ""
	}
	after := hung[len(hung)-1].end
	s := &search{oldest: last.ProducerEpoch, latest: math.MaxInt16, sinceMs: after.AppendedMs, id: r.TransactionalID}
	readHistories(ctx, cluster, map[int64]*search{r.from.ProducerID: s}, Bounded)
	if len(s.history) == 0 || s.history[0].Offset > after.Offset {
		return ""
	}
	for _, t := range s.history.transactions() {
		if t.Offset > after.Offset && slices.Contains(t.Partitions, r.from.TopicPartition()) {
			return map[lag.Outcome]logread.Marker{lag.OutcomeCommitted: logread.Commit, lag.OutcomeAborted: logread.Abort}[t.outcome]
		}
	}
	return ""
}

// recordsOf locates the retained records that a proof describes.
func recordsOf(ctx context.Context, log *logread.Partition, p *proof.Proof) ([]proof.Records, error) {
	last := slices.MaxFunc(p.Epochs, func(a, b proof.Epoch) int { return int(a.ProducerEpoch) - int(b.ProducerEpoch) })
	read := func(end int64) (records []proof.Records, whole bool, err error) {
		open := openRecords{offsets: p.Topic == offsetsTopic, producer: logread.Producer{
			ProducerID: p.ProducerID, CurrentTxnStartOffset: p.StartOffset,
			ProducerEpoch: int32(last.ProducerEpoch), LastSequence: last.Last.Sequence, LastTimestamp: last.Last.TimestampMs,
		}}
		bounded := *log
		bounded.HighWatermark = min(log.HighWatermark, end)
		whole, err = open.read(ctx, &bounded, logread.Unlimited(), everyBatch)
		if errors.Is(err, errEnded) {
			return open.epochs, true, nil
		}
		return open.epochs, whole, err
	}
	records, whole, err := read(p.LastOffset() + 1)
	if err == nil && !whole && len(records) > 0 { // a limit had ended the read for the proof
		records, _, err = read(math.MaxInt64)
	}
	return records, err
}
