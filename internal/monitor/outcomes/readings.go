package outcomes

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Limits of the checks after an outage. The brokers have just returned, and are busy catching up.
const (
	checkRequestsPerSecond = 200
	checkBytesPerSecond    = 8 << 20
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
	// located means that window.From is the LSO before the outage, or the start of a transaction.
	located bool
	// stable means that no transaction was open at window.Until, so that the scan ends there.
	stable bool
	// overdue means that the check has reached checkLimit, so that no further read follows.
	overdue bool

	evidence.Scan
	err error
}

func newReading(c *check, now time.Time) *reading {
	before, known := c.before.Get()
	after, read := c.after.Get()
	r := &reading{of: c, overdue: now.Sub(c.dueSince) >= checkLimit}
	r.window.Until = int64(after.highWatermark)
	if after.leaderEpoch > before.leaderEpoch {
		r.window.LeaderEpoch = int32(after.leaderEpoch)
	}
	truncated := read && after.highWatermark < before.highWatermark
	switch {
	case len(c.open) > 0:
		r.window = evidence.Window{From: slices.Min(c.open), Until: slices.Max(c.open) + 1, Starts: slices.Clone(c.open)}
		r.located = true
	case known && !truncated:
		r.window.From, r.window.MarkedFrom = int64(before.lastStable), int64(before.highWatermark)
		r.stable = read && after.lastStable == after.highWatermark
		r.located = true
	}
	if r.overdue && c.readAt.Before(c.dueSince) {
		r.err = logread.ErrBudget // its turn has not come in time
	}
	return r
}

// runReadings reads a batch, and returns the part of it that has had its turn.
func runReadings(ctx context.Context, client logread.Client, batch []*reading) []*reading {
	var partitions []logread.TopicPartition
	for _, r := range batch {
		if r.err == nil {
			partitions = append(partitions, r.of.place.TopicPartition)
		}
	}
	if len(partitions) == 0 {
		return batch
	}
	ctx, cancel := context.WithTimeout(ctx, batchTimeout)
	defer cancel()
	cluster, err := logread.Source{Client: client}.Connect(ctx)
	if err != nil || cluster.Absent(ctx, evidence.StateTopic) { // the first transactional producer creates it
		for _, r := range batch {
			r.err = err
		}
		return batch
	}
	producers := cluster.Producers(ctx, partitions...)
	began := time.Now()
	var suspects []*evidence.Stretch
	for n, r := range batch {
		if r.err == nil {
			r.err = r.scan(ctx, cluster, producers[r.of.place.TopicPartition])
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

// scan reads the window, unless the partition has no transactional producer.
func (r *reading) scan(ctx context.Context, cluster *logread.Cluster, producers logread.Producers) error {
	at := r.of.place
	if at.Topic == evidence.StateTopic || cluster.Deleted(ctx, at.Topic, at.topicID) {
		return nil
	}
	if producers.Err != nil || (!producers.Transactional() && len(r.window.Starts) == 0) {
		return producers.Err
	}
	log, err := r.locate(ctx, cluster)
	if err != nil {
		return err
	}
	r.window.Until = cmp.Or(r.window.Until, log.HighWatermark)
	var unlocated error
	if !r.located {
		r.window.From, unlocated = evidence.StartBefore(ctx, log, log.LeaderEpoch())
	}
	r.Scan, err = r.window.Scan(ctx, log)
	return cmp.Or(err, unlocated)
}

// locate saves the three ListOffsets requests of a partition if the view's offsets suffice.
func (r *reading) locate(ctx context.Context, cluster *logread.Cluster) (*logread.Partition, error) {
	if r.stable {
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
	if unread != "" {
		c.doubt(r.window.From, r.window.Until-1, unread, now)
	}
	c.state = checkDone
	c.open = nil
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
		hung := known.find(c.place, s.Key()) != nil // its claim reports an unknown outcome
		if s.Incomplete && !hung {
			c.doubt(s.Key().StartOffset, s.LastOffset(), s.Reason, now)
		}
		if hung || s.Contradicted() {
			claimed = append(claimed, s)
		}
	}
	return claimed
}
