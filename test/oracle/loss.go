package oracle

// mayDivergeAt returns the earliest time at which a failing leader may have had a batch
// that the next leader lacks, or never. Such a batch was in flight at the failure, or was
// appended by a stale leader after a pause (rule F5).
func (p *partition) mayDivergeAt(f *brokerSet, acts []written) moment {
	if len(p.replicas) < 2 {
		return never
	}
	first := never
	for _, w := range acts {
		held := window{momentOf(w.act.Sent), momentOf(w.act.Answered)}
		switch {
		case w.base < 0 || w.act.Answered.IsZero():
			held.late = nextAcknowledged(acts, held.early)
		case w.act.Acks != -1:
			held.late = f.replicatedBy(p, held)
		}
		if f.leaderMayFail(p, held) || (w.act.Acks != -1 && f.staleLeaderMayAppend(p, w.act.window())) {
			first = min(first, held.early)
		}
	}
	return first
}

// nextAcknowledged returns the first acknowledgment of an acks=all batch that was sent
// after the given time. That batch's offset reveals which earlier batches were appended.
func nextAcknowledged(acts []written, after moment) moment {
	at := never
	for _, w := range acts {
		if w.base >= 0 && w.act.Acks == -1 && momentOf(w.act.Sent) > after {
			at = min(at, momentOf(w.act.Answered))
		}
	}
	return at
}

// leaderMayFail reports whether the partition's leader may have gone offline within w.
func (f *brokerSet) leaderMayFail(p *partition, w window) bool {
	for _, r := range p.replicas {
		for _, o := range f.outages[r] {
			if w.early <= o.down.late && w.late > o.down.early && leadersWithin(p.leaders, o.down.early, o.down.late)[r] {
				return true
			}
		}
	}
	return false
}

// staleLeaderMayAppend reports whether a request in flight within w may have waited at a
// leader that was paused and replaced. On resuming, such a broker appends queued batches
// before learning of the new leader.
func (f *brokerSet) staleLeaderMayAppend(p *partition, w window) bool {
	for _, r := range p.replicas {
		for _, o := range f.outages[r] {
			if !o.killed && !o.controlled && w.early <= o.up.late && w.late >= o.up.early && o.up.late >= f.leftISR(o).early && leadersWithin(p.leaders, o.down.early, o.down.late)[r] {
				return true
			}
		}
	}
	return false
}

// mayLose returns the earliest time at which a leader may have failed with unreplicated
// records (rule F5), or never.
func (p *partition) mayLose(f *brokerSet) moment {
	if len(p.replicas) < 2 {
		return never
	}
	first := never
	for _, r := range p.replicas {
		for _, o := range f.outages[r] {
			if !leadersWithin(p.leaders, o.down.early, o.down.late)[r] {
				continue
			}
			for _, w := range p.leaderOnly {
				if w.early <= o.down.late && w.late > o.down.early {
					first = min(first, o.down.early)
				}
			}
		}
	}
	return first
}
