package restore

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// This file divides a claim's records into committed, aborted and doubtful ones.

// judged returns the records for which a scan has found an outcome.
func (c *Claim) judged(outcome lag.Outcome) ledger.Spans {
	if c.Judged == nil {
		return nil
	}
	return spansWith(c.Judged.Ranges, outcome)
}

// undecided returns the records whose outcome the evidence leaves unknown. Without a scan, that
// includes a transaction that was live when the proof was taken, because it can have lost its marker too.
func (c *Claim) undecided(proven evidence.Recollection) ledger.Spans {
	if c.Judged != nil {
		return c.judged(lag.OutcomeUnknown)
	}
	return spansWith(proven.Undecided, lag.OutcomeUnknown)
}

// combine sets the outcomes from kept proof, a scan and the ledger. Kept proof precedes the scan,
// because it had fewer transactions to choose from.
func (c *Claim) combine(proven evidence.Recollection, from sources) {
	c.transactionalID = cmp.Or(proven.TransactionalID, c.transactionalID)
	c.offsets = proven.Offsets
	if c.Judged != nil {
		c.transactionalID = cmp.Or(c.transactionalID, c.Judged.TransactionalID)
		if len(spansWith(proven.Original, lag.OutcomeCommitted)) == 0 { // only such proof lists offset commits
			c.offsets = c.Judged.Offsets
		}
		c.offsets = c.offsets.With(c.Judged.OpenOffsets)   // they can have been aborted before the proof was taken
		c.offsets.OffsetsUnknown = c.Judged.OffsetsUnknown // so only the scan can be complete
	}
	aborted := spansWith(proven.Ranges, lag.OutcomeAborted)
	c.committed = spansWith(proven.Ranges, lag.OutcomeCommitted).Union(c.judged(lag.OutcomeCommitted).Without(aborted))
	c.aborted = aborted.Union(c.judged(lag.OutcomeAborted).Without(c.committed))
	c.partlyProven = len(c.committed) > 0
	undecided := c.undecided(proven).Without(c.committed).Without(c.aborted)
	unbrokenAbort := c.Judged != nil && c.Judged.Unbroken && c.Judged.Marker == logread.Abort
	if unbrokenAbort && proven.Decided { // the proof shows where the hang ended
		c.aborted, undecided = c.aborted.Union(undecided), nil
	}

	announced, _ := from.known.listed()
	c.committed = c.committed.Union(announced).Union(undecided.Within(from.copied))
	c.doubtful = undecided.Without(c.committed)
	c.count = 0
	for _, i := range from.known {
		c.count = max(c.count, i.Count)
	}
	c.entries = from.entries()
}

// judge scans the transaction up to its marker, because proof and intents can cover only a part of it.
func (c *Claim) judge(ctx context.Context, log *logread.Partition, proven evidence.Recollection, from sources) (err error) {
	w := evidence.WindowAt(c.StartOffset)
	w.Hung, w.Limits = !proven.Decided, from.limits
	c.Judged, err = evidence.Judge(ctx, from.cluster, log, w, from.kept)
	if err != nil && !errors.Is(err, logread.ErrBudget) {
		return err
	}
	c.partlyRead = err != nil && !proven.Decided
	c.combine(proven, from)
	return nil
}

// narrowDoubt removes what the operator has stated from the doubtful records, and the spans between two
// statements that have only other producers' records. Records that no copy can deliver are only unproven.
func (c *Claim) narrowDoubt(ctx context.Context, log *logread.Partition, proven evidence.Recollection, from sources) error {
	_, stated := from.known.listed()
	intended := from.receipts.With(c.marker)
	c.unproven = c.unproven.Without(intended)
	var left ledger.Spans
	answered := stated.Union(intended).Without(from.reopened)
	for _, span := range c.doubtful.Without(answered) {
		b, err := log.FirstRetained(ctx, c.ProducerID, span.First, span.Last)
		endsWithRecord := slices.ContainsFunc(c.undecided(proven), func(s ledger.Span) bool { return s.Last == span.Last })
		switch {
		case err != nil:
			return err
		case span.First < log.LogStart, b == nil && endsWithRecord: // Kafka has deleted records
			left = append(left, span)
		case b != nil:
			left = append(left, ledger.Span{First: max(span.First, b.FirstOffset), Last: span.Last})
		}
	}
	if c.Judged != nil && len(left) > 0 {
		c.unproven = left
	}
	c.doubtful = nil
	if c.allowsCopies() {
		c.doubtful = left
	}
	return nil
}

// auditDoubt returns the result of a claim whose proven records need no further copy, but which has
// doubtful ones. Beside committed records they are probably lost, so they count as undelivered for as
// long as Kafka has them.
func (a *Auditor) auditDoubt(ctx context.Context, c *Claim, known intents) (lag.EndedHang, error) {
	switch {
	case known.accepted():
		return c.report(lag.HangAccepted, c.doubtful, 0), nil
	case !c.partlyProven, a.cluster.Deleted(ctx, c.Topic, c.TopicID):
		return c.report(lag.HangUnproven, c.doubtful, 0), nil
	}
	log, err := a.cluster.Partition(ctx, c.TopicPartition())
	if err != nil {
		return lag.EndedHang{}, err
	}
	end := c.report(lag.HangUndelivered, c.doubtful, 0)
	first, err := log.FirstRetained(ctx, c.ProducerID, int64(end.First), int64(end.Last))
	if first == nil {
		return c.report(lag.HangUnproven, c.doubtful, 0), err
	}
	if config, err := a.cluster.TopicConfig(ctx, c.TopicPartition()); err == nil { // an error only costs the deadline
		end.Remains = lag.Known(remainsOf(config, first.FirstTimestamp))
	}
	return end, nil
}

// doubt encloses the doubtful records.
func (c *Claim) doubt() lag.Optional[lag.Doubt] {
	if len(c.doubtful) == 0 {
		return lag.Optional[lag.Doubt]{}
	}
	first, last := c.doubtful[0].First, c.doubtful[len(c.doubtful)-1].Last
	return lag.Known(lag.Doubt{Topic: c.Topic, Partition: c.Partition, First: lag.Offset(first), Last: lag.Offset(last), Reason: c.reason()})
}

// reason says why records are doubtful.
func (c *Claim) reason() lag.OutcomeReason {
	if c.Judged == nil {
		return lag.OutcomeNotRead
	}
	return c.Judged.Reason
}
