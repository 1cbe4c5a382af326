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
	finder:   func() func(*evaluation) { return aborts{make(failures), make(map[producer]time.Time)}.find },
}

// withoutCommit is how long an application must have committed nothing.
const withoutCommit = 150 * time.Second

// aborts tracks the subjects that abort, and the recent commits of all.
type aborts struct {
	failures  failures
	committed map[producer]time.Time // by committerOf
}

// committerOf returns the producer whose commit excuses the aborts of a transactional ID. The producers of a shared
// application can be unrelated, even on one topic.
func committerOf(subject Subject, id string) producer {
	if identity.Shared(subject.Application) {
		return producer{id: identity.Of(subject.Application, id)}
	}
	return producer{Subject: subject}
}

func (m aborts) find(s *evaluation) {
	if s.followsLogGap() {
		maps.DeleteFunc(m.failures, func(subject Subject, f *failing) bool { return !f.wasDue(s.failingAlertsAfter(subject.Application)) })
	}
	m.forgetCommits(s.Ended)
	for _, e := range s.log().Ended {
		if e.Result != lag.Committed {
			subject := s.topics.subjectOf(e)
			m.failures.record(subject, s.Ended)
			m.failures[subject].id = e.ID
			m.failures[subject].failed.addAbort(e, s.Ended)
			continue
		}
		s.topics.committedBy(e, func(subject Subject) {
			m.committed[committerOf(subject, e.ID)] = s.Ended
			// This ID has recovered. The last one stays, or the condition's topics would become unknown.
			if f := m.failures[subject]; f != nil && len(f.failed) > 1 {
				delete(f.failed, e.ID)
			}
		})
	}
	m.failures.report(s, func(subject Subject, _ int) bool {
		f := m.failures[subject]
		return f.read.Sub(m.committed[committerOf(subject, f.id)]) > withoutCommit
	})
}

// forgetCommits drops the old commits. Those of a producer with failures stay, because its log may be unread since.
func (m aborts) forgetCommits(now time.Time) {
	failing := make(map[producer]bool, len(m.failures))
	for subject, f := range m.failures {
		failing[committerOf(subject, f.id)] = true
	}
	maps.DeleteFunc(m.committed, func(p producer, at time.Time) bool { return now.Sub(at) > withoutCommit && !failing[p] })
}
