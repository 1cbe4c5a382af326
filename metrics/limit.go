package metrics

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// The limits on series that only transactions or failures create. docs/reference/metrics.md
// states them.
const (
	// maxCompactPartitions and maxCompactRows limit the partitions, and the partitions of groups,
	// that the compact profile shows. maxCompactRows keeps whole topics by group name. It also
	// limits pending commits, of which it keeps the oldest.
	maxCompactPartitions = 2000
	maxCompactRows       = 20_000

	// maxTrouble limits the conditions of transactions in trouble, and maxOthers all other
	// conditions of transactions.
	maxTrouble = 10_000
	maxOthers  = 2000

	// maxApplications limits the applications that have counters and histograms of their own.
	// It affects only these statistics. Every application keeps its own alerts and its usual duration.
	maxApplications = 200
	// otherApplication stands for the rest, as it does for IDs that match no pattern.
	otherApplication = "other"
	// labelRetention is how long an unused name counts towards maxApplications. It is longer than
	// any transactions.census_interval.
	labelRetention = 48 * time.Hour
)

// keepFirst returns the n elements that come first by compare, in their order in the list.
func keepFirst[T any](list []T, n int, compare func(a, b T) int) []T {
	if len(list) <= n {
		return list
	}
	order := make([]int, len(list))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return compare(list[a], list[b]) })
	slices.Sort(order[:n])
	kept := make([]T, n)
	for i := range kept {
		kept[i] = list[order[i]]
	}
	return kept
}

// limitConditions keeps the n oldest conditions. Beyond that, it keeps one of each kind for every
// application, so that the limit costs no application its page.
func limitConditions(list []*condition.Condition, n int) []*condition.Condition {
	if len(list) <= n {
		return list
	}
	type page struct {
		kind        *condition.Kind
		application string
	}
	// The partitions of a transaction differ in age by the time between their reads. That must
	// not change the choice from sweep to sweep.
	older := func(a, b *condition.Condition) int { return cmp.Compare(b.For/time.Minute, a.For/time.Minute) }
	oldest := make(map[page]*condition.Condition)
	for _, c := range list {
		if p := (page{c.Kind, c.Cause.Application}); oldest[p] == nil || c.For > oldest[p].For+time.Minute {
			oldest[p] = c
		}
	}
	rank := func(c *condition.Condition) int {
		if oldest[page{c.Kind, c.Cause.Application}] == c {
			return 0
		}
		return 1
	}
	return keepFirst(list, max(n, len(oldest)), func(a, b *condition.Condition) int { return cmp.Or(rank(a)-rank(b), older(a, b)) })
}

// applicationLabels maps any number of applications to a bounded set of label values. It is safe
// for concurrent use.
type applicationLabels struct {
	mu   sync.Mutex
	used map[string]time.Time // when each name was last used
}

// of returns the name itself, or otherApplication beyond the limit.
func (a *applicationLabels) of(name string, now time.Time) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	if _, known := a.used[name]; !known && len(a.used) >= maxApplications {
		return otherApplication
	}
	if !a.used[name].Equal(now) {
		a.used[strings.Clone(name)] = now
	}
	return name
}

// expire frees the names that are no longer used.
func (a *applicationLabels) expire(now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.used, func(_ string, used time.Time) bool { return now.Sub(used) > labelRetention })
}
