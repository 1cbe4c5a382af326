package outcomes

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// maxListed limits the partitions and the ranges that an outage lists. The counts include the others.
const maxListed = 100

// An outage is the checks of partitions whose absences overlap.
type outage struct {
	lag.OutageCheck
	checks []*check
	// pendingAt is the last view in which a result could still change.
	pendingAt time.Time
}

// A check compares the markers of one returned partition with the coordinators' log.
type check struct {
	absence
	outage *outage
	state  checkState
	// open has the start offsets of the transactions that remain after the first read.
	open []int64
	// dueSince is when the check last became due, and readAt when it was last read.
	dueSince, readAt time.Time

	// claims follow the transactions that hang, or that got a wrong marker.
	claims  []*claim
	doubted bool
}

type checkState int

const (
	checkDue checkState = iota
	// checkFailed: another read may succeed.
	checkFailed
	// checkAwaitsMarker: a transaction from before the return is still open.
	checkAwaitsMarker
	checkDone
)

// outages schedules the checks, and sums up their results.
type outages struct {
	absences absences
	list     []*outage // oldest first
	count    int
}

// observe applies a view, and returns the results for it.
func (all *outages) observe(view *lag.View, known *claims) (results []lag.OutageCheck) {
	now := view.Ended
	for _, a := range all.absences.observe(view) {
		all.add(a, now)
	}
	all.list = slices.DeleteFunc(all.list, func(o *outage) bool {
		finished := o.Pending == 0 && now.Sub(o.pendingAt) > resultLasts
		return finished || now.Sub(o.Returned) > forgetAfter || o.checks[0].place.cluster != all.absences.cluster
	})
	for _, o := range all.list {
		for _, c := range o.checks {
			c.advance(view, known)
		}
		if o.Pending > 0 {
			o.pendingAt = now
		}
		o.tally(&all.absences)
		results = append(results, o.OutageCheck)
	}
	return results
}

// add begins the check of a returned partition.
func (all *outages) add(a *absence, now time.Time) {
	if n := len(all.list); n == 0 || a.since.After(all.list[n-1].Returned) {
		all.count++
		all.list = append(all.list, &outage{OutageCheck: lag.OutageCheck{ID: all.count, Began: a.since}})
	}
	o := all.list[len(all.list)-1]
	o.Returned, o.pendingAt = now, now
	c := &check{absence: *a, outage: o, dueSince: now}
	if a.idle() {
		c.state = checkDone
	}
	o.checks = append(o.checks, c)
	if len(o.Partitions) < maxListed {
		o.Partitions = append(o.Partitions, lag.ReturnedPartition{Topic: a.place.Topic, Partition: a.place.Number})
	}
}

// due returns up to a batch of the checks that must be read.
func (all *outages) due() (batch []*check) {
	for _, o := range all.list {
		for _, c := range o.checks {
			if c.state == checkDue && len(batch) < batchSize {
				batch = append(batch, c)
			}
		}
	}
	return batch
}

// tally counts the partitions by result. Those that are still without a leader are pending.
func (o *outage) tally(away *absences) {
	counts := make(map[lag.OutageResult]int)
	for _, c := range o.checks {
		counts[c.result()]++
	}
	for _, a := range away.current {
		if a.cause == leaderless && !a.since.Before(o.Began) && !a.since.After(o.Returned) {
			counts[lag.OutageChecking]++
		}
	}
	o.Intact, o.Damaged = counts[lag.OutageIntact], counts[lag.OutageDamaged]
	o.Unchecked, o.Pending = counts[lag.OutageUnchecked], counts[lag.OutageChecking]
}

func (c *check) result() lag.OutageResult {
	has := func(results ...lag.HangResult) bool {
		return slices.ContainsFunc(c.claims, func(k *claim) bool { return slices.Contains(results, k.end.Result) })
	}
	switch {
	case has(lag.HangExposed, lag.HangUndelivered, lag.HangDelivered, lag.HangAccepted, lag.HangDeleted):
		return lag.OutageDamaged
	case c.state != checkDone, has("", lag.HangUnchecked):
		return lag.OutageChecking
	case c.doubted, has(lag.HangUnproven, lag.HangOffsetsAborted):
		return lag.OutageUnchecked
	}
	return lag.OutageIntact
}

// advance makes a check due again, or ends it without another read.
func (c *check) advance(view *lag.View, known *claims) {
	now := view.Ended
	switch c.state {
	case checkFailed:
		// The pause doubles, because it equals the time that the attempts have taken so far.
		if now.Sub(c.readAt) >= max(firstPause, c.readAt.Sub(c.dueSince)) {
			c.state = checkDue
		}
	case checkAwaitsMarker:
		c.handOver(known)
		p := partitionAt(view, c.place)
		marked := p != nil && slices.ContainsFunc(c.open, func(start int64) bool { return endedIn(p, lag.Offset(start)) })
		unwatched := p == nil && now.Sub(c.readAt) >= longestPause
		if len(c.open) == 0 {
			c.state = checkDone
		} else if marked || unwatched {
			c.state = checkDue
			c.dueSince = now
		}
	}
}

// handOver leaves a hang with a proven outcome to its claim, which need not scan up to the marker.
func (c *check) handOver(known *claims) {
	for _, k := range known.byPlace[c.place] {
		if at := slices.Index(c.open, k.StartOffset); at >= 0 && k.proven {
			c.open = slices.Delete(c.open, at, at+1)
			c.claims = append(c.claims, k)
		}
	}
}

// doubt records that a range of offsets stays unchecked.
func (c *check) doubt(first, last int64, reason lag.OutcomeReason, now time.Time) {
	d := lag.Doubt{Topic: c.place.Topic, Partition: c.place.Number, First: lag.Offset(first), Last: lag.Offset(max(first, last)), Reason: reason}
	c.doubted = true
	o := c.outage
	o.DoubtedAt, o.pendingAt = now, now
	if len(o.Doubts) < maxListed && !slices.Contains(o.Doubts, d) {
		o.Doubts = append(o.Doubts, d)
	}
}
