package condition

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Lost holds while a committed offset stays below the log start offset. deleted.go compares it with the
// other two alerts on deleted records.
var Lost = &Kind{
	Name: "lost", Alert: "KafkaGroupCommitsLost", Level: GroupTopic, Critical: true, Timing: WallTime,
	Setting:  "alerts.commits",
	Summary:  "has lost records: they were deleted before it read them",
	Impact:   "Its committed offset is below the log start offset. Retention or DeleteRecords may have been faster than the group. Only the source can restore the deleted records.",
	NextStep: advice.AfterLoss(false, advice.ExtendRetention),
	Meaning:  "A committed offset stays below the log start offset.",
	Runbook:  "commits-lost",
	finder:   stateless(findLost),
}

func findLost(s *evaluation) {
	for _, h := range s.history.Subjects {
		if h.TopicView.Left {
			continue
		}
		lost := h.InState(lag.StateLost)
		switch worstOf(gapsOf(h, lost)) {
		case history.Records:
			s.addTimed(s.ofLostRows(h, lost))
			if page := s.set.Find(s.kind, Subject{Group: h.Group, Topic: h.Topic}); page != nil && page.Due() {
				h.NotePage(lost)
			}
		case history.PerhapsMarkers:
			// RetentionNear has the ticket. This only continues the page of an earlier exporter that saw a record.
			c := s.ofLostRows(h, lost)
			c.Handover.Unlearned = handover.Lost(h, c.Episode, lost)
			c.Excused = true
			c.delay(delay.PerhapsMarkers, delay.Open)
			s.addTimed(c)
		default:
			s.bridgeLoss(h)
		}
	}
}

// ofLostRows returns the condition of partitions in StateLost.
func (s *evaluation) ofLostRows(h *history.Subject, lost []*lag.GroupPartitionView) Condition {
	c := ofRows(h, lost)
	c.Episode = episodeOf(lost[0])
	c.Handover.Unlearned = handover.Lost(h, c.Episode, lost)
	c.Handover.Gaps = inheritedGaps(h, gapsOf(h, lost))
	c.delayWhile(dormantNotLapsed(h.GroupView), delay.Dormant)
	c.delayWhile(needNotRead(h), delay.NeedNotRun)
	if needNotRead(h) && slices.ContainsFunc(lost, func(row *lag.GroupPartitionView) bool { return row.Lost.OrZero() > 1 }) {
		c.Handover.Unlearned = handover.Loss.Of(h.Group) // more than a marker is gone, so what matters is whether the group should run
	}
	c.nameTimestamps(s.set.Forecasts.Of(h.Group, h.Topic))
	return c
}

// bridgeLoss continues an earlier exporter's page on a subject for which this exporter finds no loss yet.
func (s *evaluation) bridgeLoss(h *history.Subject) {
	// A new exporter has not watched for long enough to call the group lost.
	overtaken := func(row *lag.GroupPartitionView) bool {
		return history.MayHaveLost(row) && s.mayBeLate(row)
	}
	if h.HadLongWait() {
		s.continueAlert(h, rows(h.TopicView, overtaken))
	}
}
