package nextsweep

import "github.com/lso-exporter/lso-exporter/lag"

// earlyLimits returns a reader's limits for each partition of a topic.
func (r *reader) earlyLimits(topic *lag.Topic) lag.Limits {
	if r.limits.Offsets == 0 {
		return r.limits
	}
	var u unread
	var sum lag.Count
	for _, c := range r.Commits {
		if committed, known := c.Offset.Get(); known && u.locate(topic.Partition(c.Partition), committed+r.Shift) {
			sum += lag.Count(u.view.HighWatermark.OrZero() - u.position)
		}
	}
	if sum >= r.limits.Offsets {
		return lag.Limits{Offsets: 1}
	}
	return lag.Limits{Age: r.limits.Age}
}

// reachesLimits reports whether a partition's lag may reach its limits by the next sweep.
func (p *Planner) reachesLimits(u *unread) bool {
	switch {
	case u.limits.Offsets > 0 && lag.Count(u.view.HighWatermark.OrZero()-u.position) >= u.limits.Offsets:
		return true
	case u.limits.Age == 0:
		return false
	}
	period := p.settings.Period
	age, known := p.times.LastAge(u.topic, u.partition, u.position, period)
	return !known || age+period >= u.limits.Age
}
