package tracker

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/readable"
)

// fetchCandidate is a wanted fetch with its priority.
type fetchCandidate struct {
	readable.NextFetch
	priority fetchPriority
}

// A fetchPriority orders the fetches of a sweep. The lowest goes first.
type fetchPriority uint8

const (
	urgentFetch fetchPriority = iota // a live group's state is unknown until it returns
	ordinaryFetch
	// Only Policy.FetchEarly wants an early fetch. A large group can cause thousands, which must delay no other group's page.
	urgentEarlyFetch
	earlyFetch
)

// fairSweeps keeps urgent fetches from starving the others, because a sweep may not have time for all.
// In one of this many sweeps, only a committed offset's first fetch can be urgent.
const fairSweeps = 4

// WantFetches returns the fetches that show whether a waiting group has records to read. They are in the order
// of their priority, and then those that were requested longest ago come first. WantFetches does not modify
// the tracker.
func (t *Tracker) WantFetches(s *lag.Sample) []lag.WantedFetch {
	var candidates []fetchCandidate
	consider := func(u *unread) {
		if c, wanted := t.fetchFor(s, u); wanted {
			candidates = append(candidates, c)
		}
	}
	stalled := t.stalledTopics(s)
	waiting := t.readers(s, func(topic string, r topicReader) bool {
		return stalled[topic] || r.limits != lag.Limits{} || t.mayWait(r.before)
	})
	t.eachUnread(s, waiting, consider)
	t.eachUncommitted(s, consider)
	slices.SortFunc(candidates, func(a, b fetchCandidate) int {
		// The highest offset goes first: a record there is also unread by every group at a lower offset.
		return cmp.Or(cmp.Compare(a.priority, b.priority), cmp.Compare(a.Requested, b.Requested),
			strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(b.From, a.From))
	})
	wants := make([]lag.WantedFetch, len(candidates))
	for i, c := range candidates {
		wants[i] = c.WantedFetch
	}
	return slices.Compact(wants)
}

// stalledTopics returns the topics with a partition whose LSO has been stalled for Settings.StalledAfter.
func (t *Tracker) stalledTopics(s *lag.Sample) map[string]bool {
	stalled := make(map[string]bool)
	var u unread
	for i := range s.Topics {
		topic := &s.Topics[i]
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			lsoBelowHWM := u.locate(p, 0) && u.view.LastStable != u.view.HighWatermark
			if lsoBelowHWM && t.stalls.StalledFor(topic, p, &u.view) >= t.settings.StalledAfter {
				stalled[topic.Name] = true
				break
			}
		}
	}
	return stalled
}

// mayWait reports whether a group can need a fetch on a topic that is not stalled. It is a cheap filter,
// so that fetchFor need not run for every partition of every group. m may be nil.
func (t *Tracker) mayWait(m *topicCommitsTracker) bool {
	if m == nil {
		return false
	}
	// m is from before the sample, which can add up to IntervalPeriods to a wait.
	nearlyLate := t.settings.StillAfter - lag.IntervalPeriods*t.settings.Period
	for i := range m.partitions {
		p := &m.partitions[i]
		if p.records.BeginsEmpty() || p.waited+p.unassigned >= nearlyLate {
			return true
		}
	}
	return false
}

// fetchFor returns the fetch that a group needs on one partition, if any.
func (t *Tracker) fetchFor(sample *lag.Sample, u *unread) (c fetchCandidate, wanted bool) {
	var m commitTracker // a copy, advanced to the sample
	if u.commit != nil {
		m = *u.commit
		m.observe(u.committed, &sample.Ended, t.settings.Period)
	}
	early := !t.hasReasonToFetch(u, &m)
	if early && (m.waited+m.excused == 0 || !t.reachesLimits(u)) {
		return c, false
	}
	s := readable.RangeAt(u.committed, &u.view)
	s.ReadUncommitted = u.readUncommitted
	if c.NextFetch, wanted = t.records.NextFetch(&m.records, s, u.topic, u.partition.Number); !wanted {
		return c, false
	}
	decidesState := u.live && !c.RecordSeen
	yieldsToOthers := c.Requested != 0 && t.records.Sweep()%fairSweeps == 0
	switch urgent := decidesState && !yieldsToOthers; {
	case early && urgent:
		c.priority = urgentEarlyFetch
	case early:
		c.priority = earlyFetch
	case urgent:
		c.priority = urgentFetch
	default:
		c.priority = ordinaryFetch
	}
	return c, true
}

// hasReasonToFetch reports whether a group's lag on a partition is worth a Fetch. The lag of a group that
// commits regularly is usually not, unless the partition is stalled.
func (t *Tracker) hasReasonToFetch(u *unread, m *commitTracker) bool {
	late := u.waitForFetch(m) >= t.settings.StillAfter
	// If the fetches so far found no record, every sweep fetches what was appended since. The producer
	// may be aborting all its transactions.
	foundNoRecords := m.records.FoundNoRecords(u.position)
	return late || foundNoRecords || t.stalls.StalledFor(u.topic, u.partition, &u.view) >= t.settings.StalledAfter
}

// waitForFetch returns how long a group has waited on a partition, for the decision to fetch.
//
// The time in which the group had left the topic usually counts. It does not count for offsets that the
// group has abandoned, or that it was never seen to use, because healthy clusters have many of those.
// Unused offsets with a lag so small that it may be only markers do get their Fetch.
func (u *unread) waitForFetch(m *commitTracker) time.Duration {
	moreThanMarkers := u.view.LastStable.OrZero()-u.position > lag.MostMarkers
	oldBacklog := u.readership == lag.ReadershipUnwitnessed && moreThanMarkers
	if oldBacklog || u.readership == lag.ReadershipAbandoned {
		return m.waited
	}
	return m.waited + m.unassigned
}

// eachUncommitted calls f for each partition without a committed offset on
// which records have arrived.
func (t *Tracker) eachUncommitted(s *lag.Sample, f func(*unread)) {
	for i := range s.Groups {
		tracked := t.groups[s.Groups[i].Name]
		if tracked == nil {
			continue
		}
		for key, m := range tracked.uncommitted {
			topic := s.Topic(key.Topic)
			unreadInLastSweep := m.unread && m.read.Equal(tracked.read)
			if topic == nil || !unreadInLastSweep {
				continue
			}
			u := unread{topic: topic, live: true, commit: m}
			if t.settings.Policy.FetchEarly(s.Groups[i].Name) != (lag.Limits{}) && !t.records.DeniesRead(topic) {
				u.limits = lag.Limits{Offsets: 1} // such a partition has no lag to compare with the limits
			}
			if u.locate(topic.Partition(key.Partition), m.committed) {
				f(&u)
			}
		}
	}
}
