package outcomes

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// Limits of the checks after an outage.
const (
	// checkLimit is how long a check may stay due or fail before its partition is left out.
	checkLimit = 15 * time.Minute
	// checkTurn is the time after which a batch begins no further scan, so that a new hang gets its
	// outcome before its page stops waiting.
	checkTurn = 10 * time.Second
)

// A reading is one read of a check. It works on a copy, so it needs no lock.
type reading struct {
	of     *check
	window evidence.Window
	// stable means that no transaction was open at window.Until, so that the scan ends there.
	stable bool
	// overdue means that the check has reached checkLimit, so that no further read follows.
	overdue bool
	// repeated means that the window is what an earlier reading has left.
	repeated bool
	// until is the offset at which the scan ends. It is 0 until the partition is located.
	until int64

	// survived is the offset before which the log is the same as before the absence.
	survived int64
	writers  writers
	evidence.Scan
	err error
}

// writers is what a reading has found out about a partition's producers.
type writers int

const (
	// plain: none is known to use transactions.
	plain writers = iota
	transactional
	// hidden: they cannot be read, and nothing shows that the cluster has transactions at all.
	hidden
)

func newReading(c *check, now time.Time) *reading {
	r := &reading{of: c, overdue: now.Sub(c.dueSince) >= checkLimit, survived: int64(c.before.highWatermark)}
	if c.after.known {
		r.survived = min(r.survived, int64(c.after.highWatermark))
	}
	r.window.Until = int64(c.after.highWatermark)
	if c.after.leaderEpoch > c.before.leaderEpoch {
		r.window.LeaderEpoch = int32(c.after.leaderEpoch)
	}
	switch {
	case c.rest != nil:
		r.window, r.until = *c.rest, c.restUntil
		r.repeated = true
	case len(c.open) > 0:
		r.window = evidence.Window{From: slices.Min(c.open), Until: slices.Max(c.open) + 1, Starts: slices.Clone(c.open)}
		r.repeated = true
	case c.before.known:
		r.window.From, r.window.MarkedFrom = int64(c.before.lastStable), int64(c.before.highWatermark)
		r.stable = c.after.known && c.after.lastStable == c.after.highWatermark
	}
	r.window.Limits = evidence.Bounded
	if c.kind.ofPast() {
		r.writers = transactional
	}
	if r.overdue && c.readAt.Before(c.dueSince) {
		r.err = logread.ErrBudget // its turn has not come in time
	}
	return r
}

// located reports whether the window begins at the LSO before the outage, or continues an earlier one.
func (r *reading) located() bool { return r.repeated || (r.of.before.known && !r.truncated()) }

// runReadings reads a batch, and returns the part of it that has had its turn.
func runReadings(ctx context.Context, client logread.Client, batch []*reading) []*reading {
	due := slices.DeleteFunc(slices.Clone(batch), func(r *reading) bool { return r.err != nil })
	if len(due) == 0 {
		return batch
	}
	ctx, cancel := context.WithTimeout(ctx, batchTimeout)
	defer cancel()
	cluster, err := logread.Frugal(client).Connect(ctx)
	if err != nil {
		for _, r := range due {
			r.err = err
		}
		return batch
	}
	due = slices.DeleteFunc(due, func(r *reading) bool { return r.dropIfDeleted(ctx, cluster) })
	findTruncations(ctx, cluster, due)
	findWriters(ctx, cluster, due)
	began := time.Now()
	var suspects []*evidence.Stretch
	for n, r := range batch {
		if r.writers == transactional {
			r.err = r.scan(ctx, cluster)
		}
		suspects = append(suspects, r.Suspects...)
		if time.Since(began) >= checkTurn {
			batch = batch[:n+1]
			break
		}
	}
	evidence.Decide(ctx, cluster, suspects)
	return batch
}

// dropIfDeleted reports whether the topic is deleted. The offsets of its successor show no truncation.
func (r *reading) dropIfDeleted(ctx context.Context, cluster *logread.Cluster) bool {
	deleted := cluster.Deleted(ctx, r.of.place.Topic, r.of.place.topicID)
	if deleted {
		r.survived = math.MaxInt64
	}
	return deleted
}

// findWriters determines which partitions need a scan. A missing coordinators' log does not rule out
// transactions, because some brokers hide it.
func findWriters(ctx context.Context, cluster *logread.Cluster, batch []*reading) {
	batch = slices.DeleteFunc(slices.Clone(batch), func(r *reading) bool {
		return r.err != nil || r.writers == transactional || r.of.kind == ofFailover || r.of.place.Topic == evidence.StateTopic
	})
	var partitions []logread.TopicPartition
	for _, r := range batch {
		partitions = append(partitions, r.of.place.TopicPartition)
	}
	described := cluster.Producers(ctx, partitions...)
	unused := sync.OnceValue(func() bool { return showsNoTransactions(ctx, cluster) })
	for _, r := range batch {
		producers := described[r.of.place.TopicPartition]
		seen := r.repeated || r.of.hadTransaction()
		unreadable := errors.Is(producers.Err, logread.ErrNoAccess) || errors.Is(producers.Err, collector.ErrAPIMissing)
		switch {
		case unreadable && !seen && unused():
			r.writers = hidden
		case producers.Err != nil:
			r.err = producers.Err
		case seen, producers.Transactional():
			r.writers = transactional
		}
	}
}

// showsNoTransactions reports that the cluster has no coordinators' log, and lists no transactional ID.
func showsNoTransactions(ctx context.Context, cluster *logread.Cluster) bool {
	if !cluster.Absent(ctx, evidence.StateTopic) {
		return false
	}
	listed, err := ledger.Read(ctx, cluster)
	return err == nil && len(listed.Producers) == 0
}

// scan reads the window, up to the read limit.
func (r *reading) scan(ctx context.Context, cluster *logread.Cluster) error {
	log, err := r.locate(ctx, cluster)
	if err != nil {
		return err
	}
	r.until = cmp.Or(r.until, log.HighWatermark)
	log.HighWatermark = min(log.HighWatermark, r.until)
	r.window.Until = cmp.Or(r.window.Until, log.HighWatermark)
	var unlocated error
	if !r.located() {
		r.window.MarkedFrom = min(r.window.MarkedFrom, r.survived)
		r.window.From, unlocated = evidence.StartBefore(ctx, log, log.LeaderEpoch())
	}
	r.Scan, err = r.window.Scan(ctx, log)
	if r.Rest != nil && !r.overdue {
		err = nil // the next turn continues
	}
	return cmp.Or(err, unlocated)
}

// locate saves the three ListOffsets requests of a partition if the view's offsets suffice.
func (r *reading) locate(ctx context.Context, cluster *logread.Cluster) (*logread.Partition, error) {
	if r.stable && r.located() {
		return cluster.StablePart(r.of.place.TopicPartition, r.window.Until)
	}
	return cluster.Partition(ctx, r.of.place.TopicPartition)
}

// retries reports whether the check is read again. A missing ACL and a read limit are lasting.
func (r *reading) retries(err error, reason lag.OutcomeReason) bool {
	passing := err != nil && !errors.Is(err, logread.ErrNoAccess) && !errors.Is(err, logread.ErrBudget)
	return !r.overdue && (passing || reason == lag.OutcomeUnfinished)
}

// apply records a reading in its check. It returns the suspects whose proof a claim needs.
func (r *reading) apply(known *claims, now time.Time) (claimed []*evidence.Stretch) {
	c := r.of
	c.readAt = now
	var unread lag.OutcomeReason
	if r.err != nil {
		unread = evidence.Failure(r.err).Reason
	} else if r.Gap {
		unread = lag.OutcomeDeleted
	}
	if r.retries(r.err, unread) {
		c.state = checkFailed
		return nil
	}
	c.state = checkDone
	switch c.kind {
	case ofFailover:
		c.doubted = r.truncated()
		return nil
	case ofOutage:
		r.doubtUnread(unread, now)
	case ofPastOutage:
		if r.err != nil && !errors.Is(r.err, logread.ErrNoAccess) { // otherwise nothing shows that an abort spans the election
			c.undecided = append(c.undecided, lag.Doubt{First: lag.Offset(r.window.Start()), Last: lag.Offset(r.window.Until - 1), Reason: unread})
		}
	}
	if c.rest == nil {
		c.open = nil
	} else if len(c.open) > 0 { // an earlier part of the scan has left suspects undecided
		c.state = checkFailed
	}
	claimed = r.applyStretches(known, now)
	c.rest = nil
	if r.Rest != nil && !r.overdue {
		c.rest, c.restUntil = r.Rest, r.until
		c.state = checkDue
	}
	return claimed
}

// doubtUnread records what the check of an outage could not read. The reason is empty if it read its window.
func (r *reading) doubtUnread(reason lag.OutcomeReason, now time.Time) {
	c := r.of
	r.doubtTruncation(now)
	if reason != "" {
		c.doubt(r.window.Start(), r.window.Until-1, reason, now)
		c.outage.Unlisted = c.outage.Unlisted || !r.located() || !c.after.known
	}
	c.doubted = c.doubted || r.writers == hidden
}

func (r *reading) applyStretches(known *claims, now time.Time) (claimed []*evidence.Stretch) {
	c := r.of
	if c.kind.ofPast() {
		r.Open = nil // the views show those, so they have a check of their own
	}
	for _, s := range r.Open {
		c.state = checkAwaitsMarker
		c.open = append(c.open, s.Key().StartOffset)
	}
	for _, s := range r.Suspects {
		if s.Incomplete && r.retries(s.Err, s.Reason) {
			c.state = checkFailed
			c.open = append(c.open, s.Key().StartOffset)
			continue
		}
		// The claim on a hang or on aborted records reports an unknown outcome itself.
		hung, aborted := known.find(c.place, s.Key()) != nil, s.Marker.Type == logread.Abort
		suspicious := s.SuggestsWrongMarker(c.kind != ofPastHandover)
		followed := hung || aborted && s.Contradicted() || suspicious && c.kind.ofPast()
		switch {
		case followed:
		case s.Incomplete && c.kind == ofOutage:
			c.doubt(s.Key().StartOffset, s.LastOffset(), s.Reason, now)
		case suspicious && aborted:
			c.undecided = append(c.undecided, lag.Doubt{First: lag.Offset(s.Key().StartOffset), Last: lag.Offset(s.LastOffset()), Reason: s.Reason})
		}
		if followed || s.Contradicted() {
			claimed = append(claimed, s)
		}
	}
	return claimed
}
