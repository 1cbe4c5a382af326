package metrics

import (
	"slices"
	"sync"
	"time"
)

// longestScrapeInterval is how long after a scrape another one is expected.
const longestScrapeInterval = 5 * time.Minute

// A schedule predicts scrapes from the last ones. Compressing a view is a large part of a
// sweep's cost, and most views are replaced unread if scrapes are rarer than sweeps. A wrong
// prediction only makes one scrape wait for the compression.
type schedule struct {
	mu   sync.Mutex
	last time.Time
	gaps [4]time.Duration // enough for the pattern of several scrapers; 0 until seen
}

func (s *schedule) record(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.last.IsZero() {
		copy(s.gaps[1:], s.gaps[:])
		s.gaps[0] = now.Sub(s.last)
	}
	s.last = now
}

// expects reports whether a scrape may come within a sweep period, or a tenth later.
func (s *schedule) expects(now time.Time, period time.Duration) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	since := now.Sub(s.last)
	return !s.last.IsZero() && since < longestScrapeInterval && since+period+period/10 >= slices.Min(s.gaps[:])
}
