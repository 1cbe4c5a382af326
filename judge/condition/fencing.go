package condition

// Fencing holds while an application's producers keep taking over each other's
// transactional IDs.
var Fencing = &Kind{
	Name: "fencing", Alert: "KafkaProducersFencing", Level: Application,
	Setting: "alerts.producers_failing",
	Summary: "keeps initializing transactional IDs that are in use",
	Impact:  "Two instances may share a transactional ID and keep fencing each other, or one instance may keep replacing its producer.",
	NextStep: "Search the application's logs for ProducerFencedException. If it is there, give each instance its own transactional ID prefix. " +
		"If not, look for the error after which the application replaces its producer.",
	Meaning: "Transactional IDs that are in use are initialized more than 5 times in 4 minutes, the last within 2 minutes.",
	Runbook: "producers-fencing",
	finder:  func() func(*evaluation) { return make(failures).findTakeovers },
}

// usualTakeovers is how many takeovers restarts can explain.
const usualTakeovers = 5

func (m failures) findTakeovers(s *evaluation) {
	for _, application := range s.log().TakenOver {
		m.record(Subject{Application: application}, s.Ended)
	}
	for id, application := range s.log().TakenOverIDs {
		if f := m[Subject{Application: application}]; f != nil {
			f.failed.add(id, failedID{last: s.Ended})
		}
	}
	// A takeover has no topics, but the transaction that it aborts does.
	for _, e := range s.log().Ended {
		f := m[Subject{Application: e.Application}]
		if f == nil || e.AbortedOn == nil {
			continue
		}
		if takeover, found := f.failed[e.ID]; found {
			f.failed.addAbort(e, takeover.last)
		}
	}
	m.report(s, func(subject Subject, count int) bool {
		return count > usualTakeovers && m[subject].read.Sub(m[subject].last) <= failureWindow/2
	})
}
