package groupstate

import "time"

// A broker that rejects the exporter's credentials is running, and may well serve the applications. Such a
// sweep is therefore no outage, and its time counts against a group whose record has waited through it.

// ObserveRejection adds the time since the previous sweep, if there was one, to the unobserved time of every
// committed offset. Nothing is learned from that time.
func (t *Tracker) ObserveRejection(at time.Time) {
	for _, g := range t.groups { // there are none before the first sweep
		for _, topic := range g.topics {
			topic.guesses.Interrupt()
			for i := range topic.partitions {
				topic.partitions[i].unobserved += at.Sub(*t.ended)
				topic.partitions[i].cycled = false
			}
		}
	}
	t.ended = &at
}

// countUnobserved adds the unobserved time to the present wait, as far as the next record is that old.
// That age can also be due to a backlog or a backfill, so the group must first have been seen to be late.
func (m *commitTracker) countUnobserved(age, lateAfter time.Duration) {
	if m.unobserved == 0 || m.waited < lateAfter {
		return
	}
	counted := max(0, min(m.unobserved, age-m.waited))
	m.unobserved -= counted
	m.waited += counted
	m.watched += counted
	if m.busy > 0 {
		m.busy += counted // its member was working off another backlog
	}
}
