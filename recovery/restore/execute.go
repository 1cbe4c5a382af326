package restore

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/recovery/produce"
)

const (
	// patience is how long a run that has started waits for one transaction. It exceeds
	// the default transaction.timeout.ms and the coordinator's delay in enforcing it.
	patience = 75 * time.Second
	// grace is how long another run may write nothing before it counts as interrupted.
	grace = 5 * time.Second
	// maxFenced ends a run whose transactions keep being aborted.
	maxFenced = 3
	// maxBackoff separates two runs that have aborted because of each other.
	maxBackoff = time.Second
)

// execute copies the records in as few transactions as possible. It tries all at once.
// After repeated conflicts it halves the size, so that a busy topic still finishes: each
// conflict also removes a record from the plan.
func (r *run) execute(ctx context.Context) error {
	for _, d := range r.destinations {
		d.todo = slices.Clone(d.records)
	}
	limit := int64(math.MaxInt64)
	conflicts, fenced := 0, 0
	for {
		c, err := r.nextChunk(ctx, limit)
		if err != nil {
			return err
		}
		if c.count == 0 {
			return r.conclude(ctx)
		}
		err = r.transact(ctx, c)
		slow, tooSlow := errors.AsType[*slowError](err)
		switch {
		case err == nil && limit < math.MaxInt64/2:
			limit += limit/2 + 1
		case err == nil:
		case tooSlow:
			limit = slow.feasibleBytes
		case errors.Is(err, errOtherRun):
			if err := r.cluster.Wait(ctx, rand.N(maxBackoff)); err != nil {
				return err
			}
		case errors.Is(err, errConflict):
			conflicts++
			if conflicts > 1 {
				limit = c.bytes / 2
			}
		case produce.Fenced(err) && fenced < maxFenced:
			fenced++
			limit = c.bytes / 2 // it may have timed out
		default:
			return explain(err)
		}
	}
}

// conclude ends a run that has nothing left to copy.
func (r *run) conclude(ctx context.Context) error {
	if r.abortDue {
		if err := r.abortOriginals(ctx); err != nil {
			return explain(err)
		}
	}
	r.writeReceipts(ctx) // first, because an unfinished intent makes the next run get here again
	return r.finishIntents(ctx)
}

// nextChunk waits until the partitions have no open restore, and returns the next records
// to copy. It is empty once none is left.
func (r *run) nextChunk(ctx context.Context, limit int64) (*chunk, error) {
	for waited := time.Duration(0); ; {
		c := &chunk{limit: limit}
		var blocked Reason
		for _, d := range r.destinations {
			if len(d.todo) == 0 || c.full {
				continue
			}
			if err := r.exclude(ctx, d); err != nil {
				return nil, err
			}
			if reason := r.pick(d, c); reason != "" {
				blocked = reason
			}
		}
		if c.count > 0 || blocked == "" {
			return c, nil
		}
		if waited >= patience {
			return nil, errorOf(blocked)
		}
		r.cluster.Report("waiting for open transactions that write the same keys")
		if err := r.pause(ctx, &waited); err != nil {
			return nil, err
		}
	}
}

// pick adds a partition's next records to a chunk, and drops those that need no copy from
// its list. It returns a reason if a record has to wait.
func (r *run) pick(d *destination, c *chunk) (blocked Reason) {
	kept := d.todo[:0] // in place, because the list can have millions of records
	examined := 0
	for _, rec := range d.todo {
		reason := r.reason(d, rec)
		if rec.selected && reason == "" && !c.admit(d, rec) {
			break
		}
		examined++
		if rec.selected && waits(reason) {
			blocked = reason
		}
		if rec.mayGetCopy(reason) {
			kept = append(kept, rec)
		}
	}
	d.todo = d.todo[examined-len(kept):]
	copy(d.todo, kept)
	admitted := d.todo[:len(kept)]
	if blocked != "" {
		admitted = slices.DeleteFunc(slices.Clone(admitted), func(rec *record) bool { return waits(r.reason(d, rec)) })
	}
	if len(admitted) > 0 {
		c.parts = append(c.parts, &part{destination: d, records: admitted, planned: d.next})
	}
	return blocked
}

// exclude reads a partition until no restore has an open transaction there. It aborts one
// that has stopped writing. If that run is alive after all, its commit fails.
func (r *run) exclude(ctx context.Context, d *destination) error {
	lastCopy := int64(-1)
	for idle := time.Duration(0); ; {
		if err := d.catchUp(ctx, r.ledger); err != nil {
			return err
		}
		var others []int64
		for producer, t := range d.open {
			if !t.isRestore() || r.aborts(d, producer) {
				continue
			}
			others = append(others, producer)
			if d.lastCopy[producer] > lastCopy {
				lastCopy, idle = d.lastCopy[producer], 0
			}
		}
		switch {
		case len(others) == 0:
			return nil
		case idle >= patience:
			return ErrPending
		case idle >= grace:
			if err := r.abortRuns(ctx, others); err != nil {
				return explain(err)
			}
		}
		r.cluster.Report("waiting for an open restore in %s", d)
		if err := r.pause(ctx, &idle); err != nil {
			return err
		}
	}
}

func (r *run) abortRuns(ctx context.Context, producers []int64) error {
	if err := r.ledger.Update(ctx); err != nil {
		return err
	}
	for _, producer := range producers {
		if entry := r.ledger.Producers[producer]; entry.Ongoing() {
			if err := r.writer.Abort(ctx, entry.ID); err != nil {
				return err
			}
		}
	}
	return nil
}
