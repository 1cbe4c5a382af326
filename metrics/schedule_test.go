package metrics

import (
	"slices"
	"testing"
	"time"
)

// Every view that is scraped was expected to be, and few others.
func TestScheduleExpectsRegularScrapes(t *testing.T) {
	const period, sweeps = 10, 60
	for _, tt := range []struct {
		interval int   // in seconds
		phases   []int // one for each scraper
		want     int   // compressed views
	}{{5, []int{3}, 60}, {15, []int{3}, 40}, {60, []int{3}, 10}, {30, []int{3, 18}, 40}, {60, []int{3, 5}, 60}} {
		var s schedule
		expected, compressed := false, 0
		for second := -period * sweeps; second < period*sweeps; second++ {
			now := time.Unix(1e9+int64(second), 0)
			if second%period == 0 {
				expected = s.expects(now, period*time.Second)
				if expected && second >= 0 {
					compressed++
				}
			}
			if slices.Contains(tt.phases, (second+period*sweeps)%tt.interval) {
				s.record(now)
				if !expected && second >= 0 {
					t.Errorf("%+v: the scrape at %d s was not expected", tt, second)
				}
			}
		}
		if compressed != tt.want {
			t.Errorf("%+v: %d of %d views were compressed", tt, compressed, sweeps)
		}
	}
}
