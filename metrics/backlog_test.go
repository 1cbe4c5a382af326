package metrics

import (
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Without a sample, the rules would compare a retired group's total with the objective.
func TestBacklogOfARetiredGroup(t *testing.T) {
	behind := lag.KnownInt[lag.Count](50)
	topics := []lag.GroupTopicView{{
		Topic: "t", LSOLag: behind, Partitions: []lag.GroupPartitionView{{State: lag.StateInactive, LSOLag: behind, HasUnread: true}},
	}}
	view := aView()
	view.Groups = []lag.GroupView{{Name: "kept", Members: lag.KnownInt(0), Topics: topics}, {Name: "retired", Duty: lag.DutyNone, Members: lag.KnownInt(0), Topics: topics}}
	e := at(0, Options{})
	e.Publish(judged(view))
	const want = `kafka_group_unread_offsets{group="retired",partition="",topic="t"} 0` + "\n"
	if page := text(t, e); !strings.Contains(page, want) || strings.Count(page, "kafka_group_unread_offsets{") != 1 {
		t.Errorf("want only\n%sin\n%s", want, ofKafka(page))
	}
}
