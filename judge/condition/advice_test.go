package condition

import (
	"strings"
	"testing"
)

func TestTheAdviceAfterALossMentionsDeleteRecords(t *testing.T) {
	for _, step := range []string{Skipped.NextStep, Lost.NextStep, deletedStep} {
		if !strings.Contains(step, "DeleteRecords") {
			t.Errorf("blames only the retention: %s", step)
		}
	}
}
