package restore

import "slices"

// An objection is a reason against a copy, and whether it applies to a record.
type objection struct {
	applies bool
	reason  Reason
}

// objections are in the order of their importance. They are an array, because a run checks millions of records.
func (r *run) objections(d *destination, rec *record) [14]objection {
	s := rec.of
	open := s.fate == stillOpen && !r.abortDue
	return [...]objection{
		{s.Topic == offsetsTopic, Offsets},
		{internal(s.Topic), Internal},
		{rec.visible(), Visible},
		{rec.outcome == withdrawn, Aborted},
		{open && rec.outcome == committed && s.lineage == sameLog, Unrepaired},
		{open, Open},
		{rec.outcome == undecided, Unknown},
		{s.lineage == successor, Recreated},
		{d.superseded(rec), Superseded},
		{d.equal.unverified(rec), Unverified},
		{s.fate == markerLost || s.fate == markedCommit, Deleted},
		{d.repartitioned(s), Repartitioned},
		{rec.mayBeReprocessed(), Reprocessed},
		{rec.awaitsOffsets(), OffsetsOpen},
	}
}

// repartitioned reports whether the keys of a saved transaction may now belong to other partitions.
func (d *destination) repartitioned(s *saved) bool {
	changed := s.backup.PartitionCount != s.partitions
	if s.backup.PartitionCount == 0 { // before version 3, a backup has no count
		changed = d.config.Compacted && s.partitions > 1
	}
	return changed && s.lineage != unrelatedLog
}

// reason returns the most important reason against copying a record now, or "". Planning
// and verification both use it.
func (r *run) reason(d *destination, rec *record) Reason {
	for _, o := range r.objections(d, rec) {
		if o.applies && !slices.Contains(r.Include, o.reason.includedAs()) {
			return o.reason
		}
	}
	reason, _ := r.blocker(d, rec)
	return reason
}

// blocker returns the oldest open transaction whose outcome decides on a record.
func (r *run) blocker(d *destination, rec *record) (reason Reason, oldest *openTransaction) {
	for producer, t := range d.open {
		endedByThisRun := producer == r.own || r.aborts(d, producer)
		younger := oldest != nil && oldest.firstOffset < t.firstOffset
		if endedByThisRun || younger {
			continue
		}
		switch {
		case t.mayCopy(rec):
			reason, oldest = Pending, t
		case t.contests(rec) && !slices.Contains(r.Include, Superseded):
			reason, oldest = Contested, t
		}
	}
	return reason, oldest
}

// aborts reports whether the run is going to abort a producer's open transaction.
func (r *run) aborts(d *destination, producer int64) bool {
	return r.abortDue && slices.ContainsFunc(d.saved, func(s *saved) bool { return s.ProducerID == producer && s.fate == stillOpen })
}

// waits reports whether a reason ends with another transaction.
func waits(reason Reason) bool { return reason == Pending || reason == Contested }

// mayGetCopy reports whether the run copies a record now, or can once another transaction has ended.
func (r *record) mayGetCopy(reason Reason) bool {
	return r.selected && (reason == "" || waits(reason))
}
