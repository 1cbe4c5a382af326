package condition

import (
	"slices"
	"strconv"

	"github.com/lso-exporter/lso-exporter/internal/text"
)

// OffsetsRemoved holds after committed offsets of a running group have expired or were deleted.
var OffsetsRemoved = &Kind{
	Name: "offsets_removed", Alert: "KafkaGroupOffsetsRemoved", Level: GroupTopic, Event: true,
	Summary:  "has lost its committed offsets",
	Impact:   "They expired or were deleted. Its consumers will skip records or start over, depending on auto.offset.reset.",
	NextStep: "If the group is retired, do nothing. Otherwise restore the offsets before its consumers start.",
	Meaning:  "Committed offsets of a group that was seen running expired or were deleted in the last 10 minutes.",
	Runbook:  "offsets-removed",
	finder: stateless(func(s *evaluation) {
		for _, r := range slices.Backward(s.set.Removals) {
			subject, ago := Subject{Group: r.Group, Topic: r.Topic}, s.Ended.Sub(r.At)
			if ago >= EventLasts || s.set.Find(s.kind, subject) != nil {
				continue
			}
			var last []string
			for _, c := range r.Offsets[:min(len(r.Offsets), maxPartitions+1)] {
				last = append(last, offset(c.Offset)+" on partition "+strconv.Itoa(int(c.Partition)))
			}
			s.put(Condition{Subject: subject, For: ago, Detail: "It had committed " + text.List(last, maxPartitions, more) + "."})
		}
	}),
}
