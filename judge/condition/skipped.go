package condition

import (
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Skipped holds after a group's commit passed records that it had not read.
var Skipped = &Kind{
	Name: "skipped", Alert: "KafkaGroupSkippedRecords", Level: GroupTopic, Critical: true, Event: true,
	Summary:  "probably skipped records",
	Impact:   "The log start offset passed its committed offset, and its next commit was after the gap.",
	NextStep: advice.UnlessPurged + "increase the retention. A rewind repeats all later records, but recovers the skipped ones that still exist.",
	Meaning:  "A group continued after records that were deleted before it read them, in the last 10 minutes. Offsets that `KafkaGroupCommitsLost` has reported do not page again.",
	Runbook:  "skipped-records",
	finder:   ofEachSubject(findSkipped),
}

// findSkipped judges the skips with the least notice, so that a further loss pages whatever came before it.
func findSkipped(s *evaluation, h *history.Subject) {
	for _, notice := range []history.Notice{history.Unreported, history.PerhapsPaged, history.Paged} {
		skips, gaps := s.recentSkips(h, notice)
		if worstOf(gaps) != history.Records {
			continue
		}
		c := s.ofSkips(h, skips, gaps)
		if notice != history.Unreported {
			c.Handover.Unlearned = handover.Repeat
		}
		c.delayWhile(notice == history.Paged, delay.SameLoss)
		s.put(c)
		return
	}
}

// recentSkips returns the skips after a deletion whose event still lasts and that have at most some notice, and the gap of each.
func (s *evaluation) recentSkips(h *history.Subject, most history.Notice) (skips []history.Skip, gaps []history.Gap) {
	for _, k := range h.Skips {
		if k.Cause != history.Moved && s.Ended.Sub(k.At) < EventLasts && k.Notice() <= most {
			skips = append(skips, k)
			gaps = append(gaps, k.Gap())
		}
	}
	return skips, gaps
}

// ofEvents returns a condition with the partitions of at least one skip, and the age of the last.
func (s *evaluation) ofEvents(h *history.Subject, skips []history.Skip) Condition {
	c := ofRows(h, rows(h.TopicView, func(row *lag.GroupPartitionView) bool {
		return slices.ContainsFunc(skips, func(k history.Skip) bool { return k.Partition == row.Partition })
	}))
	c.For = s.Ended.Sub(skips[len(skips)-1].At)
	return c
}

// ofSkips returns the condition of at least one skip after a deletion.
func (s *evaluation) ofSkips(h *history.Subject, skips []history.Skip, gaps []history.Gap) Condition {
	offsets := make(map[history.Cause]lag.Count)
	for _, k := range skips {
		offsets[k.Cause] += k.Offsets()
	}
	c := s.ofEvents(h, skips)
	c.Handover.Gaps = inheritedGaps(h, gaps)
	c.Detail = fmt.Sprintf("Up to %d offsets were deleted before it read them. %s", offsets[history.Deleted], c.Detail)
	if jump := offsets[history.Reset]; jump > 0 {
		c.Detail += fmt.Sprintf(" It may also have jumped over %d to the end of the log.", jump)
	}
	c.nameTimestamps(s.set.Forecasts.Of(h.Group, h.Topic))
	return c
}
