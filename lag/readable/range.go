package readable

import "github.com/lso-exporter/lso-exporter/lag"

// Range is one group's position on one partition in one sweep, and what is known about the offsets from there on.
type Range struct {
	Committed                           lag.Offset
	LogStart, LastStable, HighWatermark lag.Offset
	Before                              lag.Offset // the LSO of the previous sweep, or 0
	ReadUncommitted                     bool       // the group reads up to the high watermark

	Found         Found
	RecordImplied bool // no Fetch has read the lag, but markers cannot explain it
	RecordAhead   bool // some Fetch found a committed record after the position
	GapWasEmpty   bool // the deleted offsets from Committed up to LogStart are known to have held no record
}

// RangeAt returns a range with only the offsets set. The partition's offsets must be known.
func RangeAt(committed lag.Offset, p *lag.PartitionView) Range {
	return Range{Committed: committed, LogStart: p.LogStart.OrZero(), LastStable: p.LastStable.OrZero(), HighWatermark: p.HighWatermark.OrZero()}
}

// Position is the next offset that the group would read.
func (s *Range) Position() lag.Offset { return max(s.Committed, s.LogStart) }

// NothingReadable reports whether it is certain that the group has nothing to read.
func (s *Range) NothingReadable() bool {
	if s.ReadUncommitted {
		end, _ := s.fetchEnd()
		onlyMarkers := s.Found.onlyMarkers() && end == s.HighWatermark
		return s.Position() >= s.HighWatermark || onlyMarkers
	}
	noneCommitted := s.Found.Whole && s.Found.Committed == 0
	return s.Position() >= s.LastStable || noneCommitted
}

// RecordSeen reports whether it is certain that the group has a record to read.
func (s *Range) RecordSeen() bool {
	if s.ReadUncommitted {
		// An open transaction has its first record at the last stable offset.
		return s.RecordAhead || s.Found.All > 0 || s.beforeOpenTransaction()
	}
	return s.RecordAhead || s.Found.Committed > 0
}

// beforeOpenTransaction reports whether the group has yet to reach a transaction that holds the last stable offset.
func (s *Range) beforeOpenTransaction() bool {
	return s.Position() < s.LastStable && s.LastStable < s.HighWatermark
}

// HasRecord reports whether a Fetch, or else the offsets, show that the lag is more than markers and aborted records.
func (s *Range) HasRecord() bool { return s.RecordSeen() || s.RecordImplied }
