package advice

import (
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestTheCommandAfterAnOutageCoversEveryDoubt(t *testing.T) {
	const since = " --since=2026-01-01T00:00:00Z"
	unread := lag.Doubt{Topic: "orders", First: 3, Last: 5}
	truncated := lag.Doubt{Topic: "ledger", First: 7, Last: 8, Reason: lag.OutcomeTruncated}
	var many []lag.Doubt
	for partition := range int32(50) {
		many = append(many, lag.Doubt{Topic: "orders", Partition: partition})
	}
	for name, c := range map[string]struct {
		check   lag.OutageCheck
		command string
		warns   bool // of an unclean election
	}{
		"one range":             {lag.OutageCheck{Doubts: []lag.Doubt{unread}}, "repair --range=orders:0:3-5", false},
		"two ranges":            {lag.OutageCheck{Doubts: []lag.Doubt{unread, many[1]}}, "repair --range=orders:0:3-5 --range=orders:1:0-0", false},
		"too many ranges":       {lag.OutageCheck{Doubts: many}, "repair --topic=orders" + since, false},
		"unlisted partitions":   {lag.OutageCheck{Doubts: []lag.Doubt{unread}, Unlisted: true}, "repair --all" + since, false},
		"only a truncation":     {lag.OutageCheck{Doubts: []lag.Doubt{truncated}}, "", true},
		"a truncation and more": {lag.OutageCheck{Doubts: []lag.Doubt{truncated, unread}}, "repair --range=orders:0:3-5", true},
	} {
		c.check.LastRead = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
		step, command := Commands{}.CheckOutage(c.check)
		if strings.TrimPrefix(command, "lso-exporter ") != c.command || strings.Contains(step, "unclean election") != c.warns {
			t.Errorf("%s: %s Run: %s", name, step, command)
		}
	}
}
