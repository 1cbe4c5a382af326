package lag

import (
	"cmp"
	"slices"
	"time"
)

// Census is a listing of all transactional IDs at all coordinators. It is taken much
// less often than sweeps run.
type Census struct {
	Taken time.Time

	// IDs counts the transactional IDs, sorted by state and application. It is known only
	// if every partition of __transaction_state was listed in full and no ACL hides an
	// ID.
	IDs Optional[[]IDCount]

	// Deciding are the transactions with unwritten markers, at the coordinators that
	// responded.
	Deciding []DecidingTransaction
}

// IDCount is the number of an application's transactional IDs in one state.
type IDCount struct {
	State       TransactionState
	Application string
	Count       Count
}

// DecidingTransaction is a transaction in PrepareCommit or PrepareAbort. Its start time
// distinguishes it from the next transaction with the same ID.
type DecidingTransaction struct {
	ID          string
	Start       time.Time // by the coordinator's clock
	Coordinator BrokerID
}

// Completion is the longest time that one of a coordinator's transactions has been seen
// in PrepareCommit or PrepareAbort.
type Completion struct {
	Broker  BrokerID
	Longest time.Duration
}

// censusTracker tracks how long transactions have been completing.
type censusTracker struct {
	taken time.Time // time of the last census
	since map[decidingKey]decidingTracker
	found []Completion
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
func (m *censusTracker) record(census *Census) {
	since := make(map[decidingKey]decidingTracker, len(census.Deciding))
	longest := make(map[BrokerID]time.Duration)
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
		m.found = append(m.found, Completion{broker, lasted})
	}
	slices.SortFunc(m.found, func(a, b Completion) int { return cmp.Compare(a.Broker, b.Broker) })
}

// observeCensus copies the latest census into the view. No API returns how long a
// transaction has been completing, so it is measured from the first census that saw the
// transaction to the latest.
func (t *Tracker) observeCensus(view *View, census *Census) {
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
