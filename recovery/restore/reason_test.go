package restore

import "testing"

func TestAReasonIsUnsettledUnlessItIsDeclaredOtherwise(t *testing.T) {
	for _, reason := range []Reason{Deleted, Recreated, Open, "a future reason"} {
		i := &Item{Skipped: map[Reason]int{Visible: 1, Unknown: 1, reason: 1}}
		if got, settlement := i.LeastSettled(); got != reason || settlement != Unsettled {
			t.Errorf("%s: got %q with settlement %d", reason, got, settlement)
		}
	}
}
