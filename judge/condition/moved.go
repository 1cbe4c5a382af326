package condition

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/history"
)

// OffsetsMoved holds after the committed offsets of a stopped service were moved past unread records. It is a
// ticket, because operators do that on purpose, and Kafka still has the records.
var OffsetsMoved = &Kind{
	Name: "offsets_moved", Alert: "KafkaGroupOffsetsMoved", Level: GroupTopic, Event: true,
	Summary:  "was moved past unread records",
	Impact:   "Its committed offsets advanced while it had no members, as in a reset. Its consumers will not read those records.",
	NextStep: "If that was intended, do nothing. Otherwise rewind the group before retention deletes the records. It then repeats all later records.",
	Meaning:  "The committed offsets of a stopped service were moved forward while its group had no members. It fires for 10 minutes.",
	Runbook:  "offsets-moved",
	finder:   ofEachSubject(findOffsetsMoved),
}

func findOffsetsMoved(s *evaluation, h *history.Subject) {
	var moves []history.Skip
	var ranges []string
	for _, k := range h.Skips {
		if k.Cause == history.Moved && s.Ended.Sub(k.At) < EventLasts {
			moves = append(moves, k)
			ranges = append(ranges, fmt.Sprintf("%d to %d on partition %d", k.From, k.To-1, k.Partition))
		}
	}
	if len(moves) == 0 {
		return
	}
	c := s.ofEvents(h, moves)
	c.Detail = "It skipped the offsets " + text.List(ranges, maxPartitions, more) + "."
	s.put(c)
}
