package alert

import (
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

const restoreTheSink = "If the producer is a two-phase sink such as Flink and is down, restore it from its checkpoint now."

// unidentifiedPage returns the page on a transaction without a verdict. Its command has the length that it
// has in a pod.
func unidentifiedPage(change func(*lag.Blocker)) Alert {
	s := newScene()
	s.alerts = NewTracker(Options{Address: "localhost:10308", Cluster: "production-eu-west-1", Container: &advice.Container{
		Namespace: "payments-production", Name: "lso-exporter", Target: "deployment/invoice-enrichment-worker",
	}})
	s.open("", lag.Unknown, 0)
	s.blocker.TransactionalID = ""
	change(s.blocker)
	s.amend = func(v *lag.View) { v.Cluster = lag.Known(lag.Cluster{ID: "4L6g3nShT-eMCtK--X86sw"}) }
	s.run(10*time.Minute, s.catchUp)
	return s.find(condition.Stalled)
}

func TestAnUnidentifiedTransactionRestoresItsSinkFirst(t *testing.T) {
	for _, reason := range lag.Reasons() {
		page := unidentifiedPage(func(b *lag.Blocker) { b.Reason = reason })
		if !strings.HasPrefix(page.Step, restoreTheSink) || !strings.Contains(page.Step, advice.RestartNoOther) || !strings.HasSuffix(page.Command, "--topic=sessions") {
			t.Errorf("%s: the next step is %s", reason, page.NextStep())
		}
	}
}

func TestTheStepForASinkFollowsTheEvidence(t *testing.T) {
	const identify = "Identify the transaction before you restart or abort anything."
	for name, c := range map[string]struct {
		id       string
		evidence lag.Evidence
		first    string
		restores bool
	}{
		"unknown":         {"", lag.Evidence{Incomplete: true}, restoreTheSink, true},
		"maybe committed": {"", lag.Evidence{Incomplete: true, Suspect: true}, advice.SaveCommitted, true},
		"committed":       {"", lag.Evidence{Committed: true}, advice.SaveCommitted, false},
		"aborted":         {"", lag.Evidence{Aborted: true}, identify, false},
		"Kafka Streams":   {"ranking-0_3", lag.Evidence{}, identify, false},
	} {
		page := unidentifiedPage(func(b *lag.Blocker) { b.TransactionalID, b.Evidence = c.id, &c.evidence })
		if !strings.HasPrefix(page.Step, c.first) || strings.Contains(page.Step, restoreTheSink) != c.restores {
			t.Errorf("%s: the next step is %s", name, page.NextStep())
		}
	}
}
