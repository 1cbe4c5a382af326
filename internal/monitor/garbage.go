package monitor

import (
	"runtime"
	"runtime/metrics"
	"sync/atomic"
)

// minGarbage is the allocation, in bytes, below which an early collection saves too little.
const minGarbage = 16 << 20

// allocatedAtCollection is shared by all monitors, as the heap is.
var allocatedAtCollection atomic.Uint64

// collectGarbage runs the garbage collector between two sweeps of a large cluster.
//
// Go lets the heap grow in proportion to what the last collection found live. Left alone, it
// collects during a sweep, when the sample and two views are live.
func collectGarbage() {
	samples := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"}}
	before := allocatedAtCollection.Load()
	metrics.Read(samples)
	allocated, live := samples[0].Value.Uint64(), samples[1].Value.Uint64()
	if allocated-before >= max(minGarbage, live/3) && allocatedAtCollection.CompareAndSwap(before, allocated) {
		runtime.GC()
	}
}
