package coordinator

import (
	"cmp"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// censusTracker tracks how long transactions have been completing.
type censusTracker struct {
	taken time.Time // time of the last census
	since map[decidingKey]decidingTracker
	found []lag.Completion
}

// decidingKey identifies a transaction. start is in Unix milliseconds.
type decidingKey struct {
	id    string
	start int64
}

// decidingTracker holds when a transaction was first seen completing, and how many
// consecutive incomplete censuses lacked it.
type decidingTracker struct {
	began  time.Time
	missed int
}

// maxMissedCensuses is how many incomplete censuses may lack a transaction before it is
// forgotten.
const maxMissedCensuses = 3

// record applies a new census.
func (m *censusTracker) record(census *lag.Census) {
	since := make(map[decidingKey]decidingTracker, len(census.Deciding))
	longest := make(map[lag.BrokerID]time.Duration)
	for _, d := range census.Deciding {
		key := decidingKey{d.ID, d.Start.UnixMilli()}
		tracked, before := m.since[key]
		if !before {
			tracked.began = census.Taken
		}
		since[key] = decidingTracker{began: tracked.began}
		longest[d.Coordinator] = max(longest[d.Coordinator], census.Taken.Sub(tracked.began))
	}
	if !census.IDs.IsKnown() {
		for key, tracked := range m.since {
			if _, seen := since[key]; !seen && tracked.missed < maxMissedCensuses {
				since[key] = decidingTracker{tracked.began, tracked.missed + 1}
			}
		}
	}
	m.since, m.found = since, nil
	for broker, lasted := range longest {
		m.found = append(m.found, lag.Completion{Broker: broker, Longest: lasted})
	}
	slices.SortFunc(m.found, func(a, b lag.Completion) int { return cmp.Compare(a.Broker, b.Broker) })
}

// observeCensus copies the latest census into the view. No API returns how long a
// transaction has been completing, so it is measured from the first census that saw the
// transaction to the latest.
func (t *Tracker) observeCensus(view *lag.View, census *lag.Census) {
	if census == nil {
		return
	}
	view.TransactionalIDs = census.IDs
	if m := &t.census; !census.Taken.Equal(m.taken) {
		m.taken = census.Taken
		m.record(census)
	}
	view.Completing = t.census.found
}
