package alert

import (
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// endTransactions makes an application end one transaction in each sweep. The results repeat.
func (s *scene) endTransactions(application string, topics lag.TopicNames, results ...lag.TransactionResult) {
	s.amend = func(v *lag.View) {
		e := lag.EndedTransaction{Application: application, ID: application + "-0", Result: results[int(s.now/sweepInterval)%len(results)]}
		if e.Result != lag.Committed {
			e.AbortedOn = &topics
		}
		v.TransactionLog = &lag.TransactionLog{Ended: []lag.EndedTransaction{e}}
	}
}

func TestAnAlertOnAProducerNamesItsTopics(t *testing.T) {
	for want, topics := range map[string]lag.TopicNames{
		"topic bills.":             {"__consumer_offsets", "bills"},
		"topics a, b, c and more.": {"d", "c", "b", "a"},
		`topic "a\nb".`:            {"a\nb"},
		"":                         {"__consumer_offsets"},
	} {
		s := working()
		s.endTransactions("tx", topics, lag.TimedOut)
		timeOut := s.amend
		s.amend = func(v *lag.View) {
			timeOut(v)
			v.TransactionLog.TakenOver, v.TransactionLog.TakenOverIDs = []string{"tx"}, map[string]string{"tx-0": "tx"}
		}
		s.run(12*time.Minute, s.catchUp)
		for _, kind := range condition.Kinds() {
			if kind.Level != condition.Application {
				continue
			}
			detail := s.find(kind).Detail
			if !strings.Contains(detail, want) || strings.Contains(detail, "topic") != (want != "") {
				t.Errorf("%s: got %q, want %q", kind.Alert, detail, want)
			}
		}
	}
}
