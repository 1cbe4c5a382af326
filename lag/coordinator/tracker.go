// Package coordinator follows what the coordinators say about all transactional IDs: the records of
// __transaction_state, and the listings of a census.
package coordinator

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Tracker follows the coordinators of one cluster.
type Tracker struct {
	census    censusTracker
	prepared  logTracker
	takeovers takeoverTracker
	offsets   offsetTracker
}

// New returns a tracker without state.
func New() *Tracker {
	return &Tracker{
		prepared:  make(logTracker),
		takeovers: takeoverTracker{inUse: make(map[string]time.Time), initialized: make(map[string]time.Time)},
		offsets:   offsetTracker{seen: make(map[string]time.Time), uses: make(map[string]lag.OffsetUse)},
	}
}

// Observe fills in the view's transactional IDs, their use of offsets, and its transaction log.
func (t *Tracker) Observe(view *lag.View, s *lag.Sample) {
	t.observeCensus(view, s.Census)
	t.observeLog(view, s.TransactionRecords)
	t.offsets.observe(view, s)
}
