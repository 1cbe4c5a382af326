package alert

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

const processID = "9b2c7b36-9f0e-4b2f-8c61-6f1d1b0a9f7e"

func TestAStreamsApplicationGetsNoAdviceForFlink(t *testing.T) {
	kinds := map[*condition.Kind]lag.Verdict{
		condition.NearTimeout: lag.OngoingTransaction, condition.Stopped: lag.OngoingTransaction,
		condition.TimedOut: lag.OngoingTransaction, condition.Overdue: lag.Overdue,
	}
	for suffix, want := range map[string]bool{processID + "-1": false, "0_3": false, "0-17": true, processID + "-0-17": true} {
		for kind, verdict := range kinds {
			s, id := working(), "billing-"+suffix
			s.open("billing", verdict, 15*time.Minute)
			s.blocker.TransactionalID = id
			s.run(10 * time.Minute)
			s.amend = func(v *lag.View) {
				v.Fetched = []lag.EndedTransaction{{ID: id, Application: "billing", Result: lag.TimedOut, Timeout: time.Hour}}
			}
			s.run(sweepInterval)
			a := s.find(kind)
			if text := sentences(a.Step, a.Detail, kind.Impact); strings.Contains(text, "Flink") != want {
				t.Errorf("%s of %s: %s", a.Name, id, text)
			}
		}
	}
}

func TestLongClientIDsDoNotFillTheDetail(t *testing.T) {
	s := working()
	s.amend = func(v *lag.View) {
		for row := range v.Groups[0].Topics[0].AllPartitions {
			row.Owner = &lag.Member{ClientID: fmt.Sprintf("billing-%s-StreamThread-%d-consumer", processID, row.Partition)}
		}
	}
	s.run(7 * time.Minute)
	if detail := s.find(condition.Stopped).Detail; strings.Count(detail, processID) != 1 {
		t.Errorf("the detail must name one member: %s", detail)
	}
}
