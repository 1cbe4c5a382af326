package groups

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A scope finds a group's partitions by its offsets and its assignment. A partition is vacated if it has lost
// both without passing to another instance: the offsets were removed, or a consumer that has never committed
// has crashed. The scope keeps such a partition for a while, or it would stop watching just when the group fails.

// vacancyLasts spans the longest pause of a crash loop, and the alert on removed offsets.
const vacancyLasts = 10 * time.Minute

// A slot is a partition of a group.
type slot struct {
	group, topic string
	partition    int32
}

// slots holds when each slot of a scope was vacated. The time is zero for a slot in use.
type slots map[slot]time.Time

// update applies a sweep.
func (all slots) update(v *survey) {
	used := make(map[slot]bool)
	for name, e := range v.groups {
		for _, t := range partitionsOf(&e.Group) {
			for _, n := range t.Partitions {
				if s := (slot{name, t.Topic, n}); e.claim.covers(s) {
					used[s], all[s] = true, time.Time{}
				}
			}
		}
	}
	now := v.caller.Now()
	for s, vacated := range all {
		switch e := v.groups[s.group]; {
		case used[s]:
		case e != nil && !e.claim.covers(s), v.topo.Topic(s.topic) == nil:
			delete(all, s)
		case vacated.IsZero() && v.showsSlotsOf(e):
			all[s] = now
		case !vacated.IsZero() && now.Sub(vacated) > vacancyLasts:
			delete(all, s)
		}
	}
}

// covers reports whether a partition of the claim's group belongs to the scope.
func (c claim) covers(s slot) bool {
	return c.whole || slices.Contains(partitionsOn(c.owned, s.topic), s.partition)
}

// showsSlotsOf reports whether the sweep knows which of its slots a group uses. e is nil if no broker returned it.
func (v *survey) showsSlotsOf(e *entry) bool {
	if e == nil {
		return !v.caller.Errors.Failed(broker.Groups)
	}
	return e.CommitsRead && (e.claim.whole || e.Assignment.IsKnown())
}

// watches returns the vacated slots, by group and topic.
func (all slots) watches() (list []lag.Watch) {
	vacated := slices.DeleteFunc(slices.Collect(maps.Keys(all)), func(s slot) bool { return all[s].IsZero() })
	slices.SortFunc(vacated, func(a, b slot) int {
		return cmp.Or(strings.Compare(a.group, b.group), strings.Compare(a.topic, b.topic), cmp.Compare(a.partition, b.partition))
	})
	for _, s := range vacated {
		if n := len(list); n == 0 || list[n-1].VacatedBy != s.group || list[n-1].Topic != s.topic {
			why := fmt.Sprintf("group %q recently had a member or a committed offset there", s.group)
			list = append(list, lag.Watch{Reason: lag.WatchGroup, Why: why, Topic: s.topic, VacatedBy: s.group})
		}
		last := &list[len(list)-1]
		last.Partitions = append(last.Partitions, s.partition)
	}
	return list
}
