package metrics

import (
	"slices"
	"testing"
)

// misjudged returns a duration from 90 s to 10 m whose p99 is off by more than a third, if all
// transactions take that long. Prometheus interpolates linearly within a classic bucket.
func misjudged(bounds []float64) (seconds float64, found bool) {
	for tenths := 900; tenths <= 6000; tenths++ {
		seconds = float64(tenths) / 10
		i, _ := slices.BinarySearch(bounds, seconds)
		if p99 := bounds[i-1] + 0.99*(bounds[i]-bounds[i-1]); p99 > seconds*4/3 || p99 < seconds*2/3 {
			return seconds, true
		}
	}
	return 0, false
}

func TestBucketsOfTransactionDurations(t *testing.T) {
	if seconds, found := misjudged(transactionBuckets); found {
		t.Errorf("the p99 of transactions of %v s is off by more than a third", seconds)
	}

	// The fewest bounds: each is the next released one, or the highest that the previous one allows.
	released := []float64{.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30, 60, 300, 900}
	needed := len(released)
	for bound := 60.0; bound < 600; {
		highest := bound + (max(bound, 90)*4/3-bound)/0.99
		if next := released[slices.IndexFunc(released, func(b float64) bool { return b > bound })]; next <= highest {
			bound = next
		} else {
			bound, needed = highest, needed+1
		}
	}
	if len(transactionBuckets) != needed {
		t.Errorf("%d bounds, want %d", len(transactionBuckets), needed)
	}
	for _, bound := range released {
		if !slices.Contains(transactionBuckets, bound) {
			t.Errorf("the released bound %v is missing", bound)
		}
	}
}
