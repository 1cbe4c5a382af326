package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/produce"
)

// Reasons to abort a transaction and plan again.
var (
	errConflict = errors.New("the decision on a record has changed")
	errOtherRun = errors.New("another restore wrote first")
)

// slowError ends a transaction that would not finish within its timeout, as under a quota.
type slowError struct{ feasibleBytes int64 }

func (*slowError) Error() string { return "the transaction would time out" }

// transact writes, verifies and commits one transaction.
func (r *run) transact(ctx context.Context, c *chunk) error {
	id := c.manifest.ID()
	t, err := r.writer.Init(ctx, id)
	if err != nil {
		return err
	}
	r.ledger.Add(t.ProducerID, id)
	r.own = t.ProducerID
	for _, p := range c.parts {
		p.producers.of(t.ProducerID).ofThisRun = true
	}
	defer func() { r.own = noProducer }()
	if err := r.stage(ctx, t, c); err != nil {
		const abortTimeout = 10 * time.Second
		cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
		defer cancel()
		_ = r.writer.Abort(cleanup, id) // otherwise the next run or the timeout aborts it
		return err
	}
	if err := t.Commit(ctx); err != nil {
		return fmt.Errorf("the copies may or may not have been committed; run the same command again: %w", err)
	}
	r.plan.Executed = true // the records count as delivered once the next read finds the COMMIT marker
	return nil
}

// stage does everything that precedes the commit.
func (r *run) stage(ctx context.Context, t *produce.Transaction, c *chunk) error {
	if err := r.write(ctx, t, c); err != nil {
		return err
	}
	for _, p := range c.parts {
		if err := r.verify(ctx, p); err != nil {
			return err
		}
	}
	if !r.abortDue {
		return nil
	}
	if err := r.abortOriginals(ctx); err != nil {
		return err
	}
	if slices.ContainsFunc(r.saved, func(s *saved) bool { return s.fate != markedAbort }) {
		return errConflict
	}
	return nil
}

// write produces each partition's records in their original order.
func (r *run) write(ctx context.Context, t *produce.Transaction, c *chunk) error {
	var partitions []logread.TopicPartition
	for _, p := range c.parts {
		partitions = append(partitions, p.TopicPartition)
	}
	if err := t.Begin(ctx, partitions...); err != nil {
		return err
	}
	began := time.Now()
	sent, sentBytes := 0, int64(0)
	for _, p := range c.parts {
		batch := r.writer.NewBatch(p.config.MaxBatchBytes)
		for left := p.records; len(left) > 0; left = left[batch.Len():] {
			if err := r.checkPace(time.Since(began), sentBytes, c.bytes); err != nil {
				return err
			}
			r.cluster.Report("restoring to %s: %d of the transaction's %d records are written", p, sent, c.count)
			bytes, err := p.fill(batch, left)
			if err == nil {
				p.end, err = t.Send(ctx, p.TopicPartition, batch)
			}
			if err != nil {
				return err
			}
			sent += batch.Len()
			sentBytes += bytes
		}
	}
	return nil
}

// fill replaces a batch's content with the first of some records, and returns their size.
func (p *part) fill(batch *produce.Batch, records []*record) (bytes int64, err error) {
	batch.Reset()
	for _, rec := range records {
		content, err := rec.of.backup.Reread(rec.line())
		if err != nil {
			return 0, err
		}
		if hashContent(content.Record, p.config) != rec.content {
			return 0, errors.New("the backup changed while it was in use")
		}
		if !batch.Add(content.Record, content.Codec) {
			break
		}
		bytes += rec.line().Length
	}
	return bytes, nil
}

// checkPace gives up early if writing would take more than half the transaction timeout.
// The other half is for verification. It judges after a tenth, which outlasts the burst
// that a quota allows, and proposes a size that takes a quarter.
func (r *run) checkPace(elapsed time.Duration, sent, total int64) error {
	timeout := r.writer.Timeout
	if sent == 0 || elapsed < timeout/10 {
		return nil
	}
	perSecond := float64(sent) / elapsed.Seconds()
	if float64(total)/perSecond <= timeout.Seconds()/2 {
		return nil
	}
	return &slowError{int64(perSecond * timeout.Seconds() / 4)}
}

// verify reads everything between the plan and the last copy, and decides on each record
// again. Later writes need no check, because they follow the copies in the log.
func (r *run) verify(ctx context.Context, p *part) error {
	p.HighWatermark = max(p.HighWatermark, p.end) // all replicas have acknowledged the copies
	if err := p.read(ctx, r.ledger, p.end); err != nil {
		return err
	}
	if own := p.open[r.own]; own == nil || own.firstOffset < p.planned || own.copied < len(p.records) {
		return fmt.Errorf("%s has lost records during the restore: check its replicas, then run the same command again", p)
	}
	for producer, offset := range p.lastCopy {
		if producer != r.own && offset >= p.planned {
			return errOtherRun
		}
	}
	if slices.ContainsFunc(p.records, func(rec *record) bool { return r.reason(p.destination, rec) != "" }) {
		return errConflict
	}
	return nil
}

// abortOriginals lets the caller write the ABORT markers, and reads how the transactions
// really ended. The intents come first: after a kill, they lead the next run to the records.
func (r *run) abortOriginals(ctx context.Context) error {
	if err := r.announce(ctx); err != nil {
		return err
	}
	r.Abort()
	r.abortDue = false
	for _, d := range r.destinations {
		if err := d.catchUp(ctx, r.ledger); err != nil {
			return err
		}
	}
	return nil
}
