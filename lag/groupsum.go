package lag

import "time"

// LSOLag returns the sum over the group's topics. It is unknown if any part is unknown
// or the group has no committed offset.
func (g *GroupView) LSOLag() Optional[Count] {
	return g.sum(func(t *GroupTopicView) Optional[Count] { return t.LSOLag })
}

// HWMLag is like LSOLag, up to the high watermark.
func (g *GroupView) HWMLag() Optional[Count] {
	return g.sum(func(t *GroupTopicView) Optional[Count] { return t.HWMLag })
}

// sum adds up one lag of the group's topics.
func (g *GroupView) sum(lag func(*GroupTopicView) Optional[Count]) Optional[Count] {
	if len(g.Topics) == 0 {
		return Optional[Count]{}
	}
	sum := Known(Count(0))
	for i := range g.Topics {
		sum = plus(sum, lag(&g.Topics[i]))
	}
	return sum
}

// LSOLagFor returns the maximum over all the group's partitions; see GroupTopicView.
func (g *GroupView) LSOLagFor() Optional[time.Duration] {
	return g.oldest(lsoAge, func(t *GroupTopicView) Optional[time.Duration] { return t.LSOLagFor })
}

// HWMLagFor is like LSOLagFor, up to the high watermark.
func (g *GroupView) HWMLagFor() Optional[time.Duration] {
	return g.oldest(hwmAge, func(t *GroupTopicView) Optional[time.Duration] { return t.HWMLagFor })
}

// oldest is the greatest age over the group's partitions; see maxAge. It visits only the partitions of
// topics whose own maximum is unknown.
func (g *GroupView) oldest(age rowAge, ofTopic func(*GroupTopicView) Optional[time.Duration]) Optional[time.Duration] {
	var o oldest
	for i := range g.Topics {
		if greatest, known := ofTopic(&g.Topics[i]).Get(); known {
			o.greatest = Known(max(o.greatest.value, greatest))
		} else {
			o.add(g.Topics[i].Partitions, age)
		}
	}
	return o.age()
}
