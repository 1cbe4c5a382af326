package garbage

import (
	"runtime"
	"runtime/debug"
	"testing"
)

var sink []byte

// forcedIn returns how many collections are forced in a sweep whose two halves each allocate some bytes.
func forcedIn(half int) uint32 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for _, step := range []func(){AfterResponses, AfterSweep} {
		sink = make([]byte, half)
		sink = nil
		step()
	}
	runtime.ReadMemStats(&after)
	return after.NumForcedGC - before.NumForcedGC
}

func gcPercent() int {
	percent := debug.SetGCPercent(100)
	debug.SetGCPercent(percent)
	return percent
}

// manage calls Manage for the length of a test, with a value of GOGC.
func manage(t *testing.T, gogc string) {
	t.Setenv("GOGC", gogc)
	before := gcPercent()
	t.Cleanup(func() {
		managed.Store(false)
		current, expected = frequent, 0
		debug.SetGCPercent(before)
	})
	Manage()
}

func TestALibraryForcesNoCollection(t *testing.T) {
	if n := forcedIn(minBytes); n != 0 {
		t.Errorf("a program that imports the collector had %d forced collections", n)
	}
}

func TestCollectionsOfASweep(t *testing.T) {
	manage(t, "")
	live := make([]byte, 3*minBytes)
	for _, c := range []struct {
		name   string
		half   int
		after  int // sweeps of that size
		forced uint32
		gogc   int
	}{
		{"more than stays live", 2 * minBytes, 1, 2, 60},
		{"less than stays live, soon after that", minBytes, 1, 2, 60},
		{"less than stays live", minBytes, 10, 1, 100},
		{"more than stays live, again", 2 * minBytes, 1, 2, 60},
		{"little", minBytes / 128, 20, 0, 60},
	} {
		for range c.after {
			forcedIn(c.half)
		}
		if forced := forcedIn(c.half); forced != c.forced || gcPercent() != c.gogc {
			t.Errorf("a sweep that allocates %s: %d collections with GOGC %d, want %d with %d", c.name, forced, gcPercent(), c.forced, c.gogc)
		}
	}
	runtime.KeepAlive(live)
}

func TestTheUsersGOGCStays(t *testing.T) {
	const own = 37
	before := debug.SetGCPercent(own) // as the runtime does at its start
	t.Cleanup(func() { debug.SetGCPercent(before) })
	manage(t, "37")
	live := make([]byte, 3*minBytes)
	for range 20 {
		forcedIn(minBytes)
	}
	if forced := forcedIn(minBytes); forced != 2 || gcPercent() != own {
		t.Errorf("%d collections with GOGC %d, want 2 with %d", forced, gcPercent(), own)
	}
	runtime.KeepAlive(live)
}
