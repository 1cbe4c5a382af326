package condition

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestOnlyElsewhere(t *testing.T) {
	for name, c := range map[string]struct {
		topics []string
		writer string
		want   bool
	}{
		"aborted here too":           {[]string{"invoices", "parcels"}, "tx-b", false},
		"unknown topics":             {nil, "tx-b", false},
		"the failing ID writes here": {[]string{"invoices"}, "tx-a", false},
		"another ID writes here":     {[]string{"invoices"}, "tx-b", true},
	} {
		failed := make(FailedIDs)
		failed.addAbort(lag.EndedTransaction{ID: "tx-a", AbortedOn: c.topics}, time.Time{})
		if got := failed.OnlyElsewhere("parcels", c.writer); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
