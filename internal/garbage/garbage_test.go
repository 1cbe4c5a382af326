package garbage

import (
	"runtime"
	"testing"
)

var sink []byte

// collectsAfter reports whether Collect runs the collector after an allocation.
func collectsAfter(bytes int) bool {
	var before, after runtime.MemStats
	sink = make([]byte, bytes)
	runtime.ReadMemStats(&before)
	Collect()
	runtime.ReadMemStats(&after)
	return after.NumForcedGC > before.NumForcedGC
}

func TestCollect(t *testing.T) {
	if collectsAfter(minBytes) {
		t.Error("a program that imports the collector had a forced collection")
	}
	Manage()
	defer managed.Store(false)
	if !collectsAfter(minBytes) {
		t.Error("a large sweep had no collection")
	}
	if collectsAfter(minBytes / 8) {
		t.Error("a small sweep had a collection")
	}
}
