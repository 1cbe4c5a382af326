package broker

import (
	"testing"
	"testing/synctest"
	"time"
)

// Two brokers get their requests a second apart, and each takes five seconds.
func TestOverlappingWaitsAreExcusedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := NewPool(nil, Options{}).Begin(t.Context())
		time.Sleep(2 * time.Second)
		first := time.Now()
		time.Sleep(time.Second)
		second := time.Now()
		time.Sleep(4 * time.Second)
		r.excuse(first)
		time.Sleep(time.Second)
		r.excuse(second)
		if used := r.used(); used != 2*time.Second {
			t.Errorf("the round has used %v, want the 2s before the waits", used)
		}
	})
}
