package web

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Activity counts sweeps and errors since startup, for the status page. It is safe for
// concurrent use.
type Activity struct {
	mu         sync.Mutex
	sweeps     map[string]int
	took       time.Duration
	collectors map[string]collectorRun
	errors     map[lag.MissKind]int
}

// collectorRun is a collector's result in the last sweep.
type collectorRun struct {
	Success bool
	Took    time.Duration
}

// NewActivity returns an empty Activity.
func NewActivity() *Activity {
	return &Activity{sweeps: make(map[string]int), collectors: make(map[string]collectorRun), errors: make(map[lag.MissKind]int)}
}

// Sweep counts a sweep by result. A skipped sweep has no duration.
func (a *Activity) Sweep(result string, took time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.sweeps[result]++
	if took > 0 {
		a.took = took
	}
}

// Collector records a collector's result in the last sweep.
func (a *Activity) Collector(name string, success bool, took time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.collectors[name] = collectorRun{success, took}
}

// ForgetCollectors drops their results, because a new configuration may disable some.
func (a *Activity) ForgetCollectors() {
	a.mu.Lock()
	defer a.mu.Unlock()
	clear(a.collectors)
}

// Errors counts n errors of one kind.
func (a *Activity) Errors(kind lag.MissKind, n int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.errors[kind] += n
}

// counted is the count of one kind.
type counted struct {
	What string
	N    int
}

// sorted returns the non-zero counts, sorted by key.
func sorted[K ~string](counts map[K]int) []counted {
	var list []counted
	for _, key := range slices.Sorted(maps.Keys(counts)) {
		if counts[key] > 0 {
			list = append(list, counted{string(key), counts[key]})
		}
	}
	return list
}

// activitySummary is a consistent copy of an Activity.
type activitySummary struct {
	Sweeps, Errors []counted
	Took           time.Duration
	Collectors     map[string]collectorRun
}

func (a *Activity) summary() activitySummary {
	a.mu.Lock()
	defer a.mu.Unlock()
	return activitySummary{sorted(a.sweeps), sorted(a.errors), a.took, maps.Clone(a.collectors)}
}
