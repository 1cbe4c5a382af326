// Package stall times each partition's offsets: how long the last stable offset (LSO) has been below the high
// watermark (HWM), for how long it has not moved, and how often an offset has decreased.
package stall

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/internal/table"
)

// Tracker follows the offsets of all partitions. The zero value is ready.
type Tracker struct {
	topics table.Table[totals, partition]
}

// totals are lag.TopicView.BelowSeconds and ObservedSeconds.
type totals struct{ belowSeconds, observedSeconds float64 }

// partition is the state of one partition.
type partition struct {
	// The offsets as last published, for regressions.
	logStart, lastStable, highWatermark, logEnd lag.OptionalInt[lag.Offset]
	regressions                                 lag.Regressions

	// readAt is when the LSO was last read. inInterval means that the previous sweep did that, and below
	// applies to the interval that starts then.
	readAt                time.Time
	inInterval, below     bool
	belowFor, observedFor time.Duration
	// The parts of both that the topic's totals include.
	addedBelowFor, addedObservedFor time.Duration

	stall Timer
}

// Observe fills in the times and the regressions of the view's partitions.
func (t *Tracker) Observe(view *lag.View, s *lag.Sample) {
	t.topics.Follow(s)
	for i := range view.Topics {
		topic, tracked := &view.Topics[i], t.topics.Topic(view.Topics[i].Name)
		for j := range topic.Partitions {
			tracked.Partitions[j].observe(&topic.Partitions[j], s.Topics[i].Partitions[j].LastStable.Within, view)
		}
		tracked.State.add(tracked.Partitions)
		topic.BelowSeconds, topic.ObservedSeconds = tracked.State.belowSeconds, tracked.State.observedSeconds
	}
	for _, tracked := range t.topics.All() {
		if !t.topics.Missing(tracked) {
			continue
		}
		for i := range tracked.Partitions {
			tracked.Partitions[i].closeInterval(view.Ended, view.Period)
		}
	}
}

// observe applies one partition of a view. read is the window of its LSO.
func (m *partition) observe(p *lag.PartitionView, read *lag.Window, view *lag.View) {
	m.countRegressions(p)
	lso, known := p.LastStable.Get()
	if !known {
		m.closeInterval(view.Ended, view.Period)
		return
	}
	at := read.Answered
	m.closeInterval(at, view.Period)
	m.readAt, m.inInterval, m.below = at, true, lso < p.HighWatermark.OrZero()
	m.stall.Observe(lso, p.LogStart, m.below, at)

	p.Below, p.BelowFor, p.ObservedFor = m.below, m.belowFor, m.observedFor
	p.StalledFor = m.stall.Lasted(at)
}

// closeInterval ends the interval that the previous sweep started, if any.
func (m *partition) closeInterval(at time.Time, period time.Duration) {
	if !m.inInterval {
		return
	}
	length := lag.ObservedTime(m.readAt, at, period)
	m.observedFor += length
	if m.below {
		m.belowFor += length
	}
	m.inInterval = false
}

// countRegressions counts the offsets that decreased and stores the new values.
func (m *partition) countRegressions(v *lag.PartitionView) {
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
		if lag.KnownBelow(o.now, *o.last) {
			*o.count++
		}
		*o.last = o.now
	}
	v.Regressions = m.regressions
}

// add adds what the partitions have observed since the last call. A plain sum would fall if
// a stale Metadata response omitted a partition.
func (m *totals) add(partitions []partition) {
	var below, observed time.Duration
	for i := range partitions {
		p := &partitions[i]
		below += p.belowFor - p.addedBelowFor
		observed += p.observedFor - p.addedObservedFor
		p.addedBelowFor, p.addedObservedFor = p.belowFor, p.observedFor
	}
	m.belowSeconds += below.Seconds()
	m.observedSeconds += observed.Seconds()
}

// StalledFor returns what Observe will report for a partition of the next sample. offsets are those of that
// partition, and must include the LSO.
func (t *Tracker) StalledFor(topic *lag.Topic, p *lag.Partition, offsets *lag.PartitionView) time.Duration {
	m := t.topics.Continued(topic).Partition(p.Number)
	if m == nil {
		return 0
	}
	stall, lso, at := m.stall, offsets.LastStable.OrZero(), p.LastStable.Within.Answered
	stall.Observe(lso, offsets.LogStart, lso < offsets.HighWatermark.OrZero(), at)
	return stall.Lasted(at)
}

// GrewAfter reports whether the HWM of a partition of the next view has advanced, and after which time.
func (t *Tracker) GrewAfter(topic *lag.Topic, p *lag.PartitionView) (after time.Time, grew bool) {
	m := t.topics.Continued(topic).Partition(p.Number)
	if m == nil {
		return time.Time{}, false
	}
	return m.readAt, lag.KnownBelow(m.highWatermark, p.HighWatermark)
}
