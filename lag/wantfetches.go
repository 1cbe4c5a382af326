package lag

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// WantedFetch requests the records of a partition from an offset on. A Fetch is its
// result.
type WantedFetch struct {
	Topic     string
	Partition int32
	From      Offset // below the last stable offset of the sample, unless Uncommitted
	Large     bool   // a response of the usual size was too small before

	// Uncommitted requests a read_uncommitted Fetch. From is then at or above the
	// last stable offset, and Fetch.All counts records below the high watermark.
	Uncommitted bool
	// PassAborted asks for further requests if the response has only aborted records.
	PassAborted bool
	// AnyRecord ends those requests once any committed record is found, even if it is not the next one.
	AnyRecord bool
}

// fetchCandidate is a wanted fetch with its priority.
type fetchCandidate struct {
	WantedFetch
	urgent    bool   // the state of a live group depends on it
	requested uint64 // sweep of the last request
}

// fairSweeps is how often urgent fetches that were served before queue with all others, so that they
// starve no other fetch.
const fairSweeps = 4

// WantFetches returns the fetches that show whether a waiting group has records to
// read, most important first. Live groups of unknown state come first, then the
// fetches that have waited longest. It changes nothing.
func (t *Tracker) WantFetches(s *Sample) []WantedFetch {
	var candidates []fetchCandidate
	consider := func(u *unread) {
		if c, wanted := t.fetchFor(s, u); wanted {
			candidates = append(candidates, c)
		}
	}
	stalled := t.stalledTopics(s)
	waiting := t.readers(s, func(topic string, before *topicCommitsTracker) bool { return stalled[topic] || t.mayWait(before) })
	t.eachUnread(s, waiting, consider)
	t.eachUncommitted(s, consider)
	slices.SortFunc(candidates, func(a, b fetchCandidate) int {
		switch {
		case a.urgent && !b.urgent:
			return -1
		case b.urgent && !a.urgent:
			return 1
		}
		// The highest position goes first: a record there serves all lower positions.
		return cmp.Or(cmp.Compare(a.requested, b.requested), strings.Compare(a.Topic, b.Topic),
			cmp.Compare(a.Partition, b.Partition), cmp.Compare(b.From, a.From))
	})
	wants := make([]WantedFetch, len(candidates))
	for i, c := range candidates {
		wants[i] = c.WantedFetch
	}
	return slices.Compact(wants)
}

// stalledTopics returns the topics that have a partition with a long enough stall for a fetch.
func (t *Tracker) stalledTopics(s *Sample) map[string]bool {
	stalled := make(map[string]bool)
	var u unread
	for i := range s.Topics {
		topic := &s.Topics[i]
		tracked := t.topics[topic.Name]
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			below := u.locate(p, 0) && u.view.LastStable != u.view.HighWatermark
			if below && tracked.partition(p.Number).stalledFor(&u) >= t.settings.StalledAfter {
				stalled[topic.Name] = true
				break
			}
		}
	}
	return stalled
}

// mayWait reports whether a group can need a fetch on a topic without a stall. It spares most groups
// the visit of fetchFor to each partition. m may be nil.
func (t *Tracker) mayWait(m *topicCommitsTracker) bool {
	if m == nil {
		return false
	}
	least := t.settings.StillAfter - intervalPeriods*t.settings.Period // the next sample adds no more
	for i := range m.partitions {
		p := &m.partitions[i]
		foundNoRecords := p.fetches != nil && p.fetches.emptyUntil > 0
		if foundNoRecords || p.waited+p.unassigned >= least {
			return true
		}
	}
	return t.settings.Policy.FetchEarly
}

// fetchFor returns the fetch that one unread position needs, if any.
func (t *Tracker) fetchFor(sample *Sample, u *unread) (c fetchCandidate, wanted bool) {
	var m commitTracker
	if u.commit != nil {
		m = *u.commit
		m.observe(u.committed, &sample.Ended, t.settings.Period)
	}
	fetched := m.fetched()
	early := t.settings.Policy.FetchEarly && m.waited > 0
	waiting := early || u.waitForFetch(&m) >= t.settings.StillAfter
	// A range without records is followed in every sweep: its producer may abort everything.
	empty := fetched.emptyUntil > u.position && fetched.emptyUntil == fetched.until
	if !waiting && !empty && u.tracked.stalledFor(u) < t.settings.StalledAfter {
		return c, false
	}
	s := inputsAt(u.committed, &u.view)
	s.readUncommitted = u.readUncommitted
	s.found, s.recordAhead = fetched.found(&s), u.tracked.hasRecordFrom(u.position)
	// Every sidecar of a group would download the same aborted records. Their end matters only for the lag
	// of a group that progresses. For any other, one committed record behind them decides the state.
	anyRecord := sample.Coverage.Scoped && !fetched.progresses(&s)
	paused := anyRecord && s.recordSeen()
	onlyContinuesSearch := paused && fetched.amongAborted(&s)
	if onlyContinuesSearch || !fetched.wanted(&s, t.sweeps+1) {
		return c, false
	}
	c = fetchCandidate{requested: fetched.requested, WantedFetch: WantedFetch{
		Topic: u.topic, Partition: u.partition.Number, From: fetched.next(&s), Large: fetched.large && fetched.from == u.position,
	}}
	_, c.Uncommitted = s.fetchEnd()
	c.PassAborted = !u.readUncommitted && !paused
	c.AnyRecord = anyRecord
	decidesState := u.live && !s.recordSeen()
	yieldsToOthers := fetched.requested != 0 && t.sweeps%fairSweeps == 0
	c.urgent = decidesState && !yieldsToOthers
	return c, true
}

// waitForFetch returns the part of a wait that can justify a Fetch. Offsets that were abandoned before the
// tracker's start are common in a healthy cluster, so they get one only if their lag may be markers.
func (u *unread) waitForFetch(m *commitTracker) time.Duration {
	moreThanMarkers := u.view.LastStable.value-u.position > MostMarkers
	oldBacklog := u.readership == ReadershipUnwitnessed && moreThanMarkers
	if oldBacklog || u.readership == ReadershipAbandoned {
		return m.waited
	}
	return m.waited + m.unassigned
}

// eachUncommitted calls f for each partition without a committed offset on
// which records have arrived.
func (t *Tracker) eachUncommitted(s *Sample, f func(*unread)) {
	for i := range s.Groups {
		tracked := t.groups[s.Groups[i].Name]
		if tracked == nil {
			continue
		}
		for key, m := range tracked.uncommitted {
			topic := s.topic(key.topic)
			unreadInLastSweep := m.unread && m.read.Equal(tracked.read)
			if topic == nil || !unreadInLastSweep {
				continue
			}
			u := unread{topic: key.topic, live: true, commit: m, tracked: t.topics[key.topic].partition(key.partition)}
			if u.locate(partitionOf(topic, key.partition), m.committed) {
				f(&u)
			}
		}
	}
}
