// Package forecast derives from consecutive views what has happened to a group's unread
// records, and what will: skipped records, the time until retention deletes some, and the
// time to catch up. Package condition decides which of that is a problem.
//
// The package is pure: it has no clock, goroutine or I/O. docs/concepts/forecasts.md
// explains it to operators.
package forecast

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Subject is a group on a topic.
type Subject struct{ Group, Topic string }

// Set holds the forecasts of one view. It is immutable.
type Set struct {
	// All has an entry for each subject that is behind or has skipped records, in the order
	// of the view.
	All []*Forecast
	// Skips holds the skips that this view revealed.
	Skips []Skip

	index map[Subject]*Forecast
}

// Of returns the forecast of a group on a topic, or nil. The set may be nil.
func (s *Set) Of(group, topic string) *Forecast {
	if s == nil {
		return nil
	}
	return s.index[Subject{group, topic}]
}

// Forecast is the outlook of a group on a topic.
type Forecast struct {
	Subject
	// GroupView and TopicView are the subject in the view.
	GroupView *lag.GroupView
	TopicView *lag.GroupTopicView
	// Behind means that the group is behind on some partition, and Waiting that it is stopped
	// or blocked on one.
	Behind, Waiting bool
	// Notable holds the partitions that fall behind or have used half their retention, by number.
	Notable []Partition

	// Headroom is a lower bound of the time until retention.ms deletes an unread record.
	// NoHeadroom says why it is unknown, if the group is behind.
	Headroom   lag.Optional[time.Duration]
	NoHeadroom Reason
	// SizeHeadroom estimates the same for retention.bytes.
	SizeHeadroom lag.Optional[time.Duration]
	// CatchUp is the time until the slowest partition has caught up. It is unknown unless
	// every partition that is behind is on its way.
	CatchUp lag.Optional[time.Duration]

	// Deleted and Reset count the offsets skipped since the tracker first saw the subject.
	Deleted, Reset lag.Count
	// Skips holds the most recent skips, oldest first.
	Skips []Skip
}

// Partition is the outlook on a partition on which a group is behind.
type Partition struct {
	Row *lag.GroupPartitionView
	// ByTime and BySize are the deadlines that retention.ms and retention.bytes set.
	ByTime, BySize lag.Optional[Deadline]
	Heading        Heading
	CatchUp        lag.Optional[time.Duration]
	// FallingFor is how long the lag has grown, once it has for several windows. It is 0
	// otherwise.
	FallingFor time.Duration
}

// Deadline is when retention can delete the next unread record.
type Deadline struct {
	// Left is the time until then, and Of how long the topic keeps a record.
	Left, Of time.Duration
}

// Heading is how the age of the next unread record develops.
type Heading uint8

// The headings.
const (
	Undecided Heading = iota // not observed for long enough
	Gaining                  // the backlog shrinks, and the age does not grow
	Holding
	Losing // the group commits, but the age grows
	Stuck  // the group is stopped, blocked or inactive
)

// Reason is why a group that is behind has no headroom.
type Reason string

// The reasons.
const (
	Unlimited   Reason = "no_time_limit"                // retention.ms is -1, or the topic is only compacted
	Denied      Reason = "no_describe_configs_on_topic" // a missing ACL
	NotRead     Reason = "retention_not_read"           // not yet, or the request failed
	NoTimestamp Reason = "timestamp_not_found"          // not yet, or the lookups failed
	Incomplete  Reason = "partition_not_read"
)

// value returns a value that may be unknown, or its zero value.
func value[T any](o lag.Optional[T]) T {
	v, _ := o.Get()
	return v
}
