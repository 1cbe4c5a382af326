// Package forecast estimates what will happen to a group's unread records: the time until Kafka
// deletes some, and the time to catch up. Every estimate is a function of a subject's history.
// Package condition decides which of that is a problem.
//
// docs/concepts/paging.md explains the estimates to operators.
package forecast

import (
	"time"

	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// Set holds the forecasts of one view. It is immutable.
type Set struct {
	// All has an entry for each subject that is behind or has skipped records, in the order
	// of the view.
	All []*Forecast
	// Skips holds the skips that this view revealed.
	Skips []history.Skip

	index map[history.Key]*Forecast
}

// Of returns the forecast of a group on a topic, or nil. The set may be nil.
func (s *Set) Of(group, topic string) *Forecast {
	if s == nil {
		return nil
	}
	return s.index[history.Key{Group: group, Topic: topic}]
}

// Forecast is the outlook of a group on a topic.
type Forecast struct {
	history.Key
	// Behind means that the group is behind on some partition, and Waiting that the group is stopped or
	// blocked on some partition.
	Behind, Waiting bool
	// Notable holds the partitions that fall behind or have used half their time, by number.
	Notable []Partition

	// Headroom is a lower bound of the time until a time limit costs an unread record, and
	// Nearest is that deadline. NoHeadroom says why they are unknown, if the group is behind.
	Headroom   lag.OptionalInt[time.Duration]
	Nearest    Deadline
	NoHeadroom Reason
	// SizeHeadroom estimates the same for retention.bytes.
	SizeHeadroom lag.OptionalInt[time.Duration]
	// CatchUp is the time until the slowest member has caught up. It is unknown unless every
	// member that is behind is on its way.
	CatchUp lag.OptionalInt[time.Duration]

	// Deleted, Reset, Moved and Skips come from the history.
	Deleted, Reset, Moved lag.Count
	Skips                 []history.Skip
}

// Partition is the outlook on a partition on which a group is behind.
type Partition struct {
	Row *lag.GroupPartitionView
	// Deadlines holds the limits that are near enough for an alert.
	Deadlines []Deadline
	Heading   Heading
	// CatchUp is the time for the partition's member.
	CatchUp lag.OptionalInt[time.Duration]
	// FallingFor is how long the lag has grown, once the lag has grown for several windows. It is 0
	// otherwise.
	FallingFor time.Duration
}

// From returns the forecasts of the view that a store has just observed.
func From(view *lag.View, store *history.Store) *Set {
	set := &Set{Skips: store.Skips, index: make(map[history.Key]*Forecast)}
	for _, s := range store.Subjects {
		f := Forecast{Key: s.Key, Deleted: s.Deleted, Reset: s.Reset, Moved: s.Moved, Skips: s.Skips}
		getsNoReadings := s.GroupView.Abandoned || s.TopicView.Left
		if len(s.Readings) > 0 || getsNoReadings {
			f.estimate(view, s)
		}
		if f.Behind || len(f.Skips) > 0 {
			set.index[f.Key] = new(f)
			set.All = append(set.All, set.index[f.Key])
		}
	}
	return set
}

// hasOutlook reports whether a partition gets a forecast. On a topic that the group has left, only the first
// deletion matters. Abandoned offsets would otherwise cost timestamp lookups until they expire.
func hasOutlook(t *lag.GroupTopicView, row *lag.GroupPartitionView) bool {
	moreThanMarkerDeleted := row.Lost.OrZero() > 1 && !row.LostNoRecords
	if t.Left && moreThanMarkerDeleted {
		return false
	}
	return history.Behind(row)
}

// estimate includes every partition on which the group is behind.
func (f *Forecast) estimate(view *lag.View, s *history.Subject) {
	var trends *trends
	var limits limits
	complete, recovering := true, true
	for i := range s.TopicView.Partitions {
		row := &s.TopicView.Partitions[i]
		complete = complete && row.State != lag.StateUnknown
		if !hasOutlook(s.TopicView, row) {
			continue
		}
		if !f.Behind {
			f.Behind = true
			trends, limits = trendsOf(view, s), limitsOf(view, s)
		}
		p := trends.of(row)
		f.addDeadlines(&p, &limits)
		f.Waiting = f.Waiting || history.StoppedOrBlocked(row)
		f.CatchUp = lag.KnownInt(max(f.CatchUp.OrZero(), p.CatchUp.OrZero()))
		recovering = recovering && p.CatchUp.IsKnown() && p.FallingFor == 0
		if p.FallingFor > 0 || len(p.Deadlines) > 0 {
			f.Notable = append(f.Notable, p)
		}
	}
	// A value that lacks a partition would be too optimistic.
	var unknown lag.OptionalInt[time.Duration]
	if f.Behind && !complete {
		f.NoHeadroom, f.SizeHeadroom = Incomplete, unknown
	}
	if f.NoHeadroom != "" {
		f.Headroom = unknown
	}
	if !recovering || !complete {
		f.CatchUp = unknown
	}
}

// notableShare divides a limit into the time left from which any alert can begin. With a very short limit,
// the alert on a stuck group begins sooner, at cadence.TimeToAct.
const notableShare = 2

// addDeadlines includes a partition's deadlines in the headrooms.
func (f *Forecast) addDeadlines(p *Partition, l *limits) {
	deadlines, why := l.deadlines(p.Row)
	if why != "" {
		f.NoHeadroom = why
	}
	for _, d := range deadlines {
		switch {
		case d.Limit == RetentionBytes && d.shortens(f.SizeHeadroom):
			f.SizeHeadroom = lag.KnownInt(d.Left)
		case d.Limit != RetentionBytes && d.shortens(f.Headroom):
			f.Headroom, f.Nearest = lag.KnownInt(d.Left), d
		}
		if d.Left <= max(d.Of/notableShare, cadence.TimeToAct) {
			p.Deadlines = append(p.Deadlines, d)
		}
	}
}

// shortens reports whether a deadline is the nearest so far. The headroom is unknown before the first.
func (d Deadline) shortens(headroom lag.OptionalInt[time.Duration]) bool {
	return !headroom.IsKnown() || d.Left < headroom.OrZero()
}
