package lag

import "time"

// setAges fills in how long ago the next unread record was appended.
//
// For a record that arrived while the partition was being read, the source is the history of the log end
// offset. That is accurate to one sweep interval, and after a few minutes to an eighth of the age. For an
// earlier record, or one in a gap of over two intervals, the source is the broker's time index. That is
// accurate to a second or a sixteenth of the age, if timestamps are in order. An age that is rougher than
// both two intervals and an eighth is unknown, because it could cross a lag objective that the group meets.
func setAges(r *GroupPartitionView, s *stateInputs, h *history, at time.Time, period time.Duration) {
	position := s.position()
	switch {
	case s.committed >= s.highWatermark:
		r.HWMLagFor, r.LSOLagFor = KnownInt(time.Duration(0)), KnownInt(time.Duration(0))
		return
	case position >= s.highWatermark || h == nil:
		return
	}
	age, known := h.age(position, at, period)
	if !known {
		return
	}
	if !r.Recordless {
		r.HWMLagFor = KnownInt(age)
	}
	if s.found.onlyMarkers() && s.beforeOpenTransaction() {
		if next, known := h.age(s.lastStable, at, period); known { // the open transaction has the next record
			r.HWMLagFor = KnownInt(next)
		}
	}
	if position < s.lastStable && r.Readable != KnownInt(Count(0)) {
		r.LSOLagFor = KnownInt(age)
	}
}

// discountMarker keeps the age of a transaction marker out of the time lags. Most consumers leave the
// last marker uncommitted, so a single offset has no time lag until it is known to be a record.
// An age within the accuracy of a time lag stays, so that a busy group's series has no gaps.
//
// An offset is known to be a record if it arrived alone, or if a Fetch has shown that.
func discountMarker(r *GroupPartitionView, s *stateInputs, a arrivals, period time.Duration) {
	const accuracyPeriods = 2
	single := s.lastStable-s.position() == 1
	fetched := s.found.whole || s.found.all > 0 || s.recordAhead
	r.OneRecord = single && a.endsInRecord && r.HasUnread
	if fetched || a.endsInRecord {
		return // it is known what the last offset holds
	}
	if single && r.HWMLagFor.OrZero() > accuracyPeriods*period {
		r.LSOLagFor = OptionalInt[time.Duration]{}
		r.HWMLagFor = OptionalInt[time.Duration]{}
		r.MayBeMarker = true
	}
}

// rowAge returns one time lag of a row, and whether the row has nothing to read.
type rowAge func(*GroupPartitionView) (age OptionalInt[time.Duration], nothing bool)

// oldest accumulates the maximum time lag of rows, ignoring rows with nothing to read. The result is
// unknown if any time lag is unknown or no row has a time lag. A row that may have only a marker hides no
// other row's time lag, but prevents a maximum of 0.
type oldest struct {
	greatest    OptionalInt[time.Duration]
	unknown     bool
	mayBeMarker bool
}

// add includes rows in the maximum.
func (o *oldest) add(rows []GroupPartitionView, age rowAge) {
	for i := range rows {
		a, nothing := age(&rows[i])
		if v, ok := a.Get(); ok {
			o.greatest = KnownInt(max(o.greatest.OrZero(), v))
		} else if rows[i].MayBeMarker {
			o.mayBeMarker = true
		} else if !nothing {
			o.unknown = true
		}
	}
}

// age returns the maximum.
func (o *oldest) age() OptionalInt[time.Duration] {
	unprovenZero := o.mayBeMarker && o.greatest.OrZero() == 0
	if o.unknown || unprovenZero {
		return OptionalInt[time.Duration]{}
	}
	return o.greatest
}

// maxAge returns the maximum time lag of a topic's partitions.
func maxAge(rows []GroupPartitionView, age rowAge) OptionalInt[time.Duration] {
	var o oldest
	o.add(rows, age)
	return o.age()
}

// LSOTimeLag is LSOLagFor, or 0 for a group that is caught up. Such a group may wait for an ordinary
// transaction. A blocked group has no time lag, because 0 would make the group look healthy.
func (r *GroupPartitionView) LSOTimeLag() OptionalInt[time.Duration] {
	if r.State == StateCaughtUp {
		return KnownInt(time.Duration(0))
	}
	return r.LSOLagFor
}

// lsoAge is the rowAge up to the LSO.
func lsoAge(r *GroupPartitionView) (age OptionalInt[time.Duration], nothing bool) {
	return r.LSOTimeLag(), r.LSOLag == KnownInt(Count(0)) || r.Readable == KnownInt(Count(0))
}

// hwmAge is the rowAge up to the HWM.
func hwmAge(r *GroupPartitionView) (age OptionalInt[time.Duration], nothing bool) {
	return r.HWMLagFor, r.HWMLag == KnownInt(Count(0)) || r.Recordless
}

// SetTimeLags sets LSOLagFor and HWMLagFor from those of the partitions.
func (t *GroupTopicView) SetTimeLags() {
	t.LSOLagFor, t.HWMLagFor = maxAge(t.Partitions, lsoAge), maxAge(t.Partitions, hwmAge)
}
