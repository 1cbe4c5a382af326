package oracle

import "slices"

// A leader that fails can take unreplicated batches with it (rule F5). The record does not show
// which, so this file finds the time from which a partition's offsets can no longer be predicted.

// mayDivergeAt returns the send time of the first batch that a leader change may have lost, or
// never. It uses only the clients' requests, so it can run before the log is reconstructed.
func (p *partition) mayDivergeAt(f *brokerSet, batches []written) moment {
	if len(p.replicas) < 2 {
		return never
	}
	first := never
	for _, batch := range batches {
		atRisk := f.unreplicatedWithin(p, batch, batches)
		lostWithLeader := f.leaderMayFail(p, atRisk)
		// A stale leader has no followers, so it cannot acknowledge a batch with acks=all.
		lostAtStaleLeader := batch.act.Acks != acksAll && f.staleLeaderMayAppend(p, batch.act.window())
		if lostWithLeader || lostAtStaleLeader {
			first = min(first, atRisk.early)
		}
	}
	return first
}

// acksAll is the value of acks with which a leader waits for the ISR.
const acksAll = -1

// unreplicatedWithin returns the interval in which only the leader may have had a batch.
func (f *brokerSet) unreplicatedWithin(p *partition, batch written, all []written) window {
	inFlight := batch.act.window()
	switch {
	case batch.base < 0 || batch.act.Answered.IsZero(): // the result is unknown
		return window{inFlight.early, nextAcknowledged(all, inFlight.early)}
	case batch.act.Acks == acksAll:
		return inFlight
	default:
		return window{inFlight.early, f.replicatedBy(p, inFlight)}
	}
}

// nextAcknowledged returns the first acknowledgment of an acks=all batch that was sent
// after the given time. That batch's offset reveals which earlier batches were appended.
func nextAcknowledged(acts []written, after moment) moment {
	at := never
	for _, w := range acts {
		if w.base >= 0 && w.act.Acks == acksAll && momentOf(w.act.Sent) > after {
			at = min(at, momentOf(w.act.Answered))
		}
	}
	return at
}

// leaderOutages returns the outages that began while their broker may have led the partition.
func (f *brokerSet) leaderOutages(p *partition) (outages []outage) {
	for replica, o := range f.outagesOf(p.replicas) {
		if leadersWithin(p.leaders, o.down.early, o.down.late)[replica] {
			outages = append(outages, o)
		}
	}
	return outages
}

// mayBeginWithin reports whether the broker may have gone offline within w.
func (o outage) mayBeginWithin(w window) bool { return w.early <= o.down.late && o.down.early < w.late }

// leaderMayFail reports whether the partition's leader may have gone offline within w.
func (f *brokerSet) leaderMayFail(p *partition, w window) bool {
	return slices.ContainsFunc(f.leaderOutages(p), func(o outage) bool { return o.mayBeginWithin(w) })
}

// staleLeaderMayAppend reports whether a request may have waited at a leader that was paused and
// replaced. On resuming, such a broker appends queued batches before it learns of the new leader.
func (f *brokerSet) staleLeaderMayAppend(p *partition, inFlight window) bool {
	return slices.ContainsFunc(f.leaderOutages(p), func(o outage) bool {
		paused := !o.killed && !o.controlled
		return paused && f.mayBeReplaced(o) && o.up.overlaps(inFlight.early, inFlight.late)
	})
}

// mayLose returns the start of the first leader outage that may have lost a log entry, or never.
// It uses the reconstructed log, so it also covers transaction markers.
func (p *partition) mayLose(f *brokerSet) moment {
	if len(p.replicas) < 2 {
		return never
	}
	first := never
	for _, o := range f.leaderOutages(p) {
		if slices.ContainsFunc(p.leaderOnly, o.mayBeginWithin) {
			first = min(first, o.down.early)
		}
	}
	return first
}
