package restore

import (
	"context"
	"errors"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/recordbatch"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// auditWindow limits the records that an audit holds in memory to about 4 MiB.
const auditWindow = 30_000

// An Auditor determines what became of claims. It decides on each record as a restore would,
// but only reads, and within limits.
type Auditor struct {
	cluster *logread.Cluster
	ledger  *ledger.Ledger
}

// NewAuditor lists the transactional IDs, which the audits share.
func NewAuditor(ctx context.Context, cluster *logread.Cluster) *Auditor {
	return &Auditor{cluster, ledger.ReadAvailable(ctx, cluster)}
}

// Audit returns the result of a claim, which is empty while its transaction is open. It narrows
// the claim to the undelivered records, so that the next audit reads only what is new.
//
// While a broker does not list its transactional IDs, only the results that the partition and the proof
// show are possible. The claim then keeps nothing that the missing IDs could change.
func (a *Auditor) Audit(ctx context.Context, c *Claim, kept *proof.Set) (lag.EndedHang, error) {
	before := *c
	end, err := a.audit(ctx, c, kept)
	if err != nil || a.ledger.Unread == nil {
		return end, err
	}
	judged, logStart := c.Judged, c.OpenLogStart
	*c = before
	c.Judged, c.OpenLogStart = judged, logStart
	switch end.Result {
	case lag.HangUndelivered: // the missing IDs can show that the loss was accepted, so the audit is repeated
		end.Failure = a.ledger.Unread.Error()
		return end, nil
	case "", lag.HangMarked, lag.HangExposed, lag.HangOffsetsAborted:
		return end, nil
	}
	return lag.EndedHang{}, a.ledger.Unread
}

func (a *Auditor) audit(ctx context.Context, c *Claim, kept *proof.Set) (lag.EndedHang, error) {
	from := c.sources(a.cluster, a.ledger, kept, evidence.Bounded)
	if len(c.doubtful) > 0 && c.entries != from.entries() { // the operator may have stated their outcome
		c.Reopen()
	}
	state, err := a.locate(ctx, c, from)
	switch {
	case err != nil || state == unmarked:
		return lag.EndedHang{}, err
	case c.copyable(), state == vanished && c.count > 0:
		return a.auditCopies(ctx, c, state, from)
	case len(c.doubtful) > 0 && c.partlyProven:
		return a.auditDoubt(ctx, c, from.known)
	case len(c.lost) > 0 && !internal(c.Topic):
		return c.report(lag.HangDeleted, c.lost, 0), nil
	case c.marker == logread.Commit && len(c.aborted) > 0:
		return c.report(lag.HangExposed, c.aborted, 0), nil
	case c.marker == logread.Abort && len(c.committed) > 0 && c.Topic == offsetsTopic:
		return c.report(lag.HangOffsetsAborted, c.committed, 0), nil
	case len(c.unproven) > 0:
		return c.report(lag.HangUnproven, c.unproven, 0), nil
	}
	return c.report(lag.HangMarked, nil, 0), nil
}

// auditCopies returns the result of committed records that got an ABORT marker.
func (a *Auditor) auditCopies(ctx context.Context, c *Claim, state standing, from sources) (end lag.EndedHang, err error) {
	end = c.report(lag.HangDeleted, c.committed, c.count)
	closed := from.known.closes(c.committed)
	// A finished run has skipped only records that need no copy.
	copied := encloses(from.copied, c.committed) || (closed && from.copied.Overlaps(c.committed))
	if state == marked {
		end, err = a.compare(ctx, c, from.copied.Overlaps(c.committed))
	}
	end.Announced = from.known.announced()
	switch {
	case err != nil:
		return end, err
	case end.Result == lag.HangDelivered, end.Result == lag.HangNotNeeded:
		if len(c.lost) > 0 && !from.copied.Overlaps(c.lost) {
			end = c.report(lag.HangDeleted, c.lost, 0)
		}
	case from.known.accepted():
		end.Result = lag.HangAccepted
	case copied && end.Result == lag.HangDeleted, closed && end.Result == lag.HangUnchecked:
		end.Result = lag.HangDelivered // the coordinator stands in for a log that cannot tell
	case closed:
		end.Result = lag.HangAccepted
	}
	switch settled := end.Result == lag.HangDelivered || end.Result == lag.HangNotNeeded; {
	case settled && len(c.doubtful) > 0:
		c.committed, c.count, c.lost = nil, 0, nil
		return a.auditDoubt(ctx, c, from.known)
	case settled && c.partlyRead:
		end.Result, end.Marker = lag.HangUnproven, ""
	case settled && c.whole.count > int64(end.Records):
		whole := c.report(end.Result, c.whole.records, c.whole.count)
		end.First, end.Last, end.Records = whole.First, whole.Last, whole.Records
	}
	return end, nil
}

// encloses reports whether the first and the last record of each span have a copy. The offsets between
// them can be other producers', and a restore copies in log order.
func encloses(copied, records ledger.Spans) bool {
	return !slices.ContainsFunc(records, func(s ledger.Span) bool { return !copied.Contains(s.First) || !copied.Contains(s.Last) })
}

// locate resolves a claim once, and notices if its topic is deleted.
func (a *Auditor) locate(ctx context.Context, c *Claim, from sources) (standing, error) {
	if a.cluster.Deleted(ctx, c.Topic, c.TopicID) {
		return vanished, nil
	}
	if c.standing != unmarked {
		return c.standing, nil
	}
	log, err := a.cluster.Partition(ctx, c.TopicPartition())
	if err != nil {
		return unmarked, err
	}
	c.standing, err = c.resolve(ctx, log, from)
	return c.standing, err
}

func (c *Claim) report(result lag.HangResult, spans ledger.Spans, count int64) lag.EndedHang {
	end := lag.EndedHang{TransactionalID: c.transactionalID, Result: result, Records: lag.Count(count), Marker: string(c.marker), Doubt: c.doubt()}
	end.StartRetained = c.startRetained
	if len(spans) > 0 {
		end.First, end.Last = lag.Offset(spans[0].First), lag.Offset(spans[len(spans)-1].Last)
	}
	return end
}

// compare searches the log for copies of a claim's records, one window after another, until one
// has undelivered records. copied reports that a coordinator lists committed copies.
func (a *Auditor) compare(ctx context.Context, c *Claim, copied bool) (lag.EndedHang, error) {
	before := *c
	var retained int64
	c.whole.records = c.whole.records.Union(c.committed)
	for len(c.committed) > 0 {
		w, err := a.read(ctx, c)
		if errors.Is(err, recordbatch.ErrTooLarge) {
			return a.auditHeaders(ctx, c, copied)
		}
		if err != nil {
			return lag.EndedHang{}, err
		}
		retained += w.committed
		if w.committed > 0 && retained == w.committed { // Kafka deletes the oldest records first
			c.lost = slices.Concat(c.lost, c.committed.Before(w.firstOffset))
		}
		c.whole.count = max(c.whole.count, retained+w.beyond)
		c.whole.copied = c.whole.copied || slices.ContainsFunc(w.saved.records, func(r *record) bool { return r.delivery != undelivered })
		if !c.narrow(w) {
			continue
		}
		end := c.report(lag.HangUndelivered, c.committed, c.count)
		end.Copying, end.Remains = w.copying(), w.remains()
		end.MayBeReprocessed = slices.ContainsFunc(w.saved.records, func(r *record) bool { return w.owes(r) && r.mayBeReprocessed() })
		if copied && w.next < w.HighWatermark {
			end.Result = lag.HangUnchecked // the copies can be in the part that was not read
		}
		return end, nil
	}
	result := lag.HangNotNeeded
	switch {
	case retained == 0, retained < before.count:
		result = lag.HangDeleted
	case c.whole.copied:
		result = lag.HangDelivered
	}
	return c.report(result, before.committed, max(before.count, retained)), nil
}

// auditHeaders replaces compare if a batch is too large to decode. The headers still count the aborted
// records. Only their content could show that they have a copy, or need none because their key has a newer value.
func (a *Auditor) auditHeaders(ctx context.Context, c *Claim, copied bool) (lag.EndedHang, error) {
	end, oldestMs := c.report(lag.HangUndelivered, c.committed, 0), int64(math.MaxInt64)
	for b, err := range batchesOf(ctx, a.cluster, c.TopicPartition(), c.ProducerID, int64(end.First)) {
		if err != nil {
			return lag.EndedHang{}, err
		}
		if b.Control() {
			break
		}
		if c.committed.Overlaps(ledger.Spans{{First: b.FirstOffset, Last: b.LastOffset()}}) {
			end.Records += lag.Count(b.NumRecords)
			oldestMs = min(oldestMs, b.FirstTimestamp)
		}
		if b.LastOffset() >= int64(end.Last) {
			break
		}
	}
	if config, err := a.cluster.TopicConfig(ctx, c.TopicPartition()); err == nil && end.Records > 0 {
		end.Remains = lag.Known(remainsOf(config, oldestMs))
	}
	if remains, _ := end.Remains.Get(); copied || remains.Compacted {
		end.Result = lag.HangUnchecked
	}
	return end, nil
}

// window is the first records of a claim, and what the log shows of them.
type window struct {
	*destination
	saved *saved
	// configured reports that the topic's configuration was read.
	configured bool
	// committed counts the committed records in the window, and beyond those after it.
	committed, beyond int64
	// oldestMs and firstOffset are the least timestamp and offset of the committed records.
	oldestMs, firstOffset int64
}

func (a *Auditor) read(ctx context.Context, c *Claim) (*window, error) {
	d, err := newDestination(ctx, a.cluster, c.TopicPartition())
	w := &window{destination: d, configured: err == nil, oldestMs: math.MaxInt64, firstOffset: math.MaxInt64}
	if errors.Is(err, logread.ErrNoConfig) {
		d.Partition, err = a.cluster.Partition(ctx, c.TopicPartition())
	}
	if err != nil {
		return nil, err
	}
	t := c.transaction(ctx, a.cluster)
	t.Records = w.fill(c.records(ctx, a.cluster, c.committed[0].First, c.committed[len(c.committed)-1].Last))
	w.saved = &saved{backup: t, source: d.digest, lineage: sameLog, fate: markedAbort, Item: &Item{SourceTopic: c.Topic, Topic: c.Topic, ProducerID: c.ProducerID}}
	if err := d.load(ctx, a.cluster.Source, nil, w.saved, Request{}); err != nil || w.committed == 0 {
		return w, err
	}
	if err := w.saved.checkOffsets(ctx, a.cluster, t.Offsets, Request{}); err != nil {
		return nil, err
	}
	d.start()
	d.next, d.budget = max(d.next, c.resume), new(evidence.Bounded.Scan)
	if err := d.read(ctx, a.ledger, d.HighWatermark); !errors.Is(err, logread.ErrBudget) {
		return w, err
	}
	return w, nil
}

// fill passes on the records that fit into the window, and counts the others.
func (w *window) fill(records iter.Seq2[backup.Record, error]) iter.Seq2[backup.Record, error] {
	return func(yield func(backup.Record, error) bool) {
		for r, err := range records {
			full := len(w.saved.records) >= auditWindow && w.committed > 0
			switch {
			case err != nil || r.Outcome != lag.OutcomeCommitted:
			case full:
				w.beyond++
			default:
				w.committed++
				w.firstOffset = min(w.firstOffset, r.Offset)
				w.oldestMs = min(w.oldestMs, r.TimestampMs)
			}
			if (err != nil || !full) && !yield(r, err) {
				return
			}
		}
	}
}

// narrow removes the settled records of a window from the claim, and reports whether the window
// has others.
func (c *Claim) narrow(w *window) (undelivered bool) {
	left, count := spansOf(w.saved.records, w.owes)
	c.resume = w.settledBefore(c.ProducerID)
	if w.beyond > 0 {
		left = append(left, c.committed.After(w.saved.lastOffset())...)
		c.resume = 0 // the log has not been compared with the later records
	}
	c.committed, c.count = left, count+w.beyond
	return count > 0
}

// settledBefore returns the offset before which no open transaction can change a decision.
func (w *window) settledBefore(own int64) int64 {
	offset := w.next
	for producer, t := range w.open {
		if producer != own && len(t.copies)+len(t.lookalikes)+len(t.values) > 0 {
			offset = min(offset, t.firstOffset)
		}
	}
	return offset
}

func (w *window) copying() bool {
	for _, t := range w.open {
		if len(t.copies) > 0 {
			return true
		}
	}
	return false
}

func (w *window) remains() lag.Optional[lag.Remains] {
	if !w.configured {
		return lag.Optional[lag.Remains]{}
	}
	return lag.Known(remainsOf(w.config, w.oldestMs))
}

func remainsOf(config logread.TopicConfig, oldestMs int64) lag.Remains {
	r := lag.Remains{Compacted: config.Compacted, SizeLimited: config.SizeLimited}
	if limit := config.RetentionMs; limit >= 0 && limit < math.MaxInt64/2 { // some topics have the greatest number for no limit
		r.Until = time.UnixMilli(oldestMs + limit)
	}
	return r
}
