package lag

import "time"

// Limits are the sizes at which a group's lag on a topic gets an early Fetch. Below them, it does not matter
// yet what the lag holds, and fetching it would download most records of a healthy group. 0 means no limit.
type Limits struct {
	Offsets Count         // of all partitions together
	Age     time.Duration // of a partition's first unread offset
}

// AnyLag is a Policy.FetchEarly for commands, which have little time.
func AnyLag(string) Limits { return Limits{Offsets: 1} }

// earlyLimits returns a reader's limits for each partition of a topic.
func (r *topicReader) earlyLimits(topic *Topic) Limits {
	if r.limits.Offsets == 0 {
		return r.limits
	}
	var u unread
	var sum Count
	for _, c := range r.commits {
		if committed, known := c.Offset.Get(); known && u.locate(topic.Partition(c.Partition), committed+r.shift) {
			sum += Count(u.view.HighWatermark.OrZero() - u.position)
		}
	}
	if sum >= r.limits.Offsets {
		return Limits{Offsets: 1}
	}
	return Limits{Age: r.limits.Age}
}

// reachesLimits reports whether a partition's lag may reach its limits by the next sweep.
func (u *unread) reachesLimits(period time.Duration) bool {
	switch {
	case u.limits.Offsets > 0 && Count(u.view.HighWatermark.OrZero()-u.position) >= u.limits.Offsets:
		return true
	case u.limits.Age == 0:
		return false
	case u.tracked == nil || u.tracked.history == nil:
		return true
	}
	age, known := u.tracked.history.age(u.position, u.at(), period)
	return !known || age+period >= u.limits.Age
}
