package readable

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

// Found is what fetches found between a group's position and the end of fetchEnd.
type Found struct {
	// Committed counts the records that a read_committed consumer gets. All includes the records of
	// aborted and open transactions.
	Committed, All lag.Count
	// Whole means that the entire range was read.
	Whole bool
}

// onlyMarkers reports whether the range is known to hold no record at all.
func (f Found) onlyMarkers() bool { return f.Whole && f.All == 0 }

// fetchEnd returns the end of the range to fetch. Only a read_uncommitted group
// can have something to read at or above the last stable offset.
func (s *Range) fetchEnd() (end lag.Offset, unstable bool) {
	if s.ReadUncommitted && s.Position() >= s.LastStable {
		return s.HighWatermark, true
	}
	return s.LastStable, false
}

// covers reports whether the remembered range still applies to the group.
func (m *fetchTracker) covers(s *Range) bool {
	end, unstable := s.fetchEnd()
	if m.from != s.Position() || m.unstable != unstable {
		return false // the group or the last stable offset has moved
	}
	return m.from < m.until && m.until <= end
}

// next returns the offset at which the next Fetch starts.
func (m *fetchTracker) next(s *Range) lag.Offset {
	if m.covers(s) {
		return m.until
	}
	return s.Position()
}

// record applies a Fetch if the Fetch starts at the group's position or continues the remembered
// range. It reports whether the Fetch was applied.
func (m *fetchTracker) record(f *lag.Fetch, s *Range, sweep uint64) bool {
	end, unstable := s.fetchEnd()
	contiguous := f.From == s.Position() || f.From == m.next(s)
	if !contiguous || f.From >= end {
		return false
	}
	switch {
	case f.Failed == "":
		if f.From == s.Position() {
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
func (m *fetchTracker) found(s *Range) Found {
	if !m.covers(s) {
		return Found{}
	}
	end, _ := s.fetchEnd()
	return Found{Committed: m.committed, All: m.all, Whole: m.until == end}
}

// amongAborted reports whether fetches have found only aborted records, and have not reached their end.
func (m *fetchTracker) amongAborted(s *Range) bool {
	f := m.found(s)
	if s.ReadUncommitted || f.Whole {
		return false
	}
	return f.All > 0 && f.Committed == 0
}

// wanted reports whether another Fetch would add anything. A large backlog is not
// counted: one record proves that there is something to read.
func (m *fetchTracker) wanted(s *Range, sweep uint64) bool {
	end, unstable := s.fetchEnd()
	switch {
	case m.next(s) >= end, sweep < m.retry:
		return false
	case !s.RecordSeen():
		return true
	case m.uncountable == lag.KnownInt(m.next(s)):
		return false // the same Fetch would fail again
	case !m.covers(s), m.amongAborted(s):
		return true // the next record has not been located
	}
	largeBacklog := m.short || m.all > maxFollowed
	return !largeBacklog && !unstable
}

// fetched is what fetches have found after a committed offset.
type fetched struct {
	fetchTracker
	// emptyUntil is the end of a range after the offset that is known to hold no record.
	emptyUntil lag.Offset
	// readableFrom is the first offset that may hold a committed record, or 0.
	readableFrom lag.Offset
}
