package condition

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Aborting holds while an application keeps aborting transactions and commits none.
var Aborting = &Kind{
	Name: "aborting", Alert: "KafkaTransactionsAborting", Level: Application,
	Setting:  "alerts.producers_failing",
	Summary:  "keeps aborting transactions and commits none",
	Impact:   "read_committed consumers get no records from it, and their lag looks normal. The usual causes are a record that always fails and a restart loop.",
	NextStep: "Look for a repeating exception in the application's log.",
	Meaning:  "An application keeps aborting transactions and has committed none for 150 seconds.",
	Runbook:  "transactions-aborting",
	finder:   func() func(*sweep) { return make(failures).findAborts },
}

// withoutCommit is how long an application must have committed nothing.
const withoutCommit = 150 * time.Second

func (m failures) findAborts(s *sweep) {
	for _, e := range s.log().Ended {
		if e.Result != lag.Committed {
			m.record(e.Application, s.Ended)
		}
	}
	for _, e := range s.log().Ended {
		if f := m[e.Application]; f != nil && e.Result == lag.Committed {
			f.committed = s.Ended
		}
	}
	m.report(s, func(f *failing, _ int) bool { return s.Ended.Sub(f.committed) > withoutCommit })
}
