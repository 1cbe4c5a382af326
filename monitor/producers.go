package monitor

import (
	"maps"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// nameRetention is how long an application is known after a view last had it. It is longer than
// any transactions.census_interval.
const nameRetention = 48 * time.Hour

// seenProducers remembers the applications of the producers in recent views. One view is not enough to tell an
// idle application from a wrong name. The zero value has none. It is safe for concurrent use.
type seenProducers struct {
	mu   sync.Mutex
	last map[string]time.Time // when a view last had each
}

// observe applies the next view.
func (s *seenProducers) observe(view *lag.View) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.last == nil {
		s.last = make(map[string]time.Time)
	}
	maps.DeleteFunc(s.last, func(_ string, at time.Time) bool { return view.Ended.Sub(at) > nameRetention })
	for _, count := range view.TransactionalIDs.OrZero() {
		s.last[count.Application] = view.Ended
	}
	if log := view.TransactionLog; log != nil {
		for _, name := range log.Applications {
			s.last[name] = view.Ended
		}
	}
	for _, p := range view.AllPartitions {
		if name := p.Application; name != "" {
			s.last[name] = view.Ended
		}
	}
}

// has reports whether a recent view had an application.
func (s *seenProducers) has(application string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.last[application].IsZero()
}
