package metrics

import (
	"cmp"
	"slices"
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
