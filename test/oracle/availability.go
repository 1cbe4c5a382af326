package oracle

import "slices"

// This file decides when a broker outage explains missing or stale samples.

// downtimes returns the intervals in which an outage may make the broker's partitions or
// groups unreadable. failsOver means that another broker replaces the offline broker.
func (f *brokerSet) downtimes(broker int32, o outage, failsOver bool) []window {
	intervals := []window{f.disrupted(o)}
	if failsOver {
		untilFailover := window{o.down.early, min(f.recovered(o), f.failingOver(o).late)}
		intervals = []window{untilFailover, f.recovering(o)}
	}
	if f.overlapped(broker, o) {
		intervals = append(intervals, window{o.down.early, f.allRecovered(o).add(f.slack())})
	}
	return intervals
}

// failingOver returns the interval in which other brokers may replace an offline broker.
func (f *brokerSet) failingOver(o outage) window {
	left := f.leftISR(o)
	return window{left.early, left.late.add(f.slack())}
}

// excused reports whether an outage of any given broker may have made that broker's data
// unreadable within [s, e].
func (f *brokerSet) excused(brokers map[int32]bool, failsOver func(broker int32, o outage) bool, s, e moment) bool {
	for b := range brokers {
		for _, o := range f.outages[b] {
			if slices.ContainsFunc(f.downtimes(b, o, failsOver(b, o)), func(w window) bool { return w.overlaps(s, e) }) {
				return true
			}
		}
	}
	return false
}

// allSilent reports whether every broker may have been unresponsive within [s, e].
func (f *brokerSet) allSilent(s, e moment) bool {
	for _, b := range f.brokers {
		if !slices.ContainsFunc(f.outages[b], func(o outage) bool { return f.disrupted(o).overlaps(s, e) }) {
			return false
		}
	}
	return len(f.brokers) > 0
}

// mayLoadGroups reports whether a broker may be loading groups within [s, e]. That happens
// on a failover, and on a return from overlapping outages.
func (f *brokerSet) mayLoadGroups(s, e moment) bool {
	for b, o := range f.allOutages() {
		onFailover := f.mayBeReplaced(o) && f.failingOver(o).overlaps(s, e)
		onReturn := f.recovering(o).overlaps(s, e) && f.overlapped(b, o)
		if onFailover || onReturn {
			return true
		}
	}
	return false
}

// oldestVisibleState returns the earliest time whose state the given brokers or their
// successors may return within [s, e]. Until all brokers have recovered, that time is just
// before the outage. Without an outage, the result is s.
func (f *brokerSet) oldestVisibleState(brokers map[int32]bool, s, e moment) moment {
	since := s
	for b := range brokers {
		for _, o := range f.outages[b] {
			if o.down.early <= e && s <= f.allRecovered(o) {
				since = min(since, o.down.early.add(-f.timing.ReplicationDelay))
			}
		}
	}
	return since
}
