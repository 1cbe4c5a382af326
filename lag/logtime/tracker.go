// Package logtime knows when the offsets of a partition were appended, so that a lag has an age. Its sources
// are the log end offsets that sweeps read, and timestamp lookups.
package logtime

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/internal/table"
)

// Tracker has the histories of the partitions that groups read. The zero value is ready.
type Tracker struct {
	topics    table.Table[struct{}, partition]
	trimmedIn uint64 // the sweep in which histories were last cleaned up
}

// partition is the state of one partition.
type partition struct {
	history  *history   // nil until a group has a committed offset here
	readAt   time.Time  // when the LSO was last read; ages refer to that time
	needed   lag.Offset // the lowest position of a group since the last cleanup
	neededIn uint64     // the last sweep with a group
}

// Observe extends the histories, and counts View.Skewed.
func (t *Tracker) Observe(view *lag.View, s *lag.Sample) {
	t.topics.Follow(s)
	for i := range view.Topics {
		topic, tracked := &view.Topics[i], t.topics.Topic(view.Topics[i].Name)
		for j := range topic.Partitions {
			m, p, sampled := &tracked.Partitions[j], &topic.Partitions[j], &s.Topics[i].Partitions[j]
			if p.LastStable.IsKnown() {
				m.readAt = sampled.LastStable.Within.Answered
			}
			if hasEnd := p.LogEnd.IsKnown() || p.HighWatermark.IsKnown(); hasEnd && m.history != nil {
				view.Skewed += m.history.record(sampled)
			}
		}
	}
}

// Topic gives access to the histories of one topic while its view is being built.
type Topic struct {
	tracker *Tracker
	tracked *table.Topic[struct{}, partition]
	view    *lag.View
	sampled *lag.Topic
}

// Topic returns a topic of the sample that was observed last.
func (t *Tracker) Topic(view *lag.View, sampled *lag.Topic) Topic {
	return Topic{t, t.topics.Topic(sampled.Name), view, sampled}
}

// Keep notes a group's position. The first position starts the partition's history, and the lowest one
// decides how much of it Trim keeps.
func (t Topic) Keep(number int32, position lag.Offset) {
	m := t.tracked.Partition(number)
	if m.history == nil {
		m.history = &history{}
		t.view.Skewed += m.history.record(t.sampled.Partition(number))
	}
	if m.neededIn <= t.tracker.trimmedIn {
		m.needed = position
	}
	m.neededIn, m.needed = t.tracker.topics.Sweep(), min(m.needed, position)
}

// Age returns how long ago an offset was appended, if that is accurate. The partition must be kept.
func (t Topic) Age(number int32, offset lag.Offset) (age time.Duration, known bool) {
	m := t.tracked.Partition(number)
	return m.history.age(offset, m.readAt, t.view.Period)
}

// LeastAge returns for how long an offset is known to have existed, or 0. The partition must be kept.
func (t Topic) LeastAge(number int32, offset lag.Offset) time.Duration {
	m := t.tracked.Partition(number)
	return m.history.leastAge(offset, m.readAt)
}

// LastAge returns how old an offset will be in the next sample, by the history before that sample.
func (t *Tracker) LastAge(topic *lag.Topic, p *lag.Partition, offset lag.Offset, period time.Duration) (age time.Duration, known bool) {
	m := t.topics.Continued(topic).Partition(p.Number)
	if m == nil || m.history == nil {
		return 0, false
	}
	return m.history.age(offset, p.LastStable.Within.Answered, period)
}
