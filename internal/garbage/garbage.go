// Package garbage runs the garbage collector at the points of a sweep where little is live.
//
// Go lets the heap grow in proportion to what the last collection found live. Left alone, it
// collects while responses are decoded or two views exist, which raises the peak and slows the sweep.
package garbage

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
)

const (
	// gcPercent is the default GOGC. Containers are sized for the peak, and Go's default doubles the heap.
	gcPercent = 60

	// minBytes is the allocation below which an early collection saves too little.
	minBytes = 16 << 20
	// minPercent is that limit relative to the live heap, on which a collection's cost depends.
	minPercent = 25
)

// These are shared by all clusters, as the heap is.
var (
	managed               atomic.Bool
	allocatedAtCollection atomic.Uint64
)

// Manage enables Collect, and sets GOGC unless the user has. Only a main function may call it,
// because a library must leave the collector to its program.
func Manage() {
	managed.Store(true)
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
}

// Collect runs the garbage collector if enough was allocated since it last did.
func Collect() {
	if !managed.Load() {
		return
	}
	samples := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"}}
	before := allocatedAtCollection.Load()
	metrics.Read(samples)
	allocated, live := samples[0].Value.Uint64(), samples[1].Value.Uint64()
	if allocated-before >= max(minBytes, live*minPercent/100) && allocatedAtCollection.CompareAndSwap(before, allocated) {
		runtime.GC()
	}
}
