package condition

import (
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Skipped holds after a group's commit passed records that it had not read.
var Skipped = &Kind{
	Name: "skipped", Alert: "KafkaGroupSkippedRecords", Level: GroupTopic, Critical: true, Event: true,
	Summary:  "probably skipped records",
	Impact:   "The log start offset passed its committed offset, and its next commit was after the gap.",
	NextStep: "Increase the retention. A rewind repeats all later records, but recovers the skipped ones that still exist.",
	Meaning:  "A group continued after records that were deleted before it read them, in the last 10 minutes.",
	Runbook:  "skipped-records",
	finder:   ofEachSubject(findSkipped),
}

func findSkipped(s *evaluation, h *history.Subject) {
	offsets := make(map[history.Cause]lag.Count)
	var partitions []int32
	for _, k := range h.Skips {
		if s.Ended.Sub(k.At) < EventLasts {
			offsets[k.Cause] += k.Offsets()
			partitions = append(partitions, k.Partition)
		}
	}
	if len(partitions) == 0 {
		return
	}
	c := ofRows(h, rows(h.TopicView, func(row *lag.GroupPartitionView) bool { return slices.Contains(partitions, row.Partition) }))
	c.For = s.Ended.Sub(h.Skips[len(h.Skips)-1].At)
	c.Detail = fmt.Sprintf("Up to %d offsets were deleted before it read them. %s", offsets[history.Deleted], c.Detail)
	if jump := offsets[history.Reset]; jump > 0 {
		c.Detail += fmt.Sprintf(" It may also have jumped over %d to the end of the log.", jump)
	}
	c.nameTimestamps(s.set.Forecasts.Of(h.Group, h.Topic))
	s.put(c)
}
