package tracker

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// setAges fills in how long ago the next unread record was appended.
//
// For a record that arrived while the partition was being read, the source is the history of the log end
// offset. That is accurate to one sweep interval, and after a few minutes to an eighth of the age. For an
// earlier record, or one in a gap of over two intervals, the source is the broker's time index. That is
// accurate to a second or a sixteenth of the age, if timestamps are in order. An age that is rougher than
// both two intervals and an eighth is unknown, because it could cross a lag objective that the group meets.
func setAges(r *lag.GroupPartitionView, s *stateInputs, h *history, at time.Time, period time.Duration) {
	position := s.position()
	switch {
	case s.committed >= s.highWatermark:
		r.HWMLagFor, r.LSOLagFor = lag.KnownInt(time.Duration(0)), lag.KnownInt(time.Duration(0))
		return
	case position >= s.highWatermark || h == nil:
		return
	}
	age, known := h.age(position, at, period)
	if !known {
		return
	}
	if !r.Recordless {
		r.HWMLagFor = lag.KnownInt(age)
	}
	if s.found.onlyMarkers() && s.beforeOpenTransaction() {
		if next, known := h.age(s.lastStable, at, period); known { // the open transaction has the next record
			r.HWMLagFor = lag.KnownInt(next)
		}
	}
	if position < s.lastStable && r.Readable != lag.KnownInt(lag.Count(0)) {
		r.LSOLagFor = lag.KnownInt(age)
	}
}

// discountMarker keeps the age of a transaction marker out of the time lags. Most consumers leave the
// last marker uncommitted, so a single offset has no time lag until it is known to be a record.
// An age within the accuracy of a time lag stays, so that a busy group's series has no gaps.
//
// An offset is known to be a record if it arrived alone, or if a Fetch has shown that.
func discountMarker(r *lag.GroupPartitionView, s *stateInputs, a arrivals, period time.Duration) {
	const accuracyPeriods = 2
	single := s.lastStable-s.position() == 1
	fetched := s.found.whole || s.found.all > 0 || s.recordAhead
	r.OneRecord = single && a.endsInRecord && r.HasUnread
	if fetched || a.endsInRecord {
		return // it is known what the last offset holds
	}
	if single && r.HWMLagFor.OrZero() > accuracyPeriods*period {
		r.LSOLagFor = lag.OptionalInt[time.Duration]{}
		r.HWMLagFor = lag.OptionalInt[time.Duration]{}
		r.MayBeMarker = true
	}
}
