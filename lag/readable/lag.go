package readable

import "github.com/lso-exporter/lso-exporter/lag"

// Lag is what is known about the records after one committed offset. The zero value knows nothing.
// AfterCommit and ForgetEmptyRange modify nothing that a copy shares.
type Lag struct {
	fetches  *fetched // nil before the first Fetch
	arrivals arrivals
}

// fetched returns a copy of what fetches have found.
func (l *Lag) fetched() fetched {
	if l.fetches == nil {
		return fetched{}
	}
	return *l.fetches
}

// AfterCommit applies a change of the committed offset.
func (l *Lag) AfterCommit() {
	l.arrivals = l.arrivals.afterCommit()
	l.ForgetEmptyRange()
}

// ForgetEmptyRange forgets which offsets just after the group's position hold no record.
func (l *Lag) ForgetEmptyRange() {
	if f := l.fetches; f != nil && (f.emptyUntil != 0 || f.readableFrom != 0) {
		l.fetches = &fetched{fetchTracker: f.fetchTracker}
	}
}

// ApplyFetches applies a sweep's fetches on a partition, and completes the range with their results.
func (l *Lag) ApplyFetches(s *Range, topic *Topic, number int32) {
	tracked := topic.tracked.Partition(number)
	var fetches []lag.Fetch
	if tracked.fetched {
		fetches = topic.sampled.Partition(number).Fetches
	}
	fetched := l.fetched()
	for i := range fetches {
		f, none := &fetches[i], fetched.found(s).Committed == 0
		if !fetched.record(f, s, topic.sweep) {
			continue
		}
		if none && f.Committed > 0 {
			fetched.readableFrom = f.From + lag.Offset(f.Empty)
		}
		l.fetches = new(fetched)
	}
	s.Found, s.RecordAhead = fetched.found(s), tracked.hasRecordFrom(s.Position())
	noRecordInRange := !s.RecordSeen() || fetched.amongAborted(s)
	followsEmptyRange := fetched.covers(s) && fetched.from <= max(s.Committed, fetched.emptyUntil)
	if noRecordInRange && followsEmptyRange {
		l.fetches.emptyUntil = fetched.until
	}
	s.GapWasEmpty = l.fetched().emptyUntil >= s.LogStart
}

// ImpliesRecord applies a sweep's offsets, and reports whether they must stand in for a Fetch and
// show a record.
func (l *Lag) ImpliesRecord(s *Range, p *lag.PartitionView) bool {
	g := growth{position: s.Position(), highWatermark: s.HighWatermark, before: s.Before, lastStable: s.LastStable, stalled: p.StalledFor > 0}
	return l.arrivals.observe(g) && s.Found == Found{}
}

// ForgetEnd is for a position that was never committed. Starting at the HWM does not show that the group
// reads up to the HWM.
func (l *Lag) ForgetEnd() { l.arrivals.wasAtEnd = false }

// Describe fills in what a row's lag holds, and how old that is.
func (l *Lag) Describe(row *lag.GroupPartitionView, s *Range, topic *Topic) {
	if s.Found.Whole && s.Position() < s.LastStable {
		row.Readable = lag.KnownInt(s.Found.Committed)
		lsoMoved := s.Before != 0 && s.Before != s.LastStable
		grows := lsoMoved || l.arrivals.steady()
		row.ReadableExpires = s.Found.All > maxFollowed && s.RecordSeen() && grows
		row.Recordless = s.Found.All == 0 && s.LastStable == s.HighWatermark
		if s.Found.Committed == 0 {
			l.fetches.readableFrom = l.fetches.emptyUntil
		}
	}
	topic.Times.Keep(row.Partition, s.Position())
	setAges(row, s, topic.Times)
	l.skipEmpty(row, s, topic.Times)
	row.HasUnread, row.RecordSeen = !s.NothingReadable(), s.RecordSeen()
	row.OnlyAborted = s.Found.All > 0 && !row.RecordSeen
	row.Checking = l.fetches != nil && l.fetches.amongAborted(s) && topic.sweep >= l.fetches.retry
	row.ReachesEnd, row.StopsShort = l.arrivals.reachesEnd, l.arrivals.stopsShort()
}

// MayBeAborted reports whether one aborted transaction could explain the whole lag.
func (l *Lag) MayBeAborted(s *Range) bool {
	grewSteadily := s.RecordImplied && l.arrivals.grew == steadyInput
	return !s.RecordSeen() && !l.arrivals.endsInRecord && !grewSteadily
}

// SawDeletedRecord reports whether an earlier Fetch has found a record between the committed offset and the
// present log start.
func (l *Lag) SawDeletedRecord(s *Range) bool {
	f := l.fetched()
	return f.committed > 0 && f.from >= s.Committed && f.readableFrom < s.LogStart
}

// NextRecord returns the first offset after the markers and aborted records at a position, if a Fetch has
// found a committed record there. Otherwise it returns the position.
func (l *Lag) NextRecord(position lag.Offset) lag.Offset {
	if f := l.fetched(); f.committed > 0 {
		return max(position, f.readableFrom)
	}
	return position
}

// BeginsEmpty reports whether the lag is known to begin with offsets that hold no record.
func (l *Lag) BeginsEmpty() bool { return l.fetches != nil && l.fetches.emptyUntil > 0 }

// FoundNoRecords reports whether all fetches from a position on have found nothing to read.
func (l *Lag) FoundNoRecords(position lag.Offset) bool {
	f := l.fetched()
	return f.emptyUntil > position && f.emptyUntil == f.until
}
