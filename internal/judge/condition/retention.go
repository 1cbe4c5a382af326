package condition

import (
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/forecast"
	"github.com/lso-exporter/lso-exporter/lag"
)

// RetentionNear holds while a group's next record is close to deletion, unless the group is
// moving away from it. A replay from the start of the log is close, but safe.
var RetentionNear = &Kind{
	Name: "retention_near", Alert: "KafkaGroupRetentionNear", Level: GroupTopic,
	Summary:  "has unread records near the end of their retention",
	Impact:   "Kafka deletes them whether or not they were read.",
	NextStep: "Increase the retention, then find out why the group is behind.",
	Meaning:  "A group's next record has used most of its retention, and the group is not catching up.",
	Runbook:  "retention-deadline",
	finder: endangered(forecast.Holding, func(retention time.Duration) time.Duration {
		return max(retention/4, min(retention/2, 2*time.Hour))
	}),
}

// RetentionImminent holds while a group will lose records unless somebody acts.
var RetentionImminent = &Kind{
	Name: "retention_imminent", Alert: "KafkaGroupRetentionImminent", Level: GroupTopic, Critical: true,
	Summary:  "is about to lose unread records to retention",
	Impact:   RetentionNear.Impact,
	NextStep: RetentionNear.NextStep,
	Meaning:  "A group's next record has little retention left, and the group is stopped, blocked or losing ground.",
	Runbook:  RetentionNear.Runbook,
	finder: endangered(forecast.Losing, func(retention time.Duration) time.Duration {
		return max(retention/5, min(retention/3, time.Hour))
	}),
}

// endangered returns the finder of groups whose heading is at least as bad as worst, and
// whose deadline is within a margin of at most half the retention.
func endangered(worst forecast.Heading, margin func(retention time.Duration) time.Duration) func() func(*sweep) {
	return func() func(*sweep) {
		since := make(starts)
		return func(s *sweep) {
			since.expire(s)
			for _, f := range s.set.Forecasts.All {
				var affected []*lag.GroupPartitionView
				for _, p := range f.Notable {
					near := func(deadline lag.Optional[forecast.Deadline]) bool {
						d, known := deadline.Get()
						// A group that works off a burst loses ground, but may finish in time.
						return known && d.Left <= margin(d.Of) && (!p.CatchUp.IsKnown() || value(p.CatchUp) > d.Left/2)
					}
					if p.Heading >= worst && (near(p.ByTime) || near(p.BySize)) {
						affected = append(affected, p.Row)
					}
				}
				if subject := (Subject{Group: f.Group, Topic: f.Topic}); len(affected) > 0 {
					s.add(Condition{Subject: subject, For: since.lasted(s, subject), Dormant: Dormant(f.GroupView), Detail: owners(f.GroupView, affected)})
				}
			}
		}
	}
}

// starts holds when conditions without an episode began.
type starts map[Subject]episode

// lasted returns how long a subject's condition has held.
func (m starts) lasted(s *sweep, subject Subject) time.Duration {
	e, known := m[subject]
	if e.seen = s.Ended; !known {
		e.since = s.Ended
	}
	m[subject] = e
	return s.Ended.Sub(e.since)
}

// expire forgets the conditions that have ended. One that a few views lack continues.
func (m starts) expire(s *sweep) {
	for subject, e := range m {
		if s.Ended.Sub(e.seen) > endedFor {
			delete(m, subject)
		}
	}
}
