package condition

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/delay"
)

// Never is the DueAfter of a condition for which this exporter begins no alert.
const Never = delay.Open

// DueAfter returns the value of Counted from which the alert is due if Kafka serves its subject, or Never.
func (c *Condition) DueAfter() time.Duration {
	return c.Delays.Without(delay.KafkaFault).Decide().Until
}

// Due reports whether the condition's alert is due.
func (c *Condition) Due() bool { return !c.Ended && c.Counted() >= c.Delays.Decide().Until }

// AwaitsKafka reports whether the alert must not begin now, because Kafka is the likely cause.
func (c *Condition) AwaitsKafka() bool { return c.Delays.Has(delay.KafkaFault) }

// Dormant reports whether the group has no members, and this exporter has no evidence that it should run.
// A dormant condition has a delay without an end, so it is never Due, and reports do not count it. It
// becomes an alert only if it has an unlearned key too. Unlike an excuse, dormancy does not end as the wait grows:
// it takes a member, a commit or a declared interval.
//
// For example, a new exporter finds the group reports without members and with records of the last three
// hours. It may be a leftover or a dead service. The rules page only if an earlier exporter expected it.
func (c *Condition) Dormant() bool { return c.Delays.Has(delay.Dormant) }

// Configured reports whether the threshold of the condition's kind is not the default. A rule file of 0.13.0 with
// a threshold of its own applies that to all other alerts.
func (c *Condition) Configured() bool {
	return c.Delays.Has(delay.Configured) || c.Delays.Has(delay.Lowered) || c.Delays.Has(delay.PageAfter)
}

// delay keeps the alert from beginning until the condition has an age.
func (c *Condition) delay(r *delay.Reason, until time.Duration) { c.Delays = c.Delays.With(r, until) }

// delayWhile keeps the alert from beginning if a fact holds in this view.
func (c *Condition) delayWhile(fact bool, r *delay.Reason) {
	if fact {
		c.delay(r, delay.Open)
	}
}

// tooEarly lets a condition whose cause may be an ordinary pause continue a firing alert, but begin none.
func (c *Condition) tooEarly() { c.delay(delay.TimeLeft, delay.Open) }

// Counted returns the part of the condition's duration that counts toward its alert.
func (c *Condition) Counted() time.Duration { return c.For - c.Paused }

// addCommonDelays adds the delays that every kind has to those of a finder.
func (s *evaluation) addCommonDelays(c *Condition) {
	threshold := s.thresholdOf(c)
	if threshold.Reason == delay.Lowered {
		c.Handover.Unlearned = ""
	}
	c.Delays = slices.Concat(delay.List{threshold}, c.Delays) // first, so that it is the reason for an equal delay
	c.delayWhile(c.Excused && c.Due(), delay.NotLate)
}

// applicationBridge is the time after an exporter's start in which a transaction must begin to get a
// remembered limit. An hourly job has run twice by then, and is learned. A longer bridge would let an
// outdated limit hide a deadline for longer.
const applicationBridge = 2 * time.Hour
