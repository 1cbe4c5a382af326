package oracle

import (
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

// brokerSet holds the brokers and their outages.
type brokerSet struct {
	timing  Timing
	brokers []int32
	outages map[int32][]outage
}

func (f *brokerSet) learn(a Act) {
	switch a.Kind {
	case PauseBroker, KillBroker, StopBroker:
		if list := f.outages[a.Broker]; len(list) > 0 && list[len(list)-1].up.early == never {
			list[len(list)-1].killed = list[len(list)-1].killed || a.Kind == KillBroker
			return // the broker was already offline
		}
		f.outages[a.Broker] = append(f.outages[a.Broker], outage{
			down: a.window(), up: window{never, never}, controlled: a.Kind == StopBroker, killed: a.Kind == KillBroker})
	case ResumeBroker, StartBroker:
		if list := f.outages[a.Broker]; len(list) > 0 {
			list[len(list)-1].up = a.window()
		}
	}
}

// anyOffline reports whether a broker is offline after the acts applied so far.
func (f *brokerSet) anyOffline() bool {
	for _, list := range f.outages {
		if list[len(list)-1].up.early == never {
			return true
		}
	}
	return false
}

// leftISR returns when an offline broker left the ISRs of partitions that have enough other
// replicas.
func (f *brokerSet) leftISR(o outage) window {
	if o.controlled {
		return window{o.down.early, o.down.late.add(f.timing.Settle)}
	}
	return window{o.down.early.add(f.timing.shrinkEarliest()), o.down.late.add(f.timing.shrinkLatest())}
}

// survives reports whether a partition certainly meets min.insync.replicas without the
// offline broker.
func (f *brokerSet) survives(p *partition, broker int32, o outage) bool {
	inSync := 0
	for _, r := range p.replicas {
		if r != broker && f.surelyInSync(p, r, o.down.early) {
			inSync++
		}
	}
	return inSync >= max(1, min(p.minInSync, len(p.replicas)))
}

// mayAdvanceWithout returns the earliest time at which the HWM may advance without the
// offline broker. The broker must have left the ISR, and enough other replicas must be
// online.
func (f *brokerSet) mayAdvanceWithout(p *partition, broker int32, o outage) moment {
	from := f.leftISR(o).early
	moments := []moment{from}
	for _, r := range p.replicas {
		for _, x := range f.outages[r] {
			if x.up.early > from {
				moments = append(moments, x.up.early)
			}
		}
	}
	slices.Sort(moments)
	for _, t := range moments {
		up := 0
		for _, r := range p.replicas {
			if r != broker && !f.surelyDown(r, t) {
				up++
			}
		}
		if up >= max(1, min(p.minInSync, len(p.replicas))) {
			return t
		}
	}
	return never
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

// surelyInSync reports whether a replica was certainly in the ISR at the given time. After
// an outage, a replica needs time to rejoin while the other replicas are online (rule F4).
func (f *brokerSet) surelyInSync(p *partition, replica int32, at moment) bool {
	for _, o := range f.outages[replica] {
		if o.down.early <= at && at <= f.rejoined(p, replica, o) {
			return false
		}
	}
	return true
}

// rejoined returns when a replica was certainly back in the ISR after an outage.
func (f *brokerSet) rejoined(p *partition, replica int32, o outage) moment {
	t := o.up.late
	for again := true; again && t != never; {
		again = false
		for _, r := range p.replicas {
			for _, x := range f.outages[r] {
				if r != replica && x.down.early <= t.add(f.timing.Settle) && x.up.late > t {
					t, again = x.up.late, true
				}
			}
		}
	}
	return t.add(f.timing.Settle)
}

func (f *brokerSet) downAt(broker int32, t moment) bool {
	for _, o := range f.outages[broker] {
		if o.down.early <= t && t <= o.up.late {
			return true
		}
	}
	return false
}

// unblocked returns the earliest time, not before t, at which no offline ISR member
// certainly holds back the HWM (rules F1, F2).
func (f *brokerSet) unblocked(p *partition, t moment) moment {
	for again := true; again; {
		again = false
		for _, r := range p.replicas {
			for i, o := range f.outages[r] {
				if i > 0 && o.down.early < f.rejoined(p, r, f.outages[r][i-1]) {
					continue // the replica may not have rejoined the ISR
				}
				free := min(o.up.early, f.mayAdvanceWithout(p, r, o))
				if o.down.late < t && t < free {
					t, again = free, true
				}
			}
		}
	}
	return t
}

// killedAfter returns when a replica of the partition was first killed after t. A killed
// broker may return with an earlier log start offset, because that offset is saved only
// every log.flush.start.offset.checkpoint.interval.ms.
func (f *brokerSet) killedAfter(p *partition, t moment) moment {
	first := never
	for _, r := range p.replicas {
		for _, o := range f.outages[r] {
			if o.killed && t <= o.down.late {
				first = min(first, o.down.early)
			}
		}
	}
	return first
}

// replicatedBy returns the latest time at which the HWM passes an entry that was appended
// within w.
func (f *brokerSet) replicatedBy(p *partition, w window) moment {
	if len(p.replicas) <= 1 || w.late == never {
		return w.late
	}
	t := w.late.add(f.timing.ReplicationDelay)
	for again := true; again; {
		again = false
		for _, r := range p.replicas {
			for _, o := range f.outages[r] {
				free := o.up.late.add(f.timing.Settle)
				if f.survives(p, r, o) {
					free = min(free, f.leftISR(o).late)
				}
				free = free.add(f.timing.ReplicationDelay)
				if o.down.early <= t && w.early <= free && free > t {
					t, again = free, true
				}
			}
		}
	}
	return t
}

// downtime is an interval in which a broker may not have responded.
type downtime struct{ from, to moment }

func (x downtime) meets(s, e moment) bool { return x.from <= e && s <= x.to }

// downtimes returns the intervals in which an outage may make the broker's partitions or
// groups unreadable. failsOver means that another broker replaces the offline broker.
func (f *brokerSet) downtimes(o outage, failsOver bool) []downtime {
	back := o.up.late.add(f.timing.Settle)
	if !failsOver {
		return []downtime{{o.down.early, back}}
	}
	return []downtime{
		{o.down.early, min(back, f.leftISR(o).late.add(f.timing.Settle))},
		{o.up.early, back},
	}
}

// allSilent reports whether every broker may have been unresponsive within [s, e].
func (f *brokerSet) allSilent(s, e moment) bool {
	for _, b := range f.brokers {
		silent := false
		for _, o := range f.outages[b] {
			silent = silent || (downtime{o.down.early, o.up.late.add(f.timing.Settle)}).meets(s, e)
		}
		if !silent {
			return false
		}
	}
	return len(f.brokers) > 0
}

// possibleLeaders holds the brokers that may lead a partition or coordinate a group from a
// given time.
type possibleLeaders struct {
	from moment
	who  []int32
}

// leaderHistory returns the possible leaders over time. After a leader's outage or an
// election, any candidate may lead until an observation identifies the new leader.
func (f *brokerSet) leaderHistory(first []int32, candidates []int32, from moment, observations []Act, elections []window) []possibleLeaders {
	list := []possibleLeaders{{always, first}}
	for _, r := range first {
		if f.downAt(r, from) {
			list[0].who = candidates
		}
	}
	next := 0
	for {
		cur := list[len(list)-1]
		at, who := never, []int32(nil)
		for _, r := range cur.who {
			for _, o := range f.outages[r] {
				if o.down.early > cur.from && o.down.early < at {
					at, who = o.down.early, candidates
				}
			}
		}
		for _, w := range elections {
			if w.early > cur.from && w.early < at {
				at, who = w.early, candidates
			}
		}
		for next < len(observations) && f.stale(observations[next], cur.from) {
			next++
		}
		if next < len(observations) {
			if t := momentOf(observations[next].Answered).add(f.timing.Settle); t < at {
				at, who = t, []int32{observations[next].Broker}
				next++
			}
		}
		if at == never {
			return list
		}
		list = append(list, possibleLeaders{at, who})
	}
}

// stale reports whether an observation fails to identify the leader after the time open.
// Either the observation is older, or the observed broker was offline then or soon after.
func (f *brokerSet) stale(observation Act, open moment) bool {
	t := momentOf(observation.Answered)
	if t <= open {
		return true
	}
	for _, o := range f.outages[observation.Broker] {
		if o.down.early <= t.add(f.timing.Settle) && momentOf(observation.Sent) <= o.up.late {
			return true
		}
	}
	return false
}

// justBack reports whether a broker had come back shortly before a moment, and may have
// returned stale metadata then.
func (f *brokerSet) justBack(t moment) bool {
	for _, list := range f.outages {
		for _, o := range list {
			if o.up.early <= t && t <= o.up.late.add(f.timing.Settle) {
				return true
			}
		}
	}
	return false
}

// mayLoadGroups reports whether a broker may be loading groups within [s, e]. That happens
// on a failover, and on a return from overlapping outages.
func (f *brokerSet) mayLoadGroups(s, e moment) bool {
	for b, list := range f.outages {
		for _, o := range list {
			over, back := f.leftISR(o), downtime{o.up.early, o.up.late.add(f.timing.Settle)}
			if (over.early <= o.up.late && (downtime{over.early, over.late.add(f.timing.Settle)}).meets(s, e)) || (f.overlapped(b, o) && back.meets(s, e)) {
				return true
			}
		}
	}
	return false
}

// leadersWithin returns the brokers that may have been the leader within [s, e].
func leadersWithin(list []possibleLeaders, s, e moment) map[int32]bool {
	out := map[int32]bool{}
	for i, st := range list {
		until := never
		if i+1 < len(list) {
			until = list[i+1].from
		}
		if st.from <= e && s <= until {
			for _, b := range st.who {
				out[b] = true
			}
		}
	}
	return out
}

// nextLeaderChange returns the earliest time, not before from, at which the leader may have
// changed.
func nextLeaderChange(list []possibleLeaders, from moment) moment {
	var before []int32
	for i, st := range list {
		if i+1 < len(list) && list[i+1].from <= from {
			continue
		}
		if (before != nil && !slices.Equal(before, st.who)) || len(st.who) != 1 {
			return max(from, st.from)
		}
		before = st.who
	}
	return never
}

// excused reports whether an outage of any given broker may have made that broker's data
// unreadable within [s, e].
func (f *brokerSet) excused(who map[int32]bool, failsOver func(broker int32, o outage) bool, s, e moment) bool {
	for b := range who {
		for _, o := range f.outages[b] {
			list := f.downtimes(o, failsOver(b, o))
			if f.overlapped(b, o) {
				list = append(list, downtime{o.down.early, f.allRecovered(o).add(f.timing.Settle)})
			}
			for _, x := range list {
				if x.meets(s, e) {
					return true
				}
			}
		}
	}
	return false
}

// oldestVisibleState returns the earliest time whose state the given brokers or their
// successors may return within [s, e]. Until all brokers have recovered, that time is just
// before the outage. Without an outage, the result is s.
func (f *brokerSet) oldestVisibleState(who map[int32]bool, s, e moment) moment {
	since := s
	for b := range who {
		for _, o := range f.outages[b] {
			if o.down.early <= e && s <= f.allRecovered(o) {
				since = min(since, o.down.early.add(-f.timing.ReplicationDelay))
			}
		}
	}
	return since
}

// allRecovered returns when the brokers have recovered from o and from all overlapping
// outages.
func (f *brokerSet) allRecovered(o outage) moment {
	t := o.up.late.add(f.timing.Settle)
	for again := true; again && t != never; {
		again = false
		for _, list := range f.outages {
			for _, x := range list {
				if up := x.up.late.add(f.timing.Settle); x.down.early <= t && up > t {
					t, again = up, true
				}
			}
		}
	}
	return t
}

// overlapped reports whether another broker was offline or recovering during o.
func (f *brokerSet) overlapped(broker int32, o outage) bool {
	for b, list := range f.outages {
		for _, x := range list {
			if b != broker && x.down.early <= o.up.late.add(f.timing.Settle) && o.down.early <= x.up.late.add(f.timing.Settle) {
				return true
			}
		}
	}
	return false
}

// slack returns how long an act's effects may take to reach all brokers.
func (f *brokerSet) slack() time.Duration { return f.timing.Settle }
