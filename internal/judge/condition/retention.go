package condition

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/delay"
	"github.com/lso-exporter/lso-exporter/internal/judge/forecast"
	"github.com/lso-exporter/lso-exporter/internal/judge/history"
	"github.com/lso-exporter/lso-exporter/internal/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag"
)

// RetentionNear holds while a group's next record is close to deletion, unless the group is
// catching up. A replay from the start of the log is close to deletion, but safe.
var RetentionNear = &Kind{
	Name: "retention_near", Alert: "KafkaGroupRetentionNear", Level: GroupTopic, Timing: WallTime,
	Summary:  "has unread records near the end of their retention",
	Impact:   "Kafka deletes them whether or not they were read.",
	NextStep: "Increase the retention, then find out why the group is behind.",
	Meaning:  "A group's next record has used most of its retention, and the group is not catching up.",
	Runbook:  "retention-deadline",
	finder:   endangered(forecast.Holding, margin{share: 4, least: 2 * time.Hour, mostShare: 2}),
}

// RetentionImminent holds while a group will lose records unless somebody acts.
var RetentionImminent = &Kind{
	Name: "retention_imminent", Alert: "KafkaGroupRetentionImminent", Level: GroupTopic, Critical: true, Timing: WallTime,
	Summary:  "is about to lose unread records to retention",
	Impact:   RetentionNear.Impact,
	NextStep: RetentionNear.NextStep,
	Meaning:  "A group's next record has little retention left, and the group is stopped, blocked or losing ground.",
	Runbook:  RetentionNear.Runbook,
	finder:   endangered(forecast.Losing, margin{share: 5, least: time.Hour, mostShare: 3}),
}

// A margin is how long before a deadline a condition begins. The margin is limit/share, so
// that one rule suits every topic. A short margin is raised to least, which leaves a person
// time to act, but never above limit/mostShare. Ordinary lag would otherwise alert on a
// topic with a short retention.
type margin struct{ share, least, mostShare time.Duration }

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

// endangered returns a finder of groups with a deadline within the margin m. A group must
// also be stuck, or the trend of its time lag (the heading) must be at least as bad as
// worst.
func endangered(worst forecast.Heading, m margin) func() func(*evaluation) {
	return ofEachSubject(func(s *evaluation, h *history.Subject) {
		var affected, undecided []*lag.GroupPartitionView
		var nearest forecast.Deadline
		urgent := false
		for _, p := range s.notable(h) {
			lasted, stuck := s.trouble(h, p.Row)
			for _, d := range p.Deadlines {
				if d.Left > m.of(d.Of) {
					continue
				}
				if s.mayBeLate(h, p.Row) {
					undecided = append(undecided, p.Row)
				}
				// A group that works off a burst loses ground, but may finish in half the time left.
				inTime := !stuck && p.CatchUp.IsKnown() && value(p.CatchUp) <= d.Left/safetyFactor
				if inTime || (!stuck && p.Heading < worst) {
					continue
				}
				if len(affected) == 0 || d.Left < nearest.Left {
					nearest = d
				}
				urgent = urgent || s.cannotWait(h, stuck, lasted, d.Left)
				affected = append(affected, p.Row)
			}
		}
		if len(affected) == 0 {
			s.continueAlert(h, slices.Compact(undecided))
			return
		}
		c := ofRows(h, slices.Compact(affected))
		c.delayWhile(neverSeen(h.GroupView), delay.Dormant)
		c.Deadline = nearest
		if !urgent {
			c.tooEarly()
		}
		// A group that may have ended on purpose gets no page. If that group was seen working
		// (DutyLikely), the ticket is still due.
		doubted := mayHaveEnded(h.GroupView) && (s.kind.Critical || h.GroupView.Duty != lag.DutyLikely)
		switch {
		case doubted:
			c.delay(delay.NeedNotRun, delay.Open)
			c.Unlearned = ofLoss + h.Group
		case !urgent && h.TopicView.Expectation.Provisional && s.set.Find(Stopped, c.Subject) != nil:
			c.Unlearned = s.unlearned(h.GroupView, waitKey(h))
		}
		c.hint(consequences[nearest.Limit])
		c.nameTimestamps(s.set.Forecasts.Of(h.Group, h.Topic))
		s.addTimed(c)
	})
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
	return lasted, row.State == lag.StateLost || row.State == lag.StateInactive
}

// cannotWait reports whether a deadline must alert now. The alert normally waits as long as
// the page on a stopped group. The wait ends early if no time to act would remain, and the
// trouble has used about a third of the available time. A deadline that has already passed,
// as in a replay, does not shorten the wait.
func (s *evaluation) cannotWait(h *history.Subject, stuck bool, lasted, left time.Duration) bool {
	patience := s.lateAfter(h) + s.policy.StoppedAlertsAfter
	if stuck && !Dormant(h.GroupView) {
		patience = s.pagesAfter(h)
	}
	return lasted >= patience || (left > 0 && left <= min(patience-lasted, safetyFactor*lasted)+cadence.TimeToAct)
}

// nameTimestamps adds a hint if backdated record timestamps cause the early deletion.
func (c *Condition) nameTimestamps(f *forecast.Forecast) {
	if f != nil && f.Nearest.Backdated > 0 {
		c.hint("The records have timestamps that are much older than their arrival, and retention follows the timestamps.")
		c.Deadline = f.Nearest
	}
}
