package alert

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

func TestATimeoutBeforeTheStartHasATicketUnlessNothingIsLost(t *testing.T) {
	ago := func(d time.Duration) time.Time { return origin.Add(-d) }
	timeout := func(id string, age time.Duration) lag.EndedTransaction {
		return lag.EndedTransaction{ID: id, Application: "invoicing", Result: lag.TimedOut, Timeout: time.Minute, Logged: ago(age)}
	}
	last := timeout("invoicing-0", 4*time.Minute)
	for name, c := range map[string]struct {
		timeouts       []lag.EndedTransaction
		lastCommit     time.Time
		atFirst, later State
	}{
		"a commit has followed":    {[]lag.EndedTransaction{last}, ago(time.Minute), "", ""},
		"the log was read twice":   {[]lag.EndedTransaction{last, last}, ago(time.Minute), "", ""},
		"no commit has followed":   {[]lag.EndedTransaction{last}, ago(6 * time.Minute), Pending, Due},
		"its ID timed out earlier": {[]lag.EndedTransaction{timeout("invoicing-0", 6*time.Minute), last}, ago(time.Minute), Due, Due},
		"a sink timed out earlier": {[]lag.EndedTransaction{timeout("invoicing-0-17", 6*time.Minute), last}, ago(time.Minute), Due, Due},
	} {
		s := newScene()
		s.amend = func(v *lag.View) {
			v.PastLog = lag.PastLog{TimedOut: c.timeouts, CommittedOffsets: map[string]bool{last.ID: true}, LastCommits: map[string]time.Time{"invoicing": c.lastCommit}}
			c.timeouts = nil
		}
		s.run(sweepInterval, s.catchUp)
		atFirst := s.find(condition.TimedOut).State
		s.run(3*time.Minute, s.catchUp)
		if later := s.find(condition.TimedOut).State; atFirst != c.atFirst || later != c.later {
			t.Errorf("%s: the ticket is %q and then %q", name, atFirst, later)
		}
	}
}
