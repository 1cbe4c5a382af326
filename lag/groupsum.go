package lag

import "time"

// LSOLag returns the sum over the group's topics. It is unknown if any part is unknown
// or the group has no committed offset.
func (g *GroupView) LSOLag() OptionalInt[Count] {
	return g.sum(func(t *GroupTopicView) OptionalInt[Count] { return t.LSOLag })
}

// HWMLag is like LSOLag, up to the high watermark.
func (g *GroupView) HWMLag() OptionalInt[Count] {
	return g.sum(func(t *GroupTopicView) OptionalInt[Count] { return t.HWMLag })
}

// sum adds up one lag of the group's topics.
func (g *GroupView) sum(lag func(*GroupTopicView) OptionalInt[Count]) OptionalInt[Count] {
	if len(g.Topics) == 0 {
		return OptionalInt[Count]{}
	}
	sum := KnownInt(Count(0))
	for i := range g.Topics {
		sum = plus(sum, lag(&g.Topics[i]))
	}
	return sum
}

// LSOLagFor returns the maximum over all the group's partitions; see GroupTopicView.
func (g *GroupView) LSOLagFor() OptionalInt[time.Duration] {
	return g.oldest(lsoAge, func(t *GroupTopicView) OptionalInt[time.Duration] { return t.LSOLagFor })
}

// HWMLagFor is like LSOLagFor, up to the high watermark.
func (g *GroupView) HWMLagFor() OptionalInt[time.Duration] {
	return g.oldest(hwmAge, func(t *GroupTopicView) OptionalInt[time.Duration] { return t.HWMLagFor })
}

// oldest is the greatest age over the group's partitions; see maxAge. It visits only the partitions of
// topics whose own maximum is unknown.
func (g *GroupView) oldest(age rowAge, ofTopic func(*GroupTopicView) OptionalInt[time.Duration]) OptionalInt[time.Duration] {
	var o oldest
	for i := range g.Topics {
		if greatest, known := ofTopic(&g.Topics[i]).Get(); known {
			o.greatest = KnownInt(max(o.greatest.OrZero(), greatest))
		} else {
			o.add(g.Topics[i].Partitions, age)
		}
	}
	return o.age()
}

// TopicSums returns a topic's view with the sums of its rows. A sum with an unknown
// part is unknown, because a partial sum would look like a drop in lag.
func TopicSums(topic string, rows []GroupPartitionView) GroupTopicView {
	v := GroupTopicView{Topic: topic, Partitions: rows, LSOLag: KnownInt(Count(0)), HWMLag: KnownInt(Count(0))}
	for i := range rows {
		v.LSOLag = plus(v.LSOLag, rows[i].LSOLag)
		v.HWMLag = plus(v.HWMLag, rows[i].HWMLag)
	}
	return v
}

// plus returns a + b if both are known.
func plus(a, b OptionalInt[Count]) OptionalInt[Count] {
	if !a.IsKnown() || !b.IsKnown() {
		return OptionalInt[Count]{}
	}
	return KnownInt(a.OrZero() + b.OrZero())
}

// SetTimeLags sets LSOLagFor and HWMLagFor from those of the partitions.
func (t *GroupTopicView) SetTimeLags() {
	t.LSOLagFor, t.HWMLagFor = maxAge(t.Partitions, lsoAge), maxAge(t.Partitions, hwmAge)
}

// LSOTimeLag is LSOLagFor, or 0 for a group that is caught up. Such a group may wait for an ordinary
// transaction. A blocked group has no time lag, because 0 would make the group look healthy.
func (r *GroupPartitionView) LSOTimeLag() OptionalInt[time.Duration] {
	if r.State == StateCaughtUp {
		return KnownInt(time.Duration(0))
	}
	return r.LSOLagFor
}

// rowAge returns one time lag of a row, and whether the row has nothing to read.
type rowAge func(*GroupPartitionView) (age OptionalInt[time.Duration], nothing bool)

// lsoAge is the rowAge up to the LSO.
func lsoAge(r *GroupPartitionView) (age OptionalInt[time.Duration], nothing bool) {
	return r.LSOTimeLag(), r.LSOLag == KnownInt(Count(0)) || r.Readable == KnownInt(Count(0))
}

// hwmAge is the rowAge up to the HWM.
func hwmAge(r *GroupPartitionView) (age OptionalInt[time.Duration], nothing bool) {
	return r.HWMLagFor, r.HWMLag == KnownInt(Count(0)) || r.Recordless
}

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
