package outcomes

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
)

// claim is a transaction whose marker must be compared with its proof or intent.
type claim struct {
	restore.Claim
	place place
	// end has no Result while the transaction is open.
	end    lag.EndedHang
	seen   time.Time // the last view with its partition
	queued bool
	// provenBefore is the offset before which a read of the hang has decided on all its records.
	provenBefore int64
	// awaitedReceipt means that an unproven result has been held back once.
	awaitedReceipt bool

	// The last audit, the partition's offsets before it, and the time until the next.
	at      time.Time
	offsets [2]lag.OptionalInt[lag.Offset]
	pause   time.Duration
}

// claims follows transactions from their proof or intent until their result is final.
type claims struct {
	byPlace map[place][]*claim
	// intents has the IDs of the last view. The value is the time of the last failed search for
	// an intent's partition, or zero once it has a claim.
	intents map[string]time.Time
	cluster string // of the last view that had one
}

// find returns the claim on a transaction, or nil.
func (cs *claims) find(at place, key proof.Key) *claim {
	return slicesx.Find(cs.byPlace[at], func(c *claim) bool { return c.Key == key })
}

// add returns the claim on a transaction, which it creates if necessary.
func (cs *claims) add(at place, key proof.Key, now time.Time) *claim {
	if c := cs.find(at, key); c != nil {
		return c
	}
	if cs.byPlace == nil {
		cs.byPlace = make(map[place][]*claim)
	}
	c := &claim{Claim: restore.Claim{Key: key, TopicID: at.topicID}, place: at, seen: now}
	cs.byPlace[at] = append(cs.byPlace[at], c)
	return c
}

// all returns the claims by partition and start offset.
func (cs *claims) all() []*claim {
	all := slices.Concat(slices.Collect(maps.Values(cs.byPlace))...)
	slices.SortFunc(all, func(a, b *claim) int { return a.Key.Compare(b.Key) })
	return all
}

// observe applies a view, queues the audits that are due and returns the claims that it forgets.
func (cs *claims) observe(view *lag.View) (forgotten []*claim) {
	now := view.Ended
	if cluster, known := view.Cluster.Get(); known {
		cs.cluster = cluster.ID
		cs.addIntents(view)
	}
	if len(cs.byPlace) == 0 {
		return nil
	}
	eachPartition(view, func(at place, p *lag.PartitionView) {
		for _, c := range cs.byPlace[at] {
			c.observe(p, now)
		}
	})
	for at, list := range cs.byPlace {
		cs.byPlace[at] = slices.DeleteFunc(list, func(c *claim) bool {
			c.seen = cmp.Or(c.seen, now) // it is older than the first view
			// A sidecar's scope can move away from records that only this exporter knows of.
			if c.seen != now && c.pending() && at.cluster == cs.cluster && view.Failure == "" && now.Sub(c.at) >= max(c.pause, time.Minute) {
				c.queued = true
			}
			expired := c.expired(now, at.cluster == cs.cluster)
			if expired {
				forgotten = append(forgotten, c)
			}
			return expired
		})
		if len(cs.byPlace[at]) == 0 {
			delete(cs.byPlace, at)
		}
	}
	return forgotten
}

// addIntents adds a claim for each new intent on a partition of the view.
func (cs *claims) addIntents(view *lag.View) {
	if len(view.Intents)+len(cs.intents) == 0 {
		return
	}
	before := cs.intents
	cs.intents = make(map[string]time.Time)
	var wanted []string
	for _, id := range view.Intents {
		failed, known := before[id]
		if !known || !failed.IsZero() && view.Ended.Sub(failed) >= time.Minute {
			failed, wanted = view.Ended, append(wanted, id)
		}
		cs.intents[id] = failed
	}
	announced := restore.ParseAnnouncements(wanted)
	if len(announced) == 0 {
		return
	}
	eachPartition(view, func(at place, _ *lag.PartitionView) {
		for _, i := range announced.In(at.cluster, at.topicID, at.TopicPartition) {
			c := cs.add(at, proof.KeyIn(at.TopicPartition, i.ProducerID, i.StartOffset), view.Ended)
			c.reopen()
			cs.intents[i.ID] = time.Time{}
		}
	})
}

// reopen discards a result that new proof or an intent can improve on.
func (c *claim) reopen() {
	if c.end.Result == lag.HangMarked || c.end.Result == lag.HangUnproven {
		c.Reopen()
		c.end = lag.EndedHang{}
	}
}

// pending reports whether the transaction has ended, and its result can still change.
func (c *claim) pending() bool { return c.end.Result != "" && !c.end.Result.Final() }

func (c *claim) expired(now time.Time, ofThisCluster bool) bool {
	switch {
	case c.end.Result.Final():
		return now.Sub(c.end.Since) >= resultLasts
	case c.pending() && ofThisCluster:
		return false
	}
	return now.Sub(c.seen) > forgetAfter
}

// observe applies the claim's partition in a view.
func (c *claim) observe(p *lag.PartitionView, now time.Time) {
	c.seen = now
	if logStart, known := p.LogStart.Get(); known && p.LastStable.IsKnown() && !endedIn(p, lag.Offset(c.StartOffset)) {
		c.OpenLogStart = int64(logStart)
	}
	if c.queued || now.Sub(c.at) < c.pause {
		return
	}
	offsets := [2]lag.OptionalInt[lag.Offset]{p.LogStart, p.HighWatermark}
	switch {
	case c.end.Result == "" && endedIn(p, lag.Offset(c.StartOffset)):
		c.end = c.named(lag.EndedHang{Result: lag.HangUnchecked, Since: now})
	case !c.pending():
		return
	// Copies and an accepted loss both write to the partition. Compaction moves no offset.
	case c.end.Result == lag.HangUndelivered && c.end.Failure == "" && offsets == c.offsets && now.Sub(c.at) < longestPause:
		return
	}
	c.queued, c.offsets = true, offsets
}

// endedIn reports whether a partition no longer shows an open transaction at an offset.
func endedIn(p *lag.PartitionView, start lag.Offset) bool {
	if b := p.Blocker; b != nil && b.OpenStarts != nil {
		return !slices.Contains(b.OpenStarts, start)
	}
	if b := p.Blocker; b != nil && b.Producer.OrZero().Start == lag.KnownInt(start) {
		return false // retention moves the LSO past an open transaction
	}
	lso, read := p.LastStable.Get()
	return read && lso > start
}

// named completes a result with the claim's identity.
func (c *claim) named(end lag.EndedHang) lag.EndedHang {
	end.Topic, end.Partition, end.ProducerID, end.Start = c.Topic, c.Partition, c.ProducerID, lag.Offset(c.StartOffset)
	end.TopicID = c.TopicID
	return end
}

// ended returns the results for a view.
func (cs *claims) ended() (list []lag.EndedHang) {
	for _, c := range cs.all() {
		if c.end.Result != "" && c.place.cluster == cs.cluster {
			list = append(list, c.end)
		}
	}
	return list
}

// An audit is one check of a claim. It works on a copy, so it needs no lock.
type audit struct {
	of   *claim
	copy restore.Claim
	end  lag.EndedHang
	err  error
	took time.Duration
}

// queued returns the audits that are due, those that have waited longest first.
func (cs *claims) queued() (due []*audit) {
	for _, c := range cs.all() {
		if c.queued {
			due = append(due, &audit{of: c, copy: c.Claim})
		}
	}
	slices.SortStableFunc(due, func(a, b *audit) int { return a.of.at.Compare(b.of.at) })
	return due
}

// runAudits sets the result or the error of the audits that it can begin within batchTimeout, and returns
// those. The others stay queued.
func runAudits(ctx context.Context, client logread.Client, audits []*audit, kept func(place, proof.Key) *proof.Set) []*audit {
	cluster, err := logread.Frugal(client).Connect(ctx)
	if err != nil {
		for _, a := range audits {
			a.err = err
		}
		return audits
	}
	auditor, first := restore.NewAuditor(ctx, cluster), time.Now()
	for i, a := range audits {
		began := time.Now()
		if began.Sub(first) > batchTimeout {
			return audits[:i]
		}
		limited, cancel := context.WithTimeout(ctx, lag.LongestCheck)
		if a.err = limited.Err(); a.err == nil {
			a.end, a.err = auditor.Audit(limited, &a.copy, kept(a.of.place, a.copy.Key))
		}
		cancel()
		a.took = time.Since(began)
	}
	return audits
}

// awaitReceipt holds back a claim's first unproven result until the next audit. repair records the
// operator's answer just after its marker, and this audit can have fallen between the two.
func (a *audit) awaitReceipt() {
	c := a.of
	if a.err != nil || c.awaitedReceipt {
		return
	}
	if a.end.Result == lag.HangUnproven && c.end.Result == lag.HangUnchecked {
		c.awaitedReceipt = true
		a.copy.Reopen()
		a.end = c.end
		a.end.Failure = ""
	}
}

// apply records an audit in its claim, and reports whether the result has changed. A failure
// keeps the last result.
func (a *audit) apply(now time.Time) (changed bool) {
	c := a.of
	c.queued, c.at = false, now
	if a.err != nil {
		c.end.Failure = a.err.Error()
		c.pause = nextPause(c.pause)
		return false
	}
	c.Claim, c.pause = a.copy, max(auditPause, auditShare*a.took)
	if a.end.Result == lag.HangUnchecked && c.end.Result == lag.HangUndelivered {
		a.end.Result = lag.HangUndelivered // it stays so until the copies are found
	}
	changed = a.end.Result != c.end.Result
	a.end.Since = c.end.Since
	if changed {
		a.end.Since = now
	}
	c.end = c.named(a.end)
	return changed
}
