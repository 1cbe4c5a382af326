package advice

import (
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Only a known abort may lead to an ABORT marker, because any other would lose records.
func TestTheStepFollowsTheOutcome(t *testing.T) {
	for hang, want := range map[Hang]string{
		{Outcome: lag.OutcomeAborted}:                    "Write its ABORT marker",
		{Outcome: lag.OutcomeAborted, Continued: true}:   "Write its ABORT marker",
		{Outcome: lag.OutcomeCommitted}:                  "Write its COMMIT marker",
		{Outcome: lag.OutcomeCommitted, Continued: true}: "Write its COMMIT marker",
		{Outcome: lag.OutcomeMerged}:                     "Let repair produce them again",
		{Outcome: lag.OutcomeMerged, Continued: true}:    "Save the records now",
		{Outcome: lag.OutcomeUnknown}:                    "Let repair look for its outcome",
		{Outcome: lag.OutcomeUnknown, Continued: true}:   "Save the records now",
		{Outcome: lag.OutcomeUnknown, Compacted: true}:   "use --save now",
	} {
		step := hang.Step()
		if warns := strings.HasPrefix(step, "Do not abort it"); !strings.Contains(step, want) || warns == (hang.Outcome == lag.OutcomeAborted) {
			t.Errorf("%+v: %q, want %q", hang, step, want)
		}
	}
}

func TestOnlyEvidenceShowsCompaction(t *testing.T) {
	for evidence, want := range map[*lag.Evidence]bool{nil: false, {}: false, {TopicCompacted: true}: true} {
		if got := HangOf(&lag.Blocker{Evidence: evidence}).Compacted; got != want {
			t.Errorf("%+v: compacted is %t", evidence, got)
		}
	}
}

func TestAnUnknownOutcomeHasItsReason(t *testing.T) {
	for got, want := range map[string]string{
		Outcome(lag.OutcomeCommitted, ""):                     "Outcome: committed.",
		Outcome(lag.OutcomeUnknown, lag.OutcomeUnfinished):    "Outcome: unknown (unfinished).",
		Outcome(lag.OutcomeUnknown, lag.OutcomeNotAuthorized): "needs the Read ACL on the topic and on __transaction_state.",
	} {
		if !strings.HasSuffix(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
