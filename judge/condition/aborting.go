package condition

import (
	"maps"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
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
	finder:   func() func(*evaluation) { return aborts{make(failures), make(map[string]time.Time)}.find },
}

// withoutCommit is how long an application must have committed nothing.
const withoutCommit = 150 * time.Second

// aborts tracks the applications that abort, and the recent commits of all.
type aborts struct {
	failures  failures
	committed map[string]time.Time // by identity.Of
}

func (m aborts) find(s *evaluation) {
	if s.followsLogGap() {
		maps.DeleteFunc(m.failures, func(application string, f *failing) bool { return !f.wasDue(s.failingAlertsAfter(application)) })
	}
	m.forgetCommits(s.Ended)
	for _, e := range s.log().Ended {
		if e.Result == lag.Committed {
			m.committed[identity.Of(e.Application, e.ID)] = s.Ended
			// This ID has recovered. The last one stays, or the condition's topics would become unknown.
			if f := m.failures[e.Application]; f != nil && len(f.failed) > 1 {
				delete(f.failed, e.ID)
			}
		} else {
			m.failures.record(e.Application, s.Ended)
			m.failures[e.Application].id = e.ID
			m.failures[e.Application].failed.addAbort(e, s.Ended)
		}
	}
	m.failures.report(s, func(application string, _ int) bool {
		f := m.failures[application]
		return f.read.Sub(m.committed[identity.Of(application, f.id)]) > withoutCommit
	})
}

// forgetCommits drops the old commits. Those of a producer with failures stay, because its log may be unread since.
func (m aborts) forgetCommits(now time.Time) {
	failing := make(map[string]bool, len(m.failures))
	for application, f := range m.failures {
		failing[identity.Of(application, f.id)] = true
	}
	maps.DeleteFunc(m.committed, func(name string, at time.Time) bool { return now.Sub(at) > withoutCommit && !failing[name] })
}
