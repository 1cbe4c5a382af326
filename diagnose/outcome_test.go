package diagnose

import (
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestOutcomeComesFromEvidenceOnly(t *testing.T) {
	for _, c := range []struct {
		evidence *lag.Evidence
		want     lag.Outcome
		advice   string
	}{
		{nil, lag.OutcomeUnknown, "may have been acknowledged as committed"},
		{&lag.Evidence{Committed: true}, lag.OutcomeCommitted, "Write the missing COMMIT marker"},
		{&lag.Evidence{Aborted: true}, lag.OutcomeAborted, "Write the missing ABORT marker"},
		{&lag.Evidence{Aborted: true, Incomplete: true}, lag.OutcomeUnknown, "--commit or --abort"},
		{&lag.Evidence{Committed: true, Aborted: true}, lag.OutcomeUnknown, "have merged"},
	} {
		for _, state := range []lag.TransactionState{lag.CompleteCommit, lag.CompleteAbort, lag.Empty, lag.Ongoing} {
			s := once(func(v *lag.View) { held(v, "orders", 3, blocker(lag.Hanging, state, time.Hour)) })
			s.evidence = c.evidence
			got, text := s.watch().Report().Transactions[0].Outcome, strings.Join(strings.Fields(s.report()), " ")
			if got != c.want || !strings.Contains(text, c.advice) || strings.Contains(text, "kafka-transactions.sh") || strings.Contains(text, "Flink") {
				t.Errorf("%s with %+v: outcome %s, want %s and %q in\n%s", state, c.evidence, got, c.want, c.advice, text)
			}
		}
	}
}

func TestCheckpointWarningPrecedesEveryAbort(t *testing.T) {
	for name, s := range verdicts {
		text := strings.Join(strings.Fields(s.report()), " ")
		for _, advice := range []string{"forceTerminateTransaction", " abort --topic", "aborts the transaction"} {
			if before, _, found := strings.Cut(text, advice); found && !strings.Contains(before, "from its checkpoint before the deadline") {
				t.Errorf("%s: %q has no warning before it", name, advice)
			}
		}
	}
}
