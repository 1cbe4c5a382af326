// Package garbage runs the garbage collector at the points of a sweep where little is live.
//
// Go lets the heap grow in proportion to what the last collection found live. Left alone, it
// collects while responses are decoded or two views exist, which raises the peak and slows the sweep.
//
// For example, 90 MB stay live, and a sweep allocates 70 MB. One collection at the end of each sweep
// then gives a peak of 160 MB. Further collections would hardly lower it, and each costs as much as
// the first. A sweep that allocates much more does need them, as the first sweeps do.
package garbage

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"sync/atomic"
)

// A pace says how often the collector runs. Its value is the GOGC that it sets.
type pace int

const (
	// frequent is the default. Containers are sized for the peak, and Go's default doubles the heap.
	frequent pace = 60
	// oncePerSweep leaves room for all that a sweep allocates.
	oncePerSweep pace = 100
)

const (
	// minBytes is the allocation below which an early collection saves too little.
	minBytes = 16 << 20
	// minPercent is that limit relative to the live heap, on which a collection's cost depends.
	minPercent = 25
	// fitPercent is the most that a sweep may allocate with one collection, relative to the live heap. It
	// is below that pace, because Go starts a collection before its limit.
	fitPercent = 85
	// fadePercent is how much of a large sweep's allocation still counts one sweep later. Large sweeps come in
	// series, as after a start, and one that follows a small sweep would otherwise double the heap twice.
	fadePercent = 90
)

// These are shared by all clusters, as the heap is.
var (
	managed atomic.Bool

	// mu is held during a collection. A sweep that finds it locked goes on, and does not wait for another cluster.
	mu      sync.Mutex
	current = frequent
	// The bytes that the process had allocated at the last forced collection, and at the end of the last sweep.
	allocatedAtCollection, allocatedAtSweep uint64
	// expected is what the next sweep may allocate.
	expected uint64
)

// Manage enables this package, and sets GOGC unless the user has. Only a main function may call it,
// because a library must leave the collector to its program.
func Manage() {
	managed.Store(true)
	mu.Lock()
	defer mu.Unlock()
	setPace(frequent)
}

func setPace(p pace) {
	if os.Getenv("GOGC") == "" {
		current = p
		debug.SetGCPercent(int(p))
	}
}

// AfterResponses frees a sweep's responses, unless the collection at the end of the sweep is enough.
func AfterResponses() {
	if !managed.Load() || !mu.TryLock() {
		return
	}
	defer mu.Unlock()
	if current == frequent {
		collect()
	}
}

// AfterSweep frees a sweep's sample and the previous view, and sets the pace of the next sweep.
func AfterSweep() {
	if !managed.Load() || !mu.TryLock() {
		return
	}
	defer mu.Unlock()
	collect()
	allocated, live := heap()
	expected = max(allocated-allocatedAtSweep, expected*fadePercent/100)
	allocatedAtSweep = allocated
	setPace(paceFor(expected, live))
}

// paceFor returns the pace for sweeps that allocate some bytes, while others stay live.
func paceFor(allocated, live uint64) pace {
	if worthCollecting(allocated, live) && allocated <= live*fitPercent/100 {
		return oncePerSweep
	}
	return frequent
}

func worthCollecting(allocated, live uint64) bool {
	return allocated >= max(minBytes, live*minPercent/100)
}

// collect runs the garbage collector if enough was allocated since it last did.
func collect() {
	if allocated, live := heap(); worthCollecting(allocated-allocatedAtCollection, live) {
		allocatedAtCollection = allocated
		runtime.GC()
	}
}

// heap returns the bytes that the process has allocated so far, and those that the last collection found live.
func heap() (allocated, live uint64) {
	samples := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64(), samples[1].Value.Uint64()
}
