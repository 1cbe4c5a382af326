package condition

import (
	"math"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/lag/cadence"
)

// Never is the DueAfter of a condition for which this exporter begins no alert.
const Never = time.Duration(math.MaxInt64)

// Always is an allowance that excuses any duration.
const Always = 365 * 24 * time.Hour

// A Limit is a DueAfter that this exporter has learned, or that was declared. The rules remember the
// limit for an exporter that has not learned the subject yet.
type Limit struct {
	DueAfter time.Duration
	// Group or Application is the subject of the limit.
	Group, Application string
	// Declared means that the limit follows from a declared interval. The rules then forget the limit with
	// its exporter.
	Declared bool
}

// Due reports whether the condition's alert is due.
func (c *Condition) Due() bool { return c.Counted() >= c.DueAfter && !c.AwaitsKafka }

// Counted returns the part of the condition's duration that counts toward its alert.
func (c *Condition) Counted() time.Duration { return c.For - c.Paused }

// threshold returns the time for which a kind must hold at least.
func (s *evaluation) threshold(k *Kind) time.Duration { return s.policy.Thresholds[k.Setting] }

// setDue completes a condition's DueAfter, which its finder may have set to extend the threshold.
func (s *evaluation) setDue(c *Condition) {
	threshold := s.threshold(c.Kind)
	c.Configured = threshold != DefaultThresholds[c.Kind.Setting]
	if _, lowered := s.policy.Absolute[c.Kind.Setting]; lowered && c.Kind.Relaxed {
		c.DueAfter = threshold
		c.Unlearned = ""
	}
	c.DueAfter = max(c.DueAfter, threshold)
	if c.Dormant || c.Ended || (c.Excused && c.Due()) {
		c.DueAfter = Never
	}
}

// The prefixes of a group's limits.
const (
	withoutMembers    = "group/"
	withMembers       = "members/"
	ofOneRecord       = "one-record/" // Always if the group commits its last record's offset
	ofEmptyLoss       = "lost/"       // Always if deleted offsets held no record
	ticketLimitPrefix = "doubt/"      // the wait after which the group gets a ticket
	ofLoss            = "loss/"       // the group has run, so a loss of its records pages
)

// The prefixes of an application's limits.
const (
	ofStall    = "stalled/"
	ofBlocked  = "blocked/"
	ofDeadline = "deadline/"
)

// applicationBridge is the time after an exporter's start in which a transaction must begin to get a
// remembered limit. An hourly job has run once by then. A longer bridge would let an outdated limit
// hide a deadline for longer.
const applicationBridge = time.Hour

// limitApplication sets the limits of an application, where its usual duration extends them. Most
// applications have no limit, because their transactions are short. A limit that was once extended
// stays exported, so that its new value replaces the remembered value. extended holds the prefixes of
// those limits. timeout is 0 if unknown.
func (s *evaluation) limitApplication(name string, usual, timeout time.Duration, extended map[string]bool) {
	extend := func(prefix string, unlearned, learned time.Duration) {
		if learned > unlearned || extended[prefix] {
			extended[prefix] = true
			s.set.Limits[prefix+name] = Limit{DueAfter: max(learned, unlearned), Application: name}
		}
	}
	extend(ofStall, s.policy.Thresholds["alerts.stalled"], cadence.Allowance(usual, timeout))
	extend(ofBlocked, s.policy.Thresholds["alerts.group_blocked"], cadence.Allowance(usual, timeout))
	if timeout > 0 {
		extend(ofDeadline, deadlineDueAfter(timeout, 0), deadlineDueAfter(timeout, usual))
	}
}

// deadlineDueAfter returns the age from which a transaction is near its timeout.
func deadlineDueAfter(timeout, usual time.Duration) time.Duration {
	if age, inTime := cadence.AtRisk(timeout, usual); inTime {
		return age
	}
	return Always
}

// rekey returns the key of another limit of the application that a stall's key names, if any.
func rekey(stall *Condition, prefix string) string {
	if stall.Unlearned == "" {
		return ""
	}
	return prefix + stall.Unlearned[len(ofStall):]
}
