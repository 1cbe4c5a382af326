package condition

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestOnlyElsewhere(t *testing.T) {
	for name, c := range map[string]struct {
		topics *lag.TopicNames
		known  extent
		writer string
		want   bool
	}{
		"aborted here too":                 {&lag.TopicNames{"invoices", "parcels"}, allTopics, "tx-b", false},
		"unknown topics":                   {nil, allTopics, "tx-b", false},
		"the log rules out a former topic": {&lag.TopicNames{"invoices"}, allTopics, "tx-a", true},
		"a Fetch can miss a topic":         {&lag.TopicNames{"invoices"}, someTopics, "tx-a", false},
		"another ID writes here":           {&lag.TopicNames{"invoices"}, someTopics, "tx-b", true},
	} {
		failed := make(FailedIDs)
		failed.addAbort(lag.EndedTransaction{ID: "tx-a", AbortedOn: c.topics}, c.known, time.Time{})
		if got := failed.OnlyElsewhere("parcels", c.writer); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
