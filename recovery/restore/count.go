package restore

// count fills in the plan's numbers. Before execution, it counts the records that qualify.
// Afterwards, it counts those that were restored.
func (r *run) count() {
	r.plan.Records = 0
	for _, s := range r.saved {
		s.Records, s.Committed, s.Skipped = 0, 0, make(map[Reason]int)
		d := r.byPartition[s.destination()]
		for _, rec := range s.records {
			if rec.outcome == committed {
				s.Committed++
			}
			switch reason := r.reason(d, rec); {
			case !rec.selected:
			case rec.delivery == byThisRun, reason == "" && !r.plan.Executed:
				s.Records++
			case reason != "":
				s.Skipped[reason]++
			}
		}
		if s.Skipped[Reprocessed] > 0 {
			s.MayBeReprocessed, _ = spansOf(s.records, func(rec *record) bool {
				return rec.outcome == committed && rec.mayBeReprocessed() && rec.delivery == undelivered
			})
		}
		r.plan.Records += s.Records
	}
	r.plan.Partitions = r.entries()
}
