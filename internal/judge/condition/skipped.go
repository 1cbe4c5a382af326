package condition

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/judge/forecast"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Skipped holds after a group's commit passed records that it had not read.
var Skipped = &Kind{
	Name: "skipped", Alert: "KafkaGroupSkippedRecords", Level: GroupTopic, Critical: true, Event: true,
	Summary:  "skipped records",
	Impact:   "Deletion overtook the group, and it continued after the gap.",
	NextStep: "Increase the retention. Rewind to the records that still exist.",
	Meaning:  "A group continued after records that were deleted before it read them, in the last 10 minutes.",
	Runbook:  "skipped-records",
	finder:   stateless(findSkipped),
}

func findSkipped(s *sweep) {
	for _, f := range s.set.Forecasts.All {
		recent := slices.DeleteFunc(slices.Clone(f.Skips), func(k forecast.Skip) bool { return s.Ended.Sub(k.At) >= EventLasts })
		if len(recent) == 0 {
			continue
		}
		affected := rows(f.TopicView, func(row *lag.GroupPartitionView) bool {
			return slices.ContainsFunc(recent, func(k forecast.Skip) bool { return k.Partition == row.Partition })
		})
		detail := owners(f.GroupView, affected)
		if slices.ContainsFunc(recent, func(k forecast.Skip) bool { return k.Cause == forecast.Reset }) {
			detail += " It jumped to the end of the log."
		}
		s.add(Condition{Subject: Subject{Group: f.Group, Topic: f.Topic}, For: s.Ended.Sub(recent[len(recent)-1].At), Detail: detail})
	}
}
