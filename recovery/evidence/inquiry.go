package evidence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// session holds the reads that the subjects of one Gather share.
type session struct {
	cluster  *logread.Cluster
	markers  markerCache
	verifies lag.Optional[bool]
}

func (s *session) verifiesPartitions(ctx context.Context) bool {
	if !s.verifies.IsKnown() {
		s.verifies = lag.Known(s.cluster.VerifiesPartitions(ctx))
	}
	return s.verifies.OrZero()
}

// inquiry reads the evidence on one subject. Each read is made only if the decision needs it.
type inquiry struct {
	*Subject
	*session
	log *logread.Partition

	records  []proof.Records
	gap      bool // epochs may be missing among the records
	previous lag.Optional[proof.Markers]
	ending   *proof.Marker // the marker after the records, or nil while they are open
	later    []transaction // those that follow the ending
	verified bool
	failure  error // of the first read that failed or stopped early
}

func (q *inquiry) failed(err error) { q.failure = cmp.Or(q.failure, err) }

// readPartition locates the open records, and reports whether any need a decision.
func (q *inquiry) readPartition(ctx context.Context) bool {
	var err error
	q.log, err = q.cluster.Partition(ctx, q.Partition)
	if err == nil {
		err = q.readRecords(ctx)
	}
	switch {
	case err != nil:
		q.fail(err)
		return false
	case len(q.records) == 0:
		q.Deleted = true
		q.leaveUnknown(lag.OutcomeDeleted)
		q.note("Retention has deleted all open records, so no marker affects any record.")
		return false
	}
	q.boundHistory(ctx)
	return true
}

// boundHistory reads the previous marker if the records' epoch has had earlier transactions. That
// marker bounds the history that matters.
func (q *inquiry) boundHistory(ctx context.Context) {
	if first := q.records[0].First; first != nil && first.FirstSequence != 0 {
		q.readPrevious(ctx)
	}
}

func (q *inquiry) readRecords(ctx context.Context) error {
	if q.RecordEpochs != nil {
		for _, epoch := range q.RecordEpochs {
			q.records = append(q.records, proof.Records{ProducerEpoch: epoch})
		}
		return nil
	}
	// A live transaction can be long, and its later batches matter only after a leader change.
	ordinary := q.presumedLive && len(q.Kept.Of(q.Key())) == 0
	open := openRecords{producer: q.Producer, offsets: q.Partition.Topic == offsetsTopic}
	whole, err := open.read(ctx, q.log, q.Limits.Budget(), func(b *logread.Batch) bool {
		return ordinary && int32(b.ProducerEpoch) >= q.Producer.ProducerEpoch && b.PartitionLeaderEpoch >= q.log.LeaderEpoch()
	})
	switch {
	case err != nil && !errors.Is(err, logread.ErrBudget) && ctx.Err() == nil:
		return err
	case whole:
	case err != nil:
		q.gap = open.cut()
		q.failed(err)
	case len(open.epochs) > 0 || q.Producer.CurrentTxnStartOffset >= q.log.LogStart: // the last records are above the high watermark
		open.cut()
	}
	q.records = open.epochs
	for _, r := range q.records {
		q.RecordEpochs = append(q.RecordEpochs, r.ProducerEpoch)
	}
	return nil
}

// readPrevious finds the producer's last marker before its open records, once.
func (q *inquiry) readPrevious(ctx context.Context) {
	if q.previous.IsKnown() {
		return
	}
	// The leader learns the coordinator epoch from the producer's first marker. It forgets an
	// idle producer, whose sequence numbers then reveal the earlier transactions.
	first := q.records[0].First
	if q.Producer.CoordinatorEpoch < 0 && !continuesSequence(first) {
		q.previous = lag.Known(proof.Markers{None: true})
		return
	}
	b, err := lastBatchBefore(ctx, q.log, q.Producer.ProducerID, q.Producer.CurrentTxnStartOffset, q.Limits.Budget())
	q.failed(err)
	q.previous = lag.Known(proof.Markers{Previous: markerOf(b)})
}

// widen extends a producer's search in the coordinator's log to this subject. s may be nil.
func (q *inquiry) widen(s *search) *search {
	oldest, latest := q.records[0].ProducerEpoch, q.records[len(q.records)-1].ProducerEpoch
	sinceMs := int64(math.MinInt64)
	if markers := q.previous.OrZero(); markers.Previous != nil && markers.Previous.ProducerEpoch == oldest {
		sinceMs = markers.Previous.WrittenMs - recentMs - maxSkewMs
	}
	for _, p := range q.Kept.Of(q.Key()) {
		if q.binds(p) {
			q.TransactionalID = cmp.Or(q.TransactionalID, p.TransactionalID)
		}
	}
	if s == nil {
		return &search{oldest: oldest, latest: latest, sinceMs: sinceMs, id: q.TransactionalID}
	}
	return &search{oldest: min(s.oldest, oldest), latest: max(s.latest, latest), sinceMs: min(s.sinceMs, sinceMs), id: cmp.Or(s.id, q.TransactionalID)}
}

// binds reports whether a proof is from this cluster and this incarnation of the topic.
func (q *inquiry) binds(p *proof.Proof) bool {
	return p.ClusterID == q.cluster.ID && p.TopicID == q.cluster.TopicID(q.Partition.Topic)
}

// conclude decides, given the result of the search in the coordinator's log.
func (q *inquiry) conclude(ctx context.Context, found *search) {
	q.TransactionalID = cmp.Or(q.TransactionalID, found.id)
	q.failed(found.err)
	h := slices.Clone(found.history)
	for i := range h {
		h[i].Added = slices.Contains(h[i].Partitions, q.Partition)
	}
	whole := h
	if q.ending != nil {
		end := len(h.through(*q.ending))
		q.later = h[end:].transactions()
		h = h[:end]
	}
	observe := func() []observations { return q.observations(ctx, cmp.Or(found.source, StateTopic), h) }
	if slices.ContainsFunc(observe(), func(o observations) bool { return o.needsPrevious() }) {
		q.readPrevious(ctx)
	}
	kept, rejected := q.kept()
	q.Result = conclude(observe(), kept)
	if q.needsRefining() {
		q.refine(ctx)
		q.Result = conclude(observe(), kept)
	}
	for _, f := range q.facts {
		q.note(f.format, f.values...)
	}
	if q.gap {
		q.Incomplete, q.Ended = true, false
	}
	if q.Incomplete {
		q.Facts = append(q.Facts, rejected...)
	}
	if q.Incomplete && q.failure != nil {
		markers := q.previous.OrZero()
		previousUnknown := markers.Previous == nil && !markers.None
		lacksNeededMarker := q.Shared && previousUnknown
		unexplained := q.gap || q.Reason == lag.OutcomeCompacted || lacksNeededMarker
		q.fail(q.failure)
		// Only a leader change loses a marker. If the reads end before they rule that out, it stays a suspicion.
		if q.Reason == lag.OutcomeStoppedEarly && unexplained && q.leaderChanged() {
			q.Suspect = true
		}
	}
	if len(q.keep) > 0 {
		q.Proof = &proof.Proof{ClusterID: q.cluster.ID, TopicID: q.cluster.TopicID(q.Partition.Topic), Key: q.Key(), TransactionalID: q.TransactionalID}
		for _, e := range q.keep {
			q.Proof.Epochs = append(q.Proof.Epochs, trimmed(e))
		}
	}
	if previous := q.previous.OrZero(); q.ending != nil {
		q.markedInTurn = whole.markedInTurn(q.records, previous, *q.ending)
	}
	q.trace = q.traceIn(h)
	q.reach = q.readReach()
	q.keep = nil // it holds the whole history
}

// recall decides on some records from the kept proof alone.
func (q *inquiry) recall(records []proof.Records) {
	var current []observations
	for _, r := range records {
		current = append(current, observations{Epoch: proof.Epoch{Records: r}, unread: true})
	}
	kept, rejected := q.kept()
	q.Result = conclude(current, kept)
	for _, f := range q.facts {
		q.note(f.format, f.values...)
	}
	q.Facts = append(q.Facts, rejected...)
}

// needsRefining reports whether an unknown outcome in a shared epoch is worth further reads.
func (q *inquiry) needsRefining() bool {
	if q.Live && !q.leaderChanged() {
		return false // an ordinary live transaction: only a leader change loses a marker
	}
	return q.Incomplete && q.Shared
}

// refine reads what tells the transactions of one epoch apart.
func (q *inquiry) refine(ctx context.Context) {
	// Kafka 3.6.0 has the setting, but does not apply it to offset commits. Records that were
	// not read may have ended, so a later transaction proves no lost marker.
	q.verified = q.Partition.Topic != offsetsTopic && len(q.records[0].Runs) > 0 && q.verifiesPartitions(ctx)
	markers := q.previous.OrZero()
	if markers.Previous == nil {
		return
	}
	var err error
	markers.Recent, err = recentMarkers(ctx, q.log, q.Producer.ProducerID, markers.Previous, q.Limits.Budget())
	q.failed(err)
	q.previous = lag.Known(markers)
}

func (q *inquiry) leaderChanged() bool {
	runs := q.records[0].Runs
	return len(runs) > 0 && runs[0].LeaderEpoch < q.log.LeaderEpoch()
}

// observations returns what has been read so far, for each epoch of the records.
func (q *inquiry) observations(ctx context.Context, source string, h history) []observations {
	var all []observations
	for _, records := range q.records {
		all = append(all, observations{
			Epoch:         proof.Epoch{Records: records, Markers: q.previous.OrZero(), Verified: q.verified, Source: source, History: h},
			leaderChanged: q.leaderChanged(),
			unread:        q.failure != nil,
			elsewhere: &elsewhere{partition: q.Partition, later: q.later, markerIn: func(tp logread.TopicPartition, t transaction) (*proof.Marker, error) {
				return q.markers.find(ctx, q.cluster, markerQuery{tp, q.Producer.ProducerID, t.dataEpoch, t.ProducerEpoch, t.UpdatedMs})
			}},
		})
	}
	return all
}

// kept returns the kept evidence on the subject, and the reasons against other proof.
func (q *inquiry) kept() (epochs []proof.Epoch, rejected []string) {
	if q.Kept == nil {
		return nil, nil
	}
	proofs := q.Kept.Of(q.Key())
	for _, p := range proofs {
		switch {
		case q.binds(p):
			epochs = append(epochs, p.Epochs...)
		case p.ClusterID != q.cluster.ID:
			rejected = append(rejected, "Kept proof: it is from another cluster.")
		default:
			rejected = append(rejected, "Kept proof: it is from an earlier topic of this name.")
		}
	}
	for _, r := range q.records {
		if len(epochs) > 0 && !slices.ContainsFunc(epochs, func(e proof.Epoch) bool { return e.ProducerEpoch == r.ProducerEpoch }) {
			rejected = append(rejected, fmt.Sprintf("Kept proof: it has no records of epoch %d.", r.ProducerEpoch))
		}
	}
	if len(proofs) > 0 {
		return epochs, rejected
	}
	const most = 3 // a directory can have many damaged files
	for _, err := range q.Kept.Rejected[:min(most, len(q.Kept.Rejected))] {
		rejected = append(rejected, "Kept proof: "+err.Error()+".")
	}
	return nil, append(rejected, "Kept proof: none is for this partition, producer and start offset.")
}
