package tracker

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// partitionTracker is the state of one partition.
type partitionTracker struct {
	// The fields up to neededIn are read for every group on the partition, so they lie together.

	number int32
	// held is PartitionView.Held in the current sweep, and fetched says that this sweep has a Fetch.
	held, fetched bool

	// recordFrom is the highest offset from which a Fetch found a committed record.
	recordFrom lag.OptionalInt[lag.Offset]

	// history is nil until a group has a committed offset here. readAt is when the
	// current sweep read the LSO, and ages refer to it. needed is the lowest group
	// position since the last cleanup, and neededIn the last sweep with a group.
	history  *history
	readAt   time.Time
	needed   lag.Offset
	neededIn uint64

	// The offsets as last published, for regressions.
	logStart, lastStable, highWatermark, logEnd lag.OptionalInt[lag.Offset]
	regressions                                 lag.Regressions

	// read is when the previous sweep read the LSO, or zero if it did not. below applies
	// to the interval that starts then.
	read        time.Time
	below       bool
	belowFor    time.Duration
	observedFor time.Duration
	// The parts of both that the topic's totals include.
	addedBelowFor, addedObservedFor time.Duration

	stall lag.Stall

	// blocker is nil while no transaction was found to hold the partition.
	blocker *blockerTracker
	holder  *holder
	ending  endingTracker
	// flowed is the time since the last holder in which the LSO moved without a stall.
	flowed time.Duration
	// ordinary means that the last view had an ongoing transaction here, within its usual duration.
	ordinary bool
}

// observe applies one partition of a sample and returns its view. If the offsets are
// inconsistent, it returns false and a view without offsets.
func (m *partitionTracker) observe(p *lag.Partition, ended time.Time, period time.Duration) (lag.PartitionView, bool) {
	view := lag.PartitionView{Number: p.Number, Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, Replicas: p.Replicas, InSync: p.InSync, Preferred: p.Preferred}
	consistent := view.SetOffsets(p)
	m.countRegressions(&view)

	lso, read := view.LastStable.Get()
	if !read {
		m.closeInterval(ended, period)
		return view, consistent
	}
	at := p.LastStable.Within.Answered
	m.readAt, m.fetched = at, len(p.Fetches) > 0
	m.recordFetches(p.Fetches, lso)
	m.closeInterval(at, period)
	hwm, _ := view.HighWatermark.Get()
	m.read, m.below = at, lso < hwm
	m.stall.Observe(lso, view.LogStart, m.below, at)

	view.Below, view.BelowFor, view.ObservedFor = m.below, m.belowFor, m.observedFor
	view.StalledFor = m.stall.Lasted(at)
	return view, consistent
}

// recordFetches keeps what one group's Fetch proves for all groups further behind.
func (m *partitionTracker) recordFetches(fetches []lag.Fetch, lso lag.Offset) {
	if m.recordFrom.OrZero() >= lso {
		m.recordFrom = lag.OptionalInt[lag.Offset]{} // the log was truncated
	}
	for _, f := range fetches {
		if f.Committed > 0 && f.From < lso {
			m.recordFrom = lag.KnownInt(max(m.recordFrom.OrZero(), f.From))
		}
	}
}

// hasRecordFrom reports whether a committed record was seen at or after an offset.
func (m *partitionTracker) hasRecordFrom(offset lag.Offset) bool {
	return m != nil && m.recordFrom.IsKnown() && offset <= m.recordFrom.OrZero()
}

// countRegressions counts the offsets that decreased and stores the new values.
func (m *partitionTracker) countRegressions(v *lag.PartitionView) {
	for _, o := range []struct {
		last  *lag.OptionalInt[lag.Offset]
		now   lag.OptionalInt[lag.Offset]
		count *uint64
	}{
		{&m.logStart, v.LogStart, &m.regressions.LogStart},
		{&m.lastStable, v.LastStable, &m.regressions.LastStable},
		{&m.highWatermark, v.HighWatermark, &m.regressions.HighWatermark},
		{&m.logEnd, v.LogEnd, &m.regressions.LogEnd},
	} {
		if !o.now.IsKnown() {
			continue
		}
		if o.last.IsKnown() && o.now.OrZero() < o.last.OrZero() {
			*o.count++
		}
		*o.last = o.now
	}
	v.Regressions = m.regressions
}

// closeInterval ends the interval that the previous sweep started, if any. An interval
// longer than three periods counts as unobserved.
func (m *partitionTracker) closeInterval(at time.Time, period time.Duration) {
	if !m.read.IsZero() {
		if d := at.Sub(m.read); d > 0 && d <= lag.IntervalPeriods*period {
			m.observedFor += d
			if m.below {
				m.belowFor += d
			}
		}
	}
	m.read = time.Time{}
}
