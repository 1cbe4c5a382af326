package oracle

import "slices"

// This file bounds the effect of broker outages on a partition's ISR and high watermark.

// requiredInSync returns the ISR size that the HWM needs to advance.
func (p *partition) requiredInSync() int { return max(1, min(p.minInSync, len(p.replicas))) }

// enoughWithout reports whether enough replicas other than broker meet a condition.
func (p *partition) enoughWithout(broker int32, counts func(replica int32) bool) bool {
	n := 0
	for _, replica := range p.replicas {
		if replica != broker && counts(replica) {
			n++
		}
	}
	return n >= p.requiredInSync()
}

// leftISR returns when an offline broker left the ISRs of partitions that have enough other
// replicas.
func (f *brokerSet) leftISR(o outage) window {
	if o.controlled {
		return window{o.down.early, o.down.late.add(f.timing.Settle)}
	}
	return window{o.down.early.add(f.timing.shrinkEarliest()), o.down.late.add(f.timing.shrinkLatest())}
}

// mayBeReplaced reports whether an outage may have lasted long enough for a failover.
func (f *brokerSet) mayBeReplaced(o outage) bool { return f.leftISR(o).possibleBy(o.up.late) }

// survives reports whether a partition certainly meets min.insync.replicas without the
// offline broker.
func (f *brokerSet) survives(p *partition, broker int32, o outage) bool {
	return p.enoughWithout(broker, func(replica int32) bool { return f.surelyInSync(p, replica, o.down.early) })
}

// mayAdvanceWithout returns the earliest time at which the HWM may advance without the
// offline broker. The broker must have left the ISR, and enough other replicas must be
// online.
func (f *brokerSet) mayAdvanceWithout(p *partition, broker int32, o outage) moment {
	left := f.leftISR(o).early
	candidates := []moment{left} // and each later return of a replica
	for _, other := range f.outagesOf(p.replicas) {
		if other.up.early > left {
			candidates = append(candidates, other.up.early)
		}
	}
	slices.Sort(candidates)
	for _, t := range candidates {
		if p.enoughWithout(broker, func(replica int32) bool { return !f.surelyDown(replica, t) }) {
			return t
		}
	}
	return never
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
	// If another replica fails while this one catches up, catching up starts again at its return.
	catchUpFrom := postpone(o.up.late, func(t moment) moment {
		for r, other := range f.outagesOf(p.replicas) {
			if r != replica && other.down.possibleBy(t.add(f.slack())) {
				t = max(t, other.up.late)
			}
		}
		return t
	})
	return catchUpFrom.add(f.slack())
}

// unblocked returns the earliest time, not before t, at which no offline ISR member
// certainly holds back the HWM (rules F1, F2).
func (f *brokerSet) unblocked(p *partition, t moment) moment {
	return postpone(t, func(t moment) moment {
		for _, replica := range p.replicas {
			outages := f.outages[replica]
			for i, o := range outages {
				wasInISR := i == 0 || f.rejoined(p, replica, outages[i-1]) <= o.down.early
				if wasInISR && o.down.certainBy(t) {
					released := min(o.up.early, f.mayAdvanceWithout(p, replica, o))
					t = max(t, released)
				}
			}
		}
		return t
	})
}

// replicatedBy returns the latest time at which the HWM passes an entry that was appended
// within w.
func (f *brokerSet) replicatedBy(p *partition, w window) moment {
	if len(p.replicas) <= 1 || w.late == never {
		return w.late
	}
	return postpone(w.late.add(f.timing.ReplicationDelay), func(t moment) moment {
		for replica, o := range f.outagesOf(p.replicas) {
			released := f.releasedBy(p, replica, o).add(f.timing.ReplicationDelay)
			if o.down.possibleBy(t) && w.possibleBy(released) {
				t = max(t, released)
			}
		}
		return t
	})
}

// releasedBy returns the latest time until which a replica's outage holds back the HWM.
func (f *brokerSet) releasedBy(p *partition, replica int32, o outage) moment {
	if f.survives(p, replica, o) {
		return min(f.recovered(o), f.leftISR(o).late)
	}
	return f.recovered(o)
}
