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
