package condition

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/cadence"
	"github.com/lso-exporter/lso-exporter/lag"
)

// TimedOut holds after a coordinator aborted an application's transaction by timeout.
var TimedOut = &Kind{
	Name: "timed_out", Alert: "KafkaTransactionTimedOut", Level: Application, Event: true,
	Summary:  "had a transaction time out",
	Impact:   "The coordinator aborted it. A two-phase sink such as Flink has lost its records if they were part of a completed checkpoint.",
	NextStep: "Check that the application is running. For a two-phase sink, check its output for missing records.",
	Meaning:  "A coordinator aborted a transaction by timeout in the last 10 minutes. Without the txnlog collector, a timeout of under 6m takes two in a row.",
	Runbook:  "transaction-timed-out",
	finder: func() func(*evaluation) {
		last := make(map[string]time.Time) // by application
		return func(s *evaluation) {
			for _, e := range s.log().Ended {
				if e.Result == lag.TimedOut {
					last[e.Application] = s.Ended
				}
			}
			// A Fetch sees only some timeouts, so they count once they repeat. One whose deadline can page
			// counts at once, because the end of that page would otherwise read as a rescue.
			for _, e := range s.Fetched {
				_, pages := cadence.AtRisk(e.Timeout, 0)
				if e.Result == lag.TimedOut && (pages || slices.Contains(s.notCommitting, e.Application)) {
					last[e.Application] = s.Ended
				}
			}
			maps.DeleteFunc(last, func(_ string, at time.Time) bool { return s.Ended.Sub(at) >= EventLasts })
			for _, name := range slices.Sorted(maps.Keys(last)) {
				s.add(Condition{Subject: Subject{Application: name}, For: s.Ended.Sub(last[name])})
			}
		}
	},
}
