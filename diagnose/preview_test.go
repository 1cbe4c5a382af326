package diagnose

import (
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestPreviewShowsProvenTransactionsOnce(t *testing.T) {
	w := once(func(v *lag.View) {
		held(v, "orders", 3, blocker(lag.Hanging, lag.CompleteAbort, time.Hour))
		held(v, "payments", 0, ongoing(20*time.Second)) // it may be a checkpoint
	}).watch()
	reads := 0
	gather := func(v *lag.View) map[*lag.Blocker]lag.Evidence {
		reads++
		return map[*lag.Blocker]lag.Evidence{partition(v, "orders", 3).Blocker: {Committed: true}}
	}
	var p Preview
	first := p.Next(w, gather)
	if !strings.Contains(first, "Hanging transaction billing-7 blocks orders-3") || !strings.Contains(first, "Outcome:     committed") || strings.Contains(first, "payments") {
		t.Errorf("first preview:\n%s", first)
	}
	if second := p.Next(w, gather); second != "" || reads != 1 {
		t.Errorf("%d reads, second preview:\n%s", reads, second)
	}
}
