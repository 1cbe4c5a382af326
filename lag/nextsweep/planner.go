// Package nextsweep chooses the fetches and timestamp lookups that a sweep adds for its groups, once it has
// read their offsets. It has no state, and changes none.
package nextsweep

import (
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/groupstate"
	"github.com/lso-exporter/lso-exporter/lag/logtime"
	"github.com/lso-exporter/lso-exporter/lag/readable"
	"github.com/lso-exporter/lso-exporter/lag/share"
	"github.com/lso-exporter/lso-exporter/lag/stall"
)

// Planner reads the trackers as the previous sweep has left them.
type Planner struct {
	settings *lag.Settings
	stalls   *stall.Tracker
	times    *logtime.Tracker
	records  *readable.Tracker
	shares   *share.Tracker
	groups   *groupstate.Tracker
}

// New returns a planner for some trackers.
func New(settings *lag.Settings, stalls *stall.Tracker, times *logtime.Tracker, records *readable.Tracker, shares *share.Tracker, groups *groupstate.Tracker) *Planner {
	return &Planner{settings, stalls, times, records, shares, groups}
}

// SearchDates returns a function that lists the timestamp lookups that time lags need; see logtime.Search.Next.
// The committed offsets are visited only once.
func (p *Planner) SearchDates(s *lag.Sample) func(*lag.Sample) []lag.WantedDate {
	search := p.times.Search(s, p.settings.Period)
	behind := p.readers(s, func(topic string, r *reader) bool { return !search.Observed(topic, r.Commits) })
	p.eachUnread(s, behind, func(u *unread) {
		search.Add(u.topic, u.partition, u.position)
		if record := u.wait.Records.NextRecord(u.position); record > u.position {
			search.Add(u.topic, u.partition, record)
		}
	})
	return search.Next
}
