// Package readable finds out whether a group's lag holds a record that the group can read, and how old that
// record is. Offsets alone do not show that, because a lag can consist of transaction markers and aborted
// records. The evidence is a Fetch, or without the Read ACL the way in which the lag grows.
package readable

import (
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/internal/table"
	"github.com/lso-exporter/lso-exporter/lag/logtime"
)

// Tracker has what the fetches of one group prove for all groups. Each committed offset has its own [Lag].
type Tracker struct {
	times  *logtime.Tracker
	topics table.Table[access, partition]
}

// access is the state of one topic.
type access struct {
	// readDenied means that the last Fetch was denied. The Read ACL covers all partitions.
	readDenied bool
}

// partition is the state of one partition.
type partition struct {
	// recordFrom is the highest offset from which a Fetch found a committed record.
	recordFrom lag.OptionalInt[lag.Offset]
	fetched    bool // this sweep has a Fetch
}

// New returns a tracker without state.
func New(times *logtime.Tracker) *Tracker { return &Tracker{times: times} }

// Observe applies a sample's fetches to its partitions.
func (t *Tracker) Observe(view *lag.View, s *lag.Sample) {
	t.topics.Follow(s)
	for i := range view.Topics {
		topic, tracked := &view.Topics[i], t.topics.Topic(view.Topics[i].Name)
		for j := range topic.Partitions {
			fetches := s.Topics[i].Partitions[j].Fetches
			tracked.State.observeFetches(fetches)
			if lso, known := topic.Partitions[j].LastStable.Get(); known {
				tracked.Partitions[j].recordFetches(fetches, lso)
			}
		}
	}
}

// observeFetches applies what the fetches of one partition show about the Read ACL.
func (m *access) observeFetches(fetches []lag.Fetch) {
	for i := range fetches {
		switch fetches[i].Failed {
		case lag.MissUnauthorized:
			m.readDenied = true
		case "":
			m.readDenied = false
		}
	}
}

// recordFetches keeps what one group's Fetch proves for all groups further behind.
func (m *partition) recordFetches(fetches []lag.Fetch, lso lag.Offset) {
	m.fetched = len(fetches) > 0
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
func (m *partition) hasRecordFrom(offset lag.Offset) bool {
	return m != nil && m.recordFrom.IsKnown() && offset <= m.recordFrom.OrZero()
}

// Topic gives access to one topic while its view is being built.
type Topic struct {
	Times logtime.Topic

	tracked *table.Topic[access, partition]
	sampled *lag.Topic
	sweep   uint64
}

// Topic returns a topic of the sample that was observed last.
func (t *Tracker) Topic(view *lag.View, sampled *lag.Topic) Topic {
	return Topic{t.times.Topic(view, sampled), t.topics.Topic(sampled.Name), sampled, t.topics.Sweep()}
}

// TopicID returns a topic's last known ID, even if the last sample lacks it.
func (t *Tracker) TopicID(name string) lag.TopicID { return t.topics.Topic(name).ID() }

// DeniesRead reports whether the last Fetch on a topic of the next sample was denied.
func (t *Tracker) DeniesRead(topic *lag.Topic) bool {
	tracked := t.topics.Continued(topic)
	return tracked != nil && tracked.State.readDenied
}

// Sweep returns the number of samples so far.
func (t *Tracker) Sweep() uint64 { return t.topics.Sweep() }

// NextFetch is a Fetch that would add to what is known about a lag.
type NextFetch struct {
	lag.WantedFetch
	Requested  uint64 // the sweep that last fetched for this committed offset; 0: none
	RecordSeen bool   // the Fetch can only count further records
}

// NextFetch returns the Fetch for a range in the next sample, if one would add anything.
func (t *Tracker) NextFetch(l *Lag, s Range, topic *lag.Topic, number int32) (next NextFetch, wanted bool) {
	f := l.fetched()
	s.Found, s.RecordAhead = f.found(&s), t.topics.Continued(topic).Partition(number).hasRecordFrom(s.Position())
	if !f.wanted(&s, t.Sweep()+1) {
		return next, false
	}
	_, unstable := s.fetchEnd()
	return NextFetch{Requested: f.requested, RecordSeen: s.RecordSeen(), WantedFetch: lag.WantedFetch{
		Topic: topic.Name, Partition: number, From: f.next(&s), Large: f.large && f.from == s.Position(),
		Uncommitted: unstable, PassAborted: !s.ReadUncommitted,
	}}, true
}
