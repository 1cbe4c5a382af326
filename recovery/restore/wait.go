package restore

import (
	"context"
	"time"
)

// Waiting for other transactions.
const (
	// planPatience covers the transactions of a running application such as Kafka Streams.
	planPatience = 10 * time.Second
	// A poll starts short, because markers usually arrive within milliseconds.
	firstPoll, longestPoll = 10 * time.Millisecond, 500 * time.Millisecond
)

// pause waits before the next poll, and adds that to the time already waited.
func (r *run) pause(ctx context.Context, waited *time.Duration) error {
	d := min(max(*waited, firstPoll), longestPoll)
	*waited += d
	return r.cluster.Wait(ctx, d)
}

// awaitBlockers waits for the application transactions that are open now and decide on a record.
// One that outlasts the wait is an obstacle. Later ones are not, or a busy topic would
// always have one.
func (r *run) awaitBlockers(ctx context.Context) error {
	waited := time.Duration(0)
	for _, d := range r.destinations {
		for horizon := d.next; ; {
			reason := r.blockedBefore(d, horizon)
			if reason == "" {
				break
			}
			if waited >= planPatience {
				r.plan.refuse(errorOf(reason))
				return nil
			}
			r.cluster.Report("waiting for an open transaction in %s", d)
			if err := r.pause(ctx, &waited); err != nil {
				return err
			}
			if err := d.catchUp(ctx, r.ledger); err != nil {
				return err
			}
		}
	}
	return nil
}

// blockedBefore returns why a selected record waits for an application transaction that began before
// an offset, or "".
func (r *run) blockedBefore(d *destination, horizon int64) Reason {
	for _, rec := range d.records {
		reason, t := r.blocker(d, rec)
		earlierApplication := t != nil && t.firstOffset < horizon && !t.isRestore()
		if rec.selected && earlierApplication && waits(r.reason(d, rec)) {
			return reason
		}
	}
	return ""
}

func errorOf(reason Reason) error {
	if reason == Contested {
		return ErrContested
	}
	return ErrPending
}
