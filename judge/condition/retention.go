package condition

import (
	"cmp"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/forecast"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// RetentionNear holds while a group's next record is close to deletion, unless the group is
// catching up. A replay from the start of the log is close to deletion, but safe.
//
// It also reports the deletion itself where the evidence is too weak for Lost; see deleted.go.
var RetentionNear = &Kind{
	Name: "retention_near", Alert: "KafkaGroupRetentionNear", Level: GroupTopic, Timing: WallTime,
	Summary:  "has unread records near the end of their retention",
	Impact:   "Kafka deletes them whether or not they were read.",
	NextStep: "Increase the retention, then find out why the group is behind.",
	Meaning:  "A group's next record has used most of its retention, and the group is not catching up. It also reports a deletion if the consumer may be retired, or if the offsets may have been transaction markers.",
	Runbook:  "retention-deadline",
	finder:   stateless(findRetentionNear),
}

// RetentionImminent holds while a group will lose records unless somebody acts.
var RetentionImminent = &Kind{
	Name: "retention_imminent", Alert: "KafkaGroupRetentionImminent", Level: GroupTopic, Critical: true, Timing: WallTime,
	Summary:  "is about to lose unread records to retention",
	Impact:   RetentionNear.Impact,
	NextStep: RetentionNear.NextStep,
	Meaning:  "A group's next record has little retention left, and the group is stopped, blocked or losing ground.",
	Runbook:  RetentionNear.Runbook,
	finder:   ofEachSubject(findRetentionImminent),
}

// A margin is how long before a deadline a condition begins. The margin is limit/share, so
// that one rule suits every topic. A short margin is raised to least, which leaves a person
// time to act, but never above limit/mostShare. Ordinary lag would otherwise alert on a
// topic with a short retention. See leastMargin for a group that is stuck.
type margin struct{ share, least, mostShare time.Duration }

var (
	ticketMargin = margin{share: 4, least: 2 * time.Hour, mostShare: 2}
	pageMargin   = margin{share: 5, least: time.Hour, mostShare: 3}
)

func (m margin) of(limit time.Duration) time.Duration {
	return max(limit/m.share, min(limit/m.mostShare, m.least))
}

// safetyFactor is how many times a recovery or a pause must fit into the time left, because
// either may take twice as long as expected.
const safetyFactor = 2

// consequences says what each limit other than the retention of records costs.
var consequences = map[forecast.Limit]string{
	forecast.Tombstones:   "The limit is delete.retention.ms: after that, the group can miss that a key was deleted.",
	forecast.OffsetExpiry: "The limit is offsets.retention.minutes: the committed offsets expire, and the group then follows auto.offset.reset.",
}

func findRetentionNear(s *evaluation) {
	for _, h := range s.history.Subjects {
		if h.TopicView.Left && h.GroupView.Ephemeral {
			continue
		}
		// One subject has one ticket. Records that can still be saved come before a doubtful loss.
		d := s.dangerTo(h, forecast.Holding, ticketMargin)
		deadlineFirst := d.urgent && !lossIsTicket(h)
		if !deadlineFirst && s.doubtLoss(h) {
			continue
		}
		if lossIsTicket(h) {
			s.reportDeletion(h)
		} else {
			s.warnOfDeadline(h, d)
		}
	}
}

func findRetentionImminent(s *evaluation, h *history.Subject) {
	s.warnOfDeadline(h, s.dangerTo(h, forecast.Losing, pageMargin))
}

// A danger holds the partitions of a subject that are near a deadline.
type danger struct {
	// affected will not be read in time. An earlier exporter may know the same of undecided.
	affected, undecided []*lag.GroupPartitionView
	nearest             forecast.Deadline // of affected
	urgent              bool              // an ordinary pause no longer explains it, or time is running out
}

// dangerTo returns a subject's deadlines within a margin. The group must also be stuck or have missed its
// run, or the trend of its time lag (the heading) must be at least as bad as worst.
func (s *evaluation) dangerTo(h *history.Subject, worst forecast.Heading, m margin) (found danger) {
	for _, p := range s.notable(h) {
		lasted, stuck := s.trouble(h, p.Row)
		for _, d := range p.Deadlines {
			if d.Left > max(m.of(d.Of), s.leastMargin(h, p.Row)) || s.ignores(h, d.Limit) {
				continue
			}
			if s.mayBeLate(p.Row) {
				found.undecided = append(found.undecided, p.Row)
			}
			// A group that works off a burst loses ground, but may finish in half the time left.
			inTime := p.CatchUp.IsKnown() && p.CatchUp.OrZero() <= d.Left/safetyFactor
			tooSlow := p.Heading >= worst && !inTime
			switch {
			case s.missedRun(h, p.Row, d):
				found.urgent = true
			case stuck, tooSlow:
				found.urgent = found.urgent || s.cannotWait(h, stuck, lasted, d.Left)
			default:
				continue
			}
			if len(found.affected) == 0 || d.Left < found.nearest.Left {
				found.nearest = d
			}
			found.affected = append(found.affected, p.Row)
		}
	}
	return found
}

// leastMargin returns the margin that a partition has however short its limit is. A group that is known to be
// stopped or blocked has no ordinary lag, so its alert must come early enough to reach somebody. A group or an
// application that is still being learned may only be between two commits.
func (s *evaluation) leastMargin(h *history.Subject, row *lag.GroupPartitionView) time.Duration {
	subject := Subject{Group: h.Group, Topic: h.Topic}
	stop, block := s.set.Find(Stopped, subject), s.set.Find(Blocked, subject)
	stopped := stop != nil && stop.Holds() && row.IdleFor() >= s.lateAfter(h) && !h.TopicView.Expectation.Provisional
	blocked := block != nil && block.Holds() && row.State == lag.StateBlocked && block.Handover.Unlearned == ""
	if stopped || blocked {
		return cadence.TimeToAct
	}
	return 0
}

// ignores reports whether a limit is not worth the ticket on a consumer that has probably been retired.
// Kafka never shows that it has removed tombstones, so that ticket would not end.
func (s *evaluation) ignores(h *history.Subject, limit forecast.Limit) bool {
	if limit != forecast.Tombstones || s.kind.Critical {
		return false
	}
	givenUp := dormantNotLapsed(h.GroupView) && seenWorking(h)
	return h.TopicView.Left || givenUp
}

// warnOfDeadline records the condition of a danger.
func (s *evaluation) warnOfDeadline(h *history.Subject, d danger) {
	if len(d.affected) == 0 {
		s.continueAlert(h, slices.Compact(d.undecided))
		return
	}
	c := ofRows(h, slices.Compact(d.affected))
	c.Deadline = d.nearest
	c.Handover.Pause = s.pauseBeforeDeadline(&c)
	if needNotRead(h) {
		s.requireEvidence(&c, h)
	} else {
		c.delayWhile(dormantNotLapsed(h.GroupView), delay.Dormant)
	}
	if !d.urgent {
		c.tooEarly()
		if h.TopicView.Expectation.Provisional && s.set.Find(Stopped, c.Subject) != nil {
			c.Handover.Unlearned = cmp.Or(c.Handover.Unlearned, s.unlearned(h.GroupView, waitKey(h)))
		}
	}
	c.hint(consequences[d.nearest.Limit])
	c.nameTimestamps(s.set.Forecasts.Of(h.Group, h.Topic))
	s.addTimed(c)
}

// requireEvidence delays the alert on a consumer that may have ended on purpose. Its ticket needs an
// exporter that has seen it work, and its page an earlier exporter that expected it to run.
func (s *evaluation) requireEvidence(c *Condition, h *history.Subject) {
	if !s.kind.Critical && seenWorking(h) {
		return
	}
	c.delayWhile(dormantNotLapsed(h.GroupView), delay.Dormant)
	c.delay(delay.NeedNotRun, delay.Open)
	c.Excused = h.TopicView.Left // abandoned offsets are common in a healthy cluster
	c.Handover.Unlearned = handover.Retention.Of(h)
	if s.kind.Critical || c.Deadline.Limit == forecast.Tombstones {
		c.Handover.Unlearned = handover.Loss.Of(h.Group)
	}
}

// missedRun reports whether a job is so overdue that a deadline cannot wait until its commit is late.
//
// For example, a job pauses for 24 hours and its topic keeps 30. It is late after 36 hours, which is after
// the loss. The first third of the 6 spare hours is left to its scheduler, so it alerts after 26.
func (s *evaluation) missedRun(h *history.Subject, row *lag.GroupPartitionView, d forecast.Deadline) bool {
	t := h.TopicView
	waited, usual, grace := row.IdleFor(), t.Expectation.Usual, s.policy.StillAfter
	switch {
	case h.GroupView.Ephemeral, !unread(row):
		return false
	case d.Limit == forecast.Tombstones:
		return false // its default of one day would leave a nightly job no spare time
	case t.Left:
		waited, usual = row.UnassignedFor, t.UsualPause
	case t.Attendance == lag.Attended:
		grace += s.stoppedBeforeLoss(h.GroupView) // a running consumer may have read the records
	}
	overdue := waited - usual
	if beyond, seen := h.BeyondLastPause().Get(); seen {
		overdue = min(overdue, beyond) // a record that arrives unusually early waits longer for a punctual job
	} else if s.kind.Critical {
		return false // the wait rests on timestamps, which can be older than their records
	}
	isJob := usual > s.policy.StillAfter
	return isJob && overdue >= max(grace, d.Left/safetyFactor)
}

// notable returns the partitions of a subject that fall behind or near a deadline.
func (s *evaluation) notable(h *history.Subject) []forecast.Partition {
	if f := s.set.Forecasts.Of(h.Group, h.Topic); f != nil {
		return f.Notable
	}
	return nil
}

// trouble returns for how long a group has been stuck on a partition, or else behind.
func (s *evaluation) trouble(h *history.Subject, row *lag.GroupPartitionView) (lasted time.Duration, stuck bool) {
	if h.TopicView.Left {
		return row.UnassignedFor, row.UnassignedFor >= s.listenerLateAfter(h)
	}
	subject := Subject{Group: h.Group, Topic: h.Topic}
	if c := s.set.Find(Blocked, subject); c != nil && row.State == lag.StateBlocked {
		return c.For, true
	}
	if c := s.set.Find(Stopped, subject); c != nil && row.WaitingFor >= s.lateAfter(h) {
		return c.For + s.policy.StillAfter, true
	}
	if len(h.Readings) > 0 {
		lasted = (h.Readings[len(h.Readings)-1].At - h.Readings[0].At).Duration()
	}
	if row.State == lag.StateInactive {
		return max(lasted, row.WaitingFor), true
	}
	// A punctual job that has lost records needs no page on its next deadline too.
	return lasted, row.State == lag.StateLost && row.UnchangedFor >= h.TopicView.Expectation.LateAfter
}

// cannotWait reports whether a deadline must alert now. The alert normally waits as long as
// the page on a stopped group. The wait ends early if no time to act would remain, and the
// trouble has used about a third of the available time. A deadline that has already passed,
// as in a replay, does not shorten the wait.
func (s *evaluation) cannotWait(h *history.Subject, stuck bool, lasted, left time.Duration) bool {
	patience := s.lateAfter(h) + s.stoppedBeforeLoss(h.GroupView)
	if stuck && !Dormant(h.GroupView) {
		patience = s.lateForPage(h) + s.stoppedBeforeLoss(h.GroupView)
	}
	timeRunsOut := left > 0 && left <= min(patience-lasted, safetyFactor*lasted)+cadence.TimeToAct
	return lasted >= patience || timeRunsOut
}

// LeavesTime reports whether an operator can still act before the condition's records are deleted.
func (c *Condition) LeavesTime() bool {
	hasDeadline := c.Deadline.Of > 0
	return c.Deleted == 0 && (!hasDeadline || c.Deadline.Left > cadence.TimeToAct)
}

// nameTimestamps adds a hint if backdated record timestamps cause the early deletion.
func (c *Condition) nameTimestamps(f *forecast.Forecast) {
	if f != nil && f.Nearest.Backdated > 0 {
		c.hint("The records have timestamps that are much older than their arrival, and retention follows the timestamps.")
		c.Deadline = f.Nearest
	}
}
