package monitor

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
)

const (
	// minGarbage is the allocation, in bytes, below which an early collection saves too little.
	minGarbage = 16 << 20
	// largeHeap is the live heap, in bytes, from which a collection is a notable part of a sweep's cost.
	largeHeap = 48 << 20

	// tightPercent is the usual GOGC. Containers are sized for the peak, and Go's default doubles the heap.
	tightPercent = 60
	// roomiestPercent is the most that an ordinary sweep needs.
	roomiestPercent = 160
)

// These are shared by all monitors, as the heap is.
var (
	allocatedAtCollection atomic.Uint64
	managesGCPercent      atomic.Bool
)

// ManageGCPercent lets the monitors choose GOGC for this process.
func ManageGCPercent() {
	managesGCPercent.Store(true)
	debug.SetGCPercent(tightPercent)
}

// collectGarbage runs the garbage collector between two sweeps of a large cluster.
//
// Go lets the heap grow in proportion to what the last collection found live. Left alone, it
// collects during a sweep, when the sample and two views are live.
func collectGarbage() {
	samples := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"}}
	before := allocatedAtCollection.Load()
	metrics.Read(samples)
	allocated, live := samples[0].Value.Uint64(), samples[1].Value.Uint64()
	garbage := allocated - before
	if garbage < max(minGarbage, live/3) || !allocatedAtCollection.CompareAndSwap(before, allocated) {
		return
	}
	runtime.GC()
	if managesGCPercent.Load() {
		metrics.Read(samples) // the earlier collection may have been within a sweep
		debug.SetGCPercent(gcPercent(garbage, samples[1].Value.Uint64()))
	}
}

// gcPercent returns the GOGC for the next sweep, from the bytes that the last one allocated. An
// ordinary sweep gets the room to finish, because a collection within it would free little. The
// lookups after a start allocate much more, and must not raise the peak.
func gcPercent(garbage, live uint64) int {
	if live < largeHeap {
		return tightPercent
	}
	const withSpare = 130 // percent; sweeps differ, and Go starts a collection before the heap reaches its goal
	needed := int(withSpare * garbage / live)
	if needed > roomiestPercent {
		return tightPercent
	}
	return max(needed, tightPercent)
}
