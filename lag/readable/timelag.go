package readable

import (
	"math"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/logtime"
)

// setAges fills in how long ago the next unread record was appended.
//
// For a record that arrived while the partition was being read, the source is the history of the log end
// offset. That is accurate to one sweep interval, and after a few minutes to an eighth of the age. For an
// earlier record, or one in a gap of over two intervals, the source is the broker's time index. That is
// accurate to a second or a sixteenth of the age, if timestamps are in order. An age that is rougher than
// both two intervals and an eighth is unknown, because it could cross a lag objective that the group meets.
func setAges(r *lag.GroupPartitionView, s *Range, times logtime.Topic) {
	position := s.Position()
	switch {
	case s.Committed >= s.HighWatermark:
		r.HWMLagFor, r.LSOLagFor = lag.KnownInt(time.Duration(0)), lag.KnownInt(time.Duration(0))
		return
	case position >= s.HighWatermark:
		return
	}
	age, known := times.Age(r.Partition, position)
	if !known {
		return
	}
	if !r.Recordless {
		r.HWMLagFor = lag.KnownInt(age)
	}
	if s.Found.onlyMarkers() && s.beforeOpenTransaction() {
		if next, known := times.Age(r.Partition, s.LastStable); known { // the open transaction has the next record
			r.HWMLagFor = lag.KnownInt(next)
		}
	}
	if position < s.LastStable && r.Readable != lag.KnownInt(lag.Count(0)) {
		r.LSOLagFor = lag.KnownInt(age)
	}
}

// skipEmpty moves the time lags past the markers, aborted records and gaps at the start of the lag, and
// counts those in Empty.
func (l *Lag) skipEmpty(r *lag.GroupPartitionView, s *Range, times logtime.Topic) {
	next := s.Position()
	if readableFrom := l.fetched().readableFrom; readableFrom > next {
		noneAborted := s.Found.All == s.Found.Committed && s.Found.Committed > 0
		if noneAborted || !s.ReadUncommitted {
			next = readableFrom
		}
		if age, known := times.Age(r.Partition, readableFrom); known && r.LSOLagFor.IsKnown() {
			r.LSOLagFor = lag.KnownInt(min(age, r.LSOLagFor.OrZero()))
			if noneAborted {
				r.HWMLagFor = r.LSOLagFor
			}
		}
	}
	r.Empty = uint32(min(max(0, next-max(r.Committed.OrZero(), s.LogStart)), math.MaxUint32))
}

// DiscountMarker keeps the age of a transaction marker out of the time lags. Most consumers leave the
// last marker uncommitted, so a single offset has no time lag until it is known to be a record.
// An age within the accuracy of a time lag stays, so that a busy group's series has no gaps.
//
// An offset is known to be a record if it arrived alone, or if a Fetch has shown that.
func (l *Lag) DiscountMarker(r *lag.GroupPartitionView, s *Range, period time.Duration) {
	const accuracyPeriods = 2
	single := s.LastStable-s.Position() == 1
	fetched := s.Found.Whole || s.Found.All > 0 || s.RecordAhead
	r.OneRecord = single && l.arrivals.endsInRecord && r.HasUnread
	if fetched || l.arrivals.endsInRecord {
		return // it is known what the last offset holds
	}
	if single && r.HWMLagFor.OrZero() > accuracyPeriods*period {
		r.LSOLagFor = lag.OptionalInt[time.Duration]{}
		r.HWMLagFor = lag.OptionalInt[time.Duration]{}
		r.MayBeMarker = true
	}
}
