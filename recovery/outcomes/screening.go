package outcomes

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// A screening finds the open transactions of a partition that began before its last leader election.
// Only those can cover the records of a transaction that lost its marker.
//
// Most partitions of a healthy cluster have an open transaction at any moment, so a screening reads no log.
// It cannot find a transaction that had ended before the view, or whose first records retention has deleted.
type screening struct {
	of *check
	// lastStable is the LSO in the view. The transaction there can end before its producers are described.
	lastStable int64

	// spanning has the start offsets of the transactions, ascending.
	spanning []int64
	err      error
}

func newScreening(c *check) *screening {
	return &screening{of: c, lastStable: int64(c.after.lastStable)}
}

// runScreenings sends one request to each leader. It describes the producers only of the partitions
// whose LSO precedes the election.
func runScreenings(ctx context.Context, client logread.Client, batch []*screening) {
	if len(batch) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, batchTimeout)
	defer cancel()
	cluster, err := logread.Frugal(client).Connect(ctx)
	if err != nil {
		for _, s := range batch {
			s.err = err
		}
		return
	}
	var partitions, spanned []logread.TopicPartition
	for _, s := range batch {
		partitions = append(partitions, s.of.place.TopicPartition)
	}
	elections := cluster.LastElections(ctx, partitions)
	for _, s := range batch {
		election := elections[s.of.place.TopicPartition]
		s.err = election.Err
		if s.err == nil && s.lastStable < election.Offset {
			s.spanning, spanned = []int64{s.lastStable}, append(spanned, s.of.place.TopicPartition)
		}
	}
	described := cluster.Producers(ctx, spanned...)
	for _, s := range batch {
		if tp := s.of.place.TopicPartition; len(s.spanning) > 0 {
			s.addOpen(described[tp], elections[tp].Offset)
		}
	}
}

// addOpen adds the open transactions that start before an offset.
func (s *screening) addOpen(producers logread.Producers, before int64) {
	s.err = producers.Err
	for _, p := range producers.ByID {
		if start := p.CurrentTxnStartOffset; start > s.lastStable && start < before {
			s.spanning = append(s.spanning, start)
		}
	}
	slices.Sort(s.spanning)
}

func (f *Finder) recordScreenings(batch []*screening) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, s := range batch {
		s.apply(f.now)
	}
}

// apply records a screening in its check. An election alone justifies no ticket, so a check that is not
// possible just ends.
func (s *screening) apply(now time.Time) {
	c := s.of
	c.readAt = now
	impossible := errors.Is(s.err, logread.ErrNoAccess) || errors.Is(s.err, collector.ErrAPIMissing) || now.Sub(c.dueSince) >= checkLimit
	switch {
	case s.err != nil && !impossible:
		c.state = checkFailed
	case s.err != nil, len(s.spanning) == 0:
		c.state = checkDone
	default:
		c.kind, c.state, c.open = ofSpanning, checkAwaitsMarker, s.spanning
	}
}
