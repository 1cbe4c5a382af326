package incident

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
)

func TestRemovedOffsetsOutlastTheirCondition(t *testing.T) {
	var h History
	j, changes := judge.New(judge.Options{}), 0
	for minute := range time.Duration(120) {
		v := view(minute, "")
		if minute == 0 {
			row := lag.GroupPartitionView{Partition: 1, Committed: lag.KnownInt[lag.Offset](7), HWMLag: lag.KnownInt[lag.Count](2), State: lag.StateConsuming}
			v.Groups = []lag.GroupView{{Name: "billing", Duty: lag.DutyExpected, Topics: []lag.GroupTopicView{{Topic: "orders", Partitions: []lag.GroupPartitionView{row}}}}}
		}
		changes += len(h.Observe(j.Next(v), time.Minute).Incidents)
	}
	const want = `"removed":{"group":"billing","topic":"orders","at":"2026-01-01T00:02:00Z","offsets":[{"partition":1,"offset":7}]}`
	if listed, err := json.Marshal(h.List()); err != nil || changes != 1 || !strings.Contains(string(listed), want) {
		t.Errorf("%d changes, incidents %s: %v", changes, listed, err)
	}
}
