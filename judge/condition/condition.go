// Package condition decides what is wrong with a cluster. Package lag measures, and this
// package judges. Metrics, alerts, reports and incidents only present its conditions.
//
// Each [Kind] is declared in a file of its own, with its evaluation and the texts of its
// alert. A condition starts early and says how long it has held. Its alert is due when the last of
// its delays has ended; see package delay.
//
// The package is pure: it has no clock, goroutine or I/O. docs/concepts/paging.md explains
// conditions to operators.
package condition

import (
	"cmp"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/forecast"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// Level is the sort of subject that a kind of condition is about.
type Level int

// The levels. An alert has the labels that its level names.
const (
	Partition Level = iota
	GroupTopic
	GroupPartition
	Application
	Broker
	Cluster
)

// Kind declares one thing that can be wrong.
type Kind struct {
	// Name is the value of the label "condition", and Alert the name of its alert.
	Name, Alert string
	Level       Level
	// Critical means that the alert pages, because records are unreadable or lost. Any other alert is a ticket.
	Critical bool

	// Setting is the key of the time for which a condition must hold before the alert fires. It is empty
	// if the alert fires at once.
	Setting string
	// Relaxed means that learned cadence extends that time, unless the operator lowered it.
	Relaxed bool
	// Timing says how an outage of Kafka affects the kind.
	Timing Timing
	// Event marks something that happened at one moment. The condition holds for EventLasts after the last
	// occurrence, and its duration is the time since then.
	Event bool
	// OfTransaction means that a blocking transaction causes the condition. Its alert has the label
	// "application".
	OfTransaction bool

	// Summary follows the subject in a sentence. Impact says what the condition means for users, and
	// NextStep what to do first. Meaning defines the kind for the reference.
	Summary, Impact, NextStep, Meaning string
	// Runbook is the page in docs/runbooks, without ".md".
	Runbook string

	// finder returns the evaluation for one tracker. Its state lives in the closure.
	finder func() func(*evaluation)
}

// OfHang reports whether the kind is about an open transaction that no timeout will end.
func (k *Kind) OfHang() bool { return k == Hanging || k == Ownerless }

// EventLasts is how long the condition of an event holds.
const EventLasts = 10 * time.Minute

// endedFor is how long a condition is exported as ended, which must span a few scrapes.
const endedFor = 5 * time.Minute

// stateless returns the finder of an evaluation without state of its own.
func stateless(find func(*evaluation)) func() func(*evaluation) {
	return func() func(*evaluation) { return find }
}

// Subject is what a condition is about. Only the fields of the kind's level are set. A subject of the level
// Application also has a topic if unrelated producers share that application; see producerTopics.
type Subject struct {
	Group, Topic, Application string
	// Partition and Broker are decimal numbers, so that the zero value means none.
	Partition, Broker string
	// Affects is the extent of a Kafka fault.
	Affects outage.Extent
}

// Numbers returns the subject's partition and broker. Each is nil if the subject has none.
func (s Subject) Numbers() (partition *int32, broker *lag.BrokerID) {
	if n, err := strconv.ParseInt(s.Partition, 10, 32); err == nil {
		partition = new(int32(n))
	}
	if n, err := strconv.ParseInt(s.Broker, 10, 32); err == nil {
		broker = new(lag.BrokerID(n))
	}
	return partition, broker
}

// OfPartition returns the subject of a partition.
func OfPartition(topic string, number int32) Subject {
	return Subject{Topic: topic, Partition: strconv.Itoa(int(number))}
}

// Condition is one thing that is wrong with one subject.
type Condition struct {
	Kind *Kind
	Subject
	// For is how long the condition has held.
	For time.Duration
	// Paused is the part of For that does not count toward its alert, because of outages.
	Paused time.Duration
	// Service says whether Kafka serves the subject now.
	Service outage.Service
	// Interrupted means that an outage fell into its duration, so the rules must not count that duration.
	Interrupted bool
	// Delays keep its alert from beginning. They refer to Counted.
	Delays delay.List
	// Handover names what the rules may remember about its alert from earlier exporters.
	Handover handover.Request

	// Episode distinguishes this occurrence from others of the same subject, by a value in Kafka such as
	// the stalled offset. Every exporter derives the same episode, which lets the rules continue the
	// duration across a restart. It is empty if there is no such value.
	Episode string
	// TopicID tells a re-created topic from the earlier topic, whose offsets recur. It may be zero.
	TopicID lag.TopicID

	// Excused means that what was seen is still normal for the subject, as far as this exporter knows. An
	// excused condition is never Due, and reports do not count it. It is exported all the same, because the
	// rules may know that the wait began before this exporter started.
	//
	// For example, a Flink sink keeps each transaction open for 8 minutes. After 3 minutes, its partition
	// has an excused Stalled. The excuse ends after 12 minutes, or sooner if the timeout is near.
	Excused bool
	// ExcusedUntil is set for a stop that is Excused because its group's usual wait was never measured. It is the
	// wait from which reports count the stop.
	ExcusedUntil time.Duration
	// Ended marks a condition that no longer holds. It is exported as 0 for a while, where
	// the rules could not otherwise tell its end from a missed scrape.
	Ended bool

	// Concern decides how many series the condition is worth.
	Concern Concern

	// Cause is the blocking transaction, as far as it is known.
	Cause Cause
	// Failed is set for a condition of an application.
	Failed FailedIDs
	// Detail is further sentences about this subject.
	Detail string

	// Rows are the partitions that a condition of a group concerns.
	Rows []*lag.GroupPartitionView
	// Stuck are the partitions in Rows that have had no commit for Policy.StillAfter. Detail has their offsets.
	Stuck []*lag.GroupPartitionView
	// Objective is the lag objective that a group exceeds, as configured.
	Objective string
	// OwnObjective means that the operator wrote that objective, so no pause excuses the lag.
	OwnObjective bool
	// Producer is the application of a stopped group, if that application commits nothing either.
	Producer string
	// Aborts and Changelog are evidence on the cause of a group's wait. Changelog is a partition that a hang
	// blocks, and that the group may have to restore. Package alert finds the cause.
	Aborts    OwnAborts
	Changelog Subject
	// LockedOutBy names the members because of which Kafka refuses the group's commits on the topic, or is empty.
	LockedOutBy string
	// MissedDeadline marks a timeout that was long enough for a page on its deadline.
	MissedDeadline bool
	// NeverSeen marks the ticket on a consumer that this exporter has never seen reading the topic. An
	// installation finds many at once, so they share a notification.
	NeverSeen bool
	// Hint names the likely cause, if a cause is known. Detail includes the hint. A stop has none.
	Hint string
	// Deadline is the nearest one behind a condition on retention.
	Deadline forecast.Deadline
	// Deleted counts the uncommitted offsets that Kafka has deleted, once RetentionNear reports that instead.
	Deleted lag.Count

	// lead is how long a failing producer's transaction is open before its abort. For omits that time.
	lead time.Duration
	// outdated means that a failing producer has not failed since its application's group has recovered.
	outdated bool
	// clears are the gaps that a ticket on possible markers reports; see clearReported.
	clears []handover.Boundary
}

// Summary returns the words that follow the subject in a sentence.
func (c *Condition) Summary() string {
	if c.Deleted > 0 {
		return deletedSummary
	}
	return c.Kind.Summary
}

// NextStep returns what to do first, as far as that does not depend on other conditions.
func (c *Condition) NextStep() string {
	if c.Deleted > 0 {
		return deletedStep
	}
	return c.Kind.NextStep
}

// Holds reports whether reports count the condition.
func (c *Condition) Holds() bool { return !c.Excused && !c.Dormant() && !c.Ended }

// Cause is the transaction behind a condition.
type Cause struct {
	Application, TransactionalID string
	Verdict                      lag.Verdict
	Deadline                     time.Time
}

// Producer returns the application, or the transactional ID if the application has no name.
func (c Cause) Producer() string { return identity.Of(c.Application, c.TransactionalID) }

// Likeness compares the producer's names with a group's.
func (c Cause) Likeness(view *lag.View, group string) identity.Likeness {
	return view.Likeness(group, c.Application, c.TransactionalID)
}

// Name returns the transactional ID for a sentence. It is empty if there is no cause.
func (c Cause) Name() string {
	if c.Verdict == "" {
		return ""
	}
	return labelText(c.TransactionalID)
}

// Set is the judgement of one view. It is immutable.
type Set struct {
	// All holds the conditions in the order of Kinds, and of the view within a kind.
	All []Condition
	// Handover is what this exporter leaves for the next one; see Tracker.handOver.
	Handover handover.Memory
	// Retired holds the groups that have ended on purpose. No memory of the rules can make them
	// alert, because they have no dormant conditions, and a backlog of 0. This exporter can still give
	// a replaced group its tickets.
	Retired map[string]bool
	// Forecasts holds what is expected to happen to each group on each topic.
	Forecasts *forecast.Set
	// Removals holds the committed offsets that disappeared recently, oldest first.
	Removals []history.Removal
	// Observed is the time since the tracker's first view.
	Observed time.Duration
	// LogGap is the last denial of the transaction log.
	LogGap LogGap

	index      map[key]int
	timingOut  map[string][]producer // by application; see KeepsTimingOut
	abortingOn map[Subject]bool      // by application and topic
}

// key identifies a condition within a set.
type key struct {
	kind *Kind
	Subject
}

// Find returns the subject's condition of a kind, or nil. It may be excused or ended.
func (s *Set) Find(kind *Kind, subject Subject) *Condition {
	if i, found := s.index[key{kind, subject}]; found {
		return &s.All[i]
	}
	return nil
}

// Holds reports whether the subject has a condition of a kind that reports count.
func (s *Set) Holds(kind *Kind, subject Subject) bool {
	c := s.Find(kind, subject)
	return c != nil && c.Holds()
}

// labelText returns a name from Kafka for a sentence, quoted if it has non-printing characters.
func labelText(name string) string {
	if strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return strconv.Quote(name)
	}
	return cmp.Or(name, "unknown")
}
