package evidence

import (
	"context"
	"time"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// This file finds the start of the transactions that got a COMMIT marker in a period, but began before
// it. The leader has an index of aborted transactions only, so this takes a backward read.

const (
	// lookbackBytes is how far the backward read continues beyond the longest transaction, and beyond
	// each record that it finds. Records can carry older timestamps than the time of their write.
	lookbackBytes = 512 << 10
	// shortPeriod is a number of offsets that is always cheap enough to list its producers.
	shortPeriod = 100_000
)

// startOfCommitted returns the offset of the oldest record that is still unmarked at first, the first
// offset since a time, and whose marker can be a wrong COMMIT marker. Without one, it returns first.
func startOfCommitted(ctx context.Context, log *logread.Partition, first int64, since time.Time) (int64, error) {
	from, err := log.EpochStart(ctx, log.LeaderEpoch()) // no later record has lost a marker
	if from < 0 || from > first {
		from = first
	}
	if err != nil || from <= log.LogStart {
		return first, err
	}
	earliest, err := log.OffsetAt(ctx, since.Add(-longestTransaction).UnixMilli()-maxSkewMs)
	if err != nil {
		return first, err
	}
	// Reading the period shows whose records matter. That only pays if the period is the shorter read.
	wanted := producerSet{all: true, except: make(map[int64]bool)}
	if log.HighWatermark-first <= max(from-earliest, shortPeriod) {
		if wanted, err = committers(ctx, log, first); err != nil || wanted.empty() {
			return first, err
		}
	}
	start, left := first, lookbackBytes
	for b, err := range log.HeadersBefore(ctx, from, logread.Unlimited()) {
		switch {
		case err != nil:
			return start, err
		case b.Control():
			wanted.remove(b.ProducerID)
		case b.Transactional() && wanted.has(b.ProducerID):
			start, left = b.FirstOffset, lookbackBytes
			continue
		}
		if b.FirstOffset < earliest {
			left -= int(b.Length)
		}
		if wanted.empty() || left <= 0 {
			break
		}
	}
	return start, nil
}

// committers returns the producers whose first marker from an offset on is a COMMIT marker. It leaves
// out those that wrote their very first batch after that offset.
func committers(ctx context.Context, log *logread.Partition, from int64) (producerSet, error) {
	found := producerSet{only: make(map[int64]bool)}
	decided := make(map[int64]bool)
	for b, err := range log.Batches(ctx, from, log.HighWatermark, logread.Unlimited()) {
		switch {
		case err != nil:
			return found, err
		case !b.Transactional(), decided[b.ProducerID]:
		case b.Marker == logread.Commit:
			found.only[b.ProducerID] = true
		case b.Control(), b.ProducerEpoch == 0 && b.FirstSequence == 0 && log.Topic != offsetsTopic:
			decided[b.ProducerID] = true
		}
	}
	return found, nil
}

// A producerSet is either all producer IDs except some, or only some.
type producerSet struct {
	all          bool
	except, only map[int64]bool
}

func (s producerSet) has(id int64) bool { return s.only[id] || (s.all && !s.except[id]) }

func (s producerSet) empty() bool { return !s.all && len(s.only) == 0 }

func (s producerSet) remove(id int64) {
	delete(s.only, id)
	if s.all {
		s.except[id] = true
	}
}
