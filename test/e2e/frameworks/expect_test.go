//go:build linux

package frameworks

import (
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	blocked       = "KafkaGroupBlockedByTransaction"
	stopped       = "KafkaGroupStopped"
	lagging       = "KafkaGroupLSOLagSeconds"
	stalled       = "KafkaLSOStalled"
	nearTimeout   = "KafkaTransactionNearTimeout"
	timedOut      = "KafkaTransactionTimedOut"
	aborting      = "KafkaTransactionsAborting"
	notCommitting = "KafkaProducersNotCommitting"
	fencing       = "KafkaProducersFencing"

	keepFiring = 5 * time.Minute

	// urgentLatency covers a sweep, a scrape and an evaluation of the rule group with the most urgent pages.
	urgentLatency = 90 * time.Second
	// latency adds an evaluation for the other groups. They read a series that the first one records, and
	// Prometheus can evaluate them just before it.
	latency = urgentLatency + time.Minute
)

// learning gives the transactions of healthy jobs with long checkpoints two cycles. Every
// other healthy job must be silent from the start, and none may ever count as stopped.
var learning = map[string]time.Duration{"flink-3m": 6 * time.Minute, "flink-6m": 12 * time.Minute, "flink-8m": 16 * time.Minute}

// expectation is an alert that an incident raises.
type expectation struct {
	subject, name string
	within        time.Duration // of the fault
	lasting       bool          // the incident continues until the end of the run
}

// optional marks an alert that is correct but depends on timing.
const optional = 0

var expectations = []expectation{
	{"flink-restored", nearTimeout, 9*time.Minute + urgentLatency, false},
	{"flink-restored", stalled, optional, false}, // the deadline supersedes it
	{"flink-restored", stopped, 8 * time.Minute, false},
	{"flink-restored-reader", blocked, 5*time.Minute + latency, false},
	{"flink-downstream", blocked, 5*time.Minute + latency, false},
	{"flink-expired", nearTimeout, optional, false},
	{"flink-expired", timedOut, 4 * time.Minute, false},
	{"flink-expired", stopped, 8 * time.Minute, false},
	{"flink-abandoned", nearTimeout, 9*time.Minute + urgentLatency, false},
	{"flink-abandoned", stalled, optional, false}, // the deadline supersedes it
	{"flink-abandoned", timedOut, 17 * time.Minute, false},
	{"flink-abandoned", stopped, 8 * time.Minute, true},
	{"flink-abandoned-reader", blocked, 5*time.Minute + latency, false},
	{"flink-looping", stopped, 8 * time.Minute, true},
	{"flink-looping", aborting, 11 * time.Minute, true}, // its group's page names the producer
	{"flink-looping", fencing, optional, false},         // each restart replaces its producer
	{"streams-frozen", stopped, 8 * time.Minute, true},
	{"streams-frozen", timedOut, optional, false},
	{"streams-poisoned", stopped, 8 * time.Minute, true},
	{"listener-poisoned", stopped, 8 * time.Minute, true},
	{"listener-poisoned", aborting, 11 * time.Minute, true}, // its group's page names the producer
	{"sender-poisoned", aborting, optional, false},
	{"sender-poisoned", notCommitting, 14 * time.Minute, true},
	{"sender-twins", fencing, 11 * time.Minute, true},
	{"connect-cluster-files-source", timedOut, 3 * time.Minute, false},
	{"connect-files-sink", stopped, 8 * time.Minute, true},
}

// timeline has the moments of a run.
type timeline struct{ start, fault, connectFault, deadline, end time.Time }

func (l timeline) faultOf(subject string) time.Time {
	if strings.Contains(subject, "files") {
		return l.connectFault
	}
	return l.fault
}

// checkRaised requires every expected alert in time.
func (l timeline) checkRaised(t *testing.T, fired []firing) {
	for _, e := range expectations {
		i := slices.IndexFunc(fired, func(f firing) bool { return f.name == e.name && f.subject == e.subject })
		switch {
		case e.within == optional:
		case i < 0 || fired[i].from.Sub(l.faultOf(e.subject)) > e.within:
			t.Errorf("%s did not raise %s within %s", e.subject, e.name, e.within)
		case e.lasting && l.end.Sub(fired[i].to) > 2*fired[i].interval:
			t.Errorf("%s for %s resolved during the incident", e.name, e.subject)
		case e.subject == "flink-restored" && e.name == nearTimeout:
			notice := l.deadline.Sub(fired[i].from).Round(time.Second)
			t.Logf("the deadline alert gave %s of notice", notice)
			if least := 5*time.Minute + 30*time.Second - fired[i].interval; notice < least {
				t.Errorf("want at least %v of notice", least)
			}
		}
	}
}

// checkNoOthers fails for every alert that no incident explains.
func (l timeline) checkNoOthers(t *testing.T, fired []firing) {
	for _, f := range fired {
		fault := l.faultOf(f.subject)
		t.Logf("%-31s %-29s from %7s to %7s after the fault", f.name, f.subject, f.from.Sub(fault).Round(time.Second), f.to.Sub(fault).Round(time.Second))
		learned := l.start.Add(learning[strings.TrimSuffix(f.subject, "-reader")])
		early := f.name != stopped && f.from.After(l.start) && f.from.Before(learned) && f.to.Before(learned.Add(keepFiring))
		explained := f.from.After(fault) && slices.ContainsFunc(expectations, func(e expectation) bool {
			return e.subject == f.subject && (e.name == f.name || e.name == stopped && f.name == lagging)
		})
		if !early && !explained {
			t.Errorf("false alert %s for %q", f.name, f.subject)
		}
	}
}
