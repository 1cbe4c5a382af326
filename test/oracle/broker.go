package oracle

import (
	"iter"
	"maps"
	"slices"
	"time"
)

// outage is an interval in which a broker was paused, killed or stopped. up is {never,
// never} until the broker returns.
type outage struct {
	down, up window
	// controlled: the broker left every ISR and gave up leadership by itself.
	controlled bool
	// killed: the broker lost its unflushed state.
	killed bool
}

// ongoing reports whether the broker has not returned.
func (o outage) ongoing() bool { return o.up.early == never }

// brokerSet holds the brokers and their outages.
type brokerSet struct {
	timing  Timing
	brokers []int32
	outages map[int32][]outage
}

// learn applies an act that takes a broker offline or brings it back.
func (f *brokerSet) learn(a Act) {
	list := f.outages[a.Broker]
	last := len(list) - 1
	switch a.Kind {
	case PauseBroker, KillBroker, StopBroker:
		killed := a.Kind == KillBroker
		if last >= 0 && list[last].ongoing() {
			list[last].killed = list[last].killed || killed
			return
		}
		f.outages[a.Broker] = append(list, outage{down: a.window(), up: window{never, never}, controlled: a.Kind == StopBroker, killed: killed})
	case ResumeBroker, StartBroker:
		if last >= 0 {
			list[last].up = a.window()
		}
	}
}

// outagesOf yields each outage of some brokers, with its broker.
func (f *brokerSet) outagesOf(brokers []int32) iter.Seq2[int32, outage] {
	return func(yield func(int32, outage) bool) {
		for _, broker := range brokers {
			for _, o := range f.outages[broker] {
				if !yield(broker, o) {
					return
				}
			}
		}
	}
}

// allOutages yields every outage, with its broker.
func (f *brokerSet) allOutages() iter.Seq2[int32, outage] {
	return f.outagesOf(slices.Collect(maps.Keys(f.outages)))
}

// anyOffline reports whether a broker is offline after the acts applied so far.
func (f *brokerSet) anyOffline() bool {
	for _, list := range f.outages {
		if list[len(list)-1].ongoing() {
			return true
		}
	}
	return false
}

// surelyDown reports whether a broker was certainly offline at t.
func (f *brokerSet) surelyDown(broker int32, t moment) bool {
	for _, o := range f.outages[broker] {
		if o.down.late <= t && t < o.up.early {
			return true
		}
	}
	return false
}

// possiblyDown reports whether a broker may have been offline at t.
func (f *brokerSet) possiblyDown(broker int32, t moment) bool {
	for _, o := range f.outages[broker] {
		if o.down.early <= t && t <= o.up.late {
			return true
		}
	}
	return false
}

// slack returns how long an act's effects may take to reach all brokers.
func (f *brokerSet) slack() time.Duration { return f.timing.Settle }

// recovered returns the time by which all brokers know of a broker's return.
func (f *brokerSet) recovered(o outage) moment { return o.up.late.add(f.slack()) }

// recovering returns the interval in which a broker may have been online with stale metadata.
func (f *brokerSet) recovering(o outage) window { return window{o.up.early, f.recovered(o)} }

// disrupted returns the interval in which a broker may have been offline or recovering.
func (f *brokerSet) disrupted(o outage) window { return window{o.down.early, f.recovered(o)} }

// anyRecovering reports whether some broker may have been recovering at t.
func (f *brokerSet) anyRecovering(t moment) bool {
	for _, o := range f.allOutages() {
		if f.recovering(o).overlaps(t, t) {
			return true
		}
	}
	return false
}

// allRecovered returns when the brokers have recovered from o and from all overlapping
// outages.
func (f *brokerSet) allRecovered(o outage) moment {
	return postpone(f.recovered(o), func(t moment) moment {
		for _, other := range f.allOutages() {
			if other.down.possibleBy(t) {
				t = max(t, f.recovered(other))
			}
		}
		return t
	})
}

// overlapped reports whether another broker was offline or recovering during o.
func (f *brokerSet) overlapped(broker int32, o outage) bool {
	for b, other := range f.allOutages() {
		if b != broker && f.disrupted(other).overlaps(o.down.early, f.recovered(o)) {
			return true
		}
	}
	return false
}

// killedAfter returns when a replica of the partition was first killed after t. A killed
// broker may return with an earlier log start offset, because that offset is saved only
// every log.flush.start.offset.checkpoint.interval.ms.
func (f *brokerSet) killedAfter(p *partition, t moment) moment {
	first := never
	for _, o := range f.outagesOf(p.replicas) {
		if o.killed && !o.down.certainBy(t) {
			first = min(first, o.down.early)
		}
	}
	return first
}
