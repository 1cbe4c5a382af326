package tracker

import "github.com/lso-exporter/lso-exporter/lag"

const (
	// fetchRetry is the number of sweeps to wait after a Fetch was refused or could
	// not be decoded.
	fetchRetry = 60

	// maxFollowed is the readable lag beyond which new records are no longer fetched
	// just to be counted.
	maxFollowed = 100
)

// fetchTracker accumulates what consecutive fetches found after a group's position.
type fetchTracker struct {
	from, until    lag.Offset // the range that was read
	committed, all lag.Count
	requested      uint64 // sweep of the last request; 0: never
	retry          uint64 // no request before this sweep
	large          bool
	short          bool // the last response did not reach the end of the range
	unstable       bool // the range was above the last stable offset
	// uncountable is where a Fetch proved a record, but could not count. Another would fail in the same way.
	uncountable lag.OptionalInt[lag.Offset]
}

// found is what fetches found between a group's position and the end of fetchEnd.
type found struct {
	// committed counts the records that a read_committed consumer gets. all includes the records of
	// aborted and open transactions.
	committed, all lag.Count
	// whole means that the entire range was read.
	whole bool
}

// onlyMarkers reports whether the range is known to hold no record at all.
func (f found) onlyMarkers() bool { return f.whole && f.all == 0 }

// fetchEnd returns the end of the range to fetch. Only a read_uncommitted group
// can have something to read at or above the last stable offset.
func (s *stateInputs) fetchEnd() (end lag.Offset, unstable bool) {
	if s.readUncommitted && s.position() >= s.lastStable {
		return s.highWatermark, true
	}
	return s.lastStable, false
}

// covers reports whether the remembered range still applies to the group.
func (m *fetchTracker) covers(s *stateInputs) bool {
	end, unstable := s.fetchEnd()
	if m.from != s.position() || m.unstable != unstable {
		return false // the group or the last stable offset has moved
	}
	return m.from < m.until && m.until <= end
}

// next returns the offset at which the next Fetch starts.
func (m *fetchTracker) next(s *stateInputs) lag.Offset {
	if m.covers(s) {
		return m.until
	}
	return s.position()
}

// record applies a Fetch if the Fetch starts at the group's position or continues the remembered
// range. It reports whether the Fetch was applied.
func (m *fetchTracker) record(f *lag.Fetch, s *stateInputs, sweep uint64) bool {
	end, unstable := s.fetchEnd()
	contiguous := f.From == s.position() || f.From == m.next(s)
	if !contiguous || f.From >= end {
		return false
	}
	switch {
	case f.Failed == "":
		if f.From == s.position() {
			*m = fetchTracker{from: f.From, unstable: unstable}
		}
		m.until, m.short, m.large = min(f.Until, end), f.Until < end, f.Large
		m.committed += f.Committed
		m.all += f.All
	case f.Committed > 0:
		m.uncountable = lag.KnownInt(f.From)
	case f.Failed == lag.MissUnauthorized, f.Failed == lag.MissOther:
		m.retry = sweep + fetchRetry
	}
	m.requested = sweep
	return true
}

// found returns what is known for the group's current position.
func (m *fetchTracker) found(s *stateInputs) found {
	if !m.covers(s) {
		return found{}
	}
	end, _ := s.fetchEnd()
	return found{committed: m.committed, all: m.all, whole: m.until == end}
}

// amongAborted reports whether fetches have found only aborted records, and have not reached their end.
func (m *fetchTracker) amongAborted(s *stateInputs) bool {
	f := m.found(s)
	if s.readUncommitted || f.whole {
		return false
	}
	return f.all > 0 && f.committed == 0
}

// wanted reports whether another Fetch would add anything. A large backlog is not
// counted: one record proves that there is something to read.
func (m *fetchTracker) wanted(s *stateInputs, sweep uint64) bool {
	end, unstable := s.fetchEnd()
	switch {
	case m.next(s) >= end, sweep < m.retry:
		return false
	case !s.recordSeen():
		return true
	case m.uncountable == lag.KnownInt(m.next(s)):
		return false // the same Fetch would fail again
	case !m.covers(s), m.amongAborted(s):
		return true // the next record has not been located
	}
	largeBacklog := m.short || m.all > maxFollowed
	return !largeBacklog && !unstable
}
