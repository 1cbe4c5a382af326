package outcomes

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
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
	kind checkKind
	// outage is nil unless the kind is ofOutage.
	outage *outage
	state  checkState
	// open has the start offsets of the transactions that remain after the first read.
	open []int64
	// rest is what the next read continues with, or nil. It ends at the high watermark restUntil, so that
	// a busy partition cannot keep it going.
	rest      *evidence.Window
	restUntil int64
	// dueSince is when the check last became due, and readAt when it was last read.
	dueSince, readAt time.Time

	// claims follow the transactions that hang, or that got a wrong marker.
	claims  []*claim
	doubted bool
	// undecided has the aborted records of unknown outcome that no outage lists yet.
	undecided []lag.Doubt
	// truncated means proof that an election has removed records.
	truncated bool
}

// checkKind is what a check reads, and whom it tells.
type checkKind int

const (
	// ofOutage covers every transaction of a partition that a view has missed. Its outage reports the result.
	ofOutage checkKind = iota
	// ofFailover only looks for a truncation.
	ofFailover
	// ofElection asks which open transactions began before the last election, and then becomes ofSpanning.
	ofElection
	// ofSpanning covers only those transactions. Most are healthy, so it becomes part of an outage only
	// if one of unknown outcome is aborted.
	ofSpanning
	// ofPastOutage covers the ended transactions around an election that no view has shown, and before which
	// the partition can have had no leader. An aborted one of unknown outcome gets a claim, so that an operator's
	// answer settles it for the next exporter too.
	ofPastOutage
	// ofPastHandover is like ofPastOutage for an election as in a rolling restart, which is no reason for doubt.
	ofPastHandover
)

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
	// failovers become outages if their log turns out to be truncated.
	failovers []*check
	// elections are the unfinished checks of all other kinds.
	elections []*check
}

// observe applies a view, and returns the results for it.
func (all *outages) observe(view *lag.View, known *claims) (results []lag.OutageCheck) {
	now := view.Ended
	for _, a := range all.absences.observe(view) {
		if a.mayHaveLostMarker() {
			all.add(a, now)
			continue
		}
		if a.mayBeTruncated() {
			all.failovers = append(all.failovers, &check{absence: *a, kind: ofFailover, dueSince: now})
		}
		if a.mayCoverLostMarker() {
			all.elections = append(all.elections, &check{absence: *a, kind: ofElection, dueSince: now})
		}
		if a.mayHaveAbortedHang() {
			all.elections = append(all.elections, &check{absence: *a, kind: ofPastOutage, dueSince: now})
		}
	}
	all.advanceFailovers(view, known)
	all.advanceElections(view, known)
	all.notePast(&view.PastLog)
	all.list = slices.DeleteFunc(all.list, func(o *outage) bool {
		finished, expired := o.Pending == 0 && now.Sub(o.pendingAt) > resultLasts, now.Sub(o.Returned) > forgetAfter
		if expired {
			all.outlast(o)
		}
		return finished || expired || o.checks[0].place.cluster != all.absences.cluster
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

func (all *outages) advanceFailovers(view *lag.View, known *claims) {
	for _, c := range all.failovers {
		c.advance(view, known)
		if c.doubted {
			all.add(&c.absence, view.Ended)
		}
	}
	all.failovers = slices.DeleteFunc(all.failovers, func(c *check) bool { return c.state == checkDone || c.place.cluster != all.absences.cluster })
}

func (all *outages) advanceElections(view *lag.View, known *claims) {
	awaited := make(map[place][]int64)
	for _, c := range slices.Backward(all.elections) {
		c.advance(view, known)
		all.reportUndecided(c, view.Ended)
		if c.state != checkAwaitsMarker {
			continue
		}
		// A leader that keeps changing must not pile up checks of the same transactions.
		repeated := slicesx.ContainsAll(awaited[c.place], c.open)
		unwatched := view.Ended.Sub(c.since) > forgetAfter && view.Complete() && partitionAt(view, c.place) == nil
		if repeated || unwatched {
			c.state = checkDone
		}
		awaited[c.place] = append(awaited[c.place], c.open...)
	}
	all.elections = slices.DeleteFunc(all.elections, func(c *check) bool { return c.state == checkDone || c.place.cluster != all.absences.cluster })
}

// reportUndecided moves the undecided records of a check to an outage, so that all partitions share one ticket.
func (all *outages) reportUndecided(c *check, now time.Time) {
	if len(c.undecided) == 0 {
		return
	}
	result := all.add(&c.absence, now)
	result.state = checkDone
	for _, d := range c.undecided {
		result.doubt(int64(d.First), int64(d.Last), d.Reason, now)
	}
	c.undecided = nil
}

// outlast continues the checks of an expired outage whose transactions are still open.
func (all *outages) outlast(o *outage) {
	for _, c := range o.checks {
		if c.state == checkAwaitsMarker {
			all.elections = append(all.elections, &check{absence: c.absence, kind: ofSpanning, state: c.state, open: c.open, readAt: c.readAt})
		}
	}
}

// add begins the check of a returned partition, and returns it.
func (all *outages) add(a *absence, now time.Time) *check {
	if n := len(all.list); n == 0 || a.since.After(all.list[n-1].Returned) {
		all.count++
		all.list = append(all.list, &outage{OutageCheck: lag.OutageCheck{ID: all.count, Began: a.since}})
	}
	o := all.list[len(all.list)-1]
	o.Returned, o.pendingAt = now, now
	if len(o.checks) == 0 || a.lastRead.Before(o.LastRead) {
		o.LastRead = a.lastRead
	}
	c := &check{absence: *a, outage: o, dueSince: now}
	if a.idle() {
		c.state = checkDone
	}
	o.checks = append(o.checks, c)
	if len(o.Partitions) < maxListed {
		o.Partitions = append(o.Partitions, lag.ReturnedPartition{Topic: a.place.Topic, Partition: a.place.Number})
	}
	return c
}

// unfinished returns the checks of every kind that are not done.
func (all *outages) unfinished() (checks []*check) {
	for _, o := range all.list {
		checks = append(checks, o.checks...)
	}
	return slices.DeleteFunc(slices.Concat(checks, all.failovers, all.elections), func(c *check) bool { return c.state == checkDone })
}

// due returns up to a batch of the checks that must be read. Those that have waited longest come first,
// so that a long scan delays no other.
func (all *outages) due() []*check {
	batch := slices.DeleteFunc(all.unfinished(), func(c *check) bool { return c.state != checkDue || c.kind == ofElection })
	slices.SortStableFunc(batch, func(a, b *check) int { return a.readAt.Compare(b.readAt) })
	return batch[:min(len(batch), batchSize)]
}

// unscreened returns the checks of the kind ofElection that are due. They share their requests, so they need
// no batches.
func (all *outages) unscreened() []*check {
	return slices.DeleteFunc(slices.Clone(all.elections), func(c *check) bool { return c.state != checkDue || c.kind != ofElection })
}

// tally counts the partitions by result. Those that have not returned are pending.
func (o *outage) tally(away *absences) {
	counts := make(map[lag.OutageResult]int)
	pending := make(map[string]bool)
	o.Open = 0
	for _, c := range o.checks {
		result := c.result()
		counts[result]++
		if result != lag.OutageChecking {
			continue
		}
		pending[c.place.Topic] = true
		if c.state == checkAwaitsMarker || c.has("") {
			o.Open++
		}
	}
	for _, a := range away.current {
		if !a.since.After(o.Returned) {
			counts[lag.OutageChecking]++
			pending[a.place.Topic] = true
		}
	}
	o.PendingTopics = slices.Sorted(maps.Keys(pending))
	o.Intact, o.Damaged = counts[lag.OutageIntact], counts[lag.OutageDamaged]
	o.Unchecked, o.Pending = counts[lag.OutageUnchecked], counts[lag.OutageChecking]
}

// has reports whether a claim has one of some results.
func (c *check) has(results ...lag.HangResult) bool {
	return slices.ContainsFunc(c.claims, func(k *claim) bool { return slices.Contains(results, k.end.Result) })
}

func (c *check) result() lag.OutageResult {
	switch {
	case c.truncated, c.has(lag.HangExposed, lag.HangUndelivered, lag.HangDelivered, lag.HangAccepted, lag.HangDeleted):
		return lag.OutageDamaged
	case c.state != checkDone, c.has("", lag.HangUnchecked):
		return lag.OutageChecking
	case c.doubted, c.has(lag.HangUnproven, lag.HangOffsetsAborted):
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
// Proof from before the return does not count, because the outage can have lost a later marker.
func (c *check) handOver(known *claims) {
	for _, k := range known.byPlace[c.place] {
		if at := slices.Index(c.open, k.StartOffset); at >= 0 && k.provenBefore >= max(int64(c.after.highWatermark), k.StartOffset+1) {
			c.open = slices.Delete(c.open, at, at+1)
			c.claims = append(c.claims, k)
		}
	}
}

// doubt records that a range of offsets stays unchecked.
func (c *check) doubt(first, last int64, reason lag.OutcomeReason, now time.Time) {
	c.doubted = true
	c.list(lag.Doubt{First: lag.Offset(first), Last: lag.Offset(max(first, last)), Reason: reason}, now)
}

// recordRemoval records proof that an election has removed a range of offsets.
func (c *check) recordRemoval(first, last int64, now time.Time) {
	c.truncated = true
	c.list(lag.Doubt{First: lag.Offset(first), Last: lag.Offset(last), Reason: lag.OutcomeTruncated, Removed: true}, now)
}

// list adds a range of the check's partition to its outage. Removed offsets come first, so that the
// outage's alert names them and the limit keeps them.
func (c *check) list(d lag.Doubt, now time.Time) {
	d.Topic, d.Partition = c.place.Topic, c.place.Number
	o := c.outage
	o.DoubtedAt, o.pendingAt = now, now
	if slices.Contains(o.Doubts, d) {
		return
	}
	at := slices.IndexFunc(o.Doubts, func(other lag.Doubt) bool { return d.Removed && !other.Removed })
	if at < 0 {
		at = len(o.Doubts)
	}
	o.Doubts = slices.Insert(slices.Clone(o.Doubts), at, d) // earlier views hold the old list
	if len(o.Doubts) > maxListed {
		o.Doubts = o.Doubts[:maxListed]
		o.Unlisted = true
	}
}
