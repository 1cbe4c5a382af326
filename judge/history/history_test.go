package history

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

const period = 10 * time.Second

// viewAt returns a view of a group that has committed 100 and is an hour behind.
func viewAt(sweep int) *lag.View {
	row := lag.GroupPartitionView{
		Committed: lag.KnownInt[lag.Offset](100), LSOLag: lag.KnownInt[lag.Count](500), HWMLag: lag.KnownInt[lag.Count](500),
		LSOLagFor: lag.KnownInt(time.Hour), State: lag.StateConsuming, HasUnread: true,
	}
	return &lag.View{
		Ended: time.Unix(1e9, 0).Add(time.Duration(sweep) * period), Period: period,
		Topics: []lag.TopicView{{Name: "orders", ID: lag.TopicID{1}, Partitions: []lag.PartitionView{{LogStart: lag.KnownInt[lag.Offset](0)}}}},
		Groups: []lag.GroupView{{Name: "app", Duty: lag.DutyExpected, Topics: []lag.GroupTopicView{{Topic: "orders", Partitions: []lag.GroupPartitionView{row}}}}},
	}
}

func TestRemovals(t *testing.T) {
	gone := func(_ *Store, v *lag.View) { v.Groups = nil }
	for reason, c := range map[string]struct {
		before, after func(*Store, *lag.View) // amend the first view, and the later ones
		sweeps        int
		removed       bool
	}{
		"the group expires":        {after: gone, sweeps: 5, removed: true},
		"one offset is deleted":    {after: func(_ *Store, v *lag.View) { v.Groups[0].Topics = nil }, sweeps: 5, removed: true},
		"one sweep lacks it":       {after: gone, sweeps: 1},
		"it was never seen to run": {before: func(_ *Store, v *lag.View) { v.Groups[0].Duty = lag.DutyUnknown }, after: gone, sweeps: 5},
		"it was only a test":       {before: func(_ *Store, v *lag.View) { v.Groups[0].Duty = lag.DutyUnproven }, after: gone, sweeps: 5},
		"it had left the topic":    {before: func(_ *Store, v *lag.View) { v.Groups[0].Topics[0].Left = true }, after: gone, sweeps: 5},
		"its topic is deleted":     {after: func(_ *Store, v *lag.View) { v.Groups, v.Topics = nil, nil }, sweeps: 5},
		"its topic is re-created":  {after: func(_ *Store, v *lag.View) { v.Groups, v.Topics[0].ID = nil, lag.TopicID{2} }, sweeps: 5},
		"its coordinator is down":  {after: func(_ *Store, v *lag.View) { v.Groups, v.Missed = nil, []lag.Miss{{Kind: lag.MissUnreachable}} }, sweeps: 5},
		"it leaves the scope":      {after: func(_ *Store, v *lag.View) { v.Groups, v.Coverage.Scoped = nil, true }, sweeps: 5},
		"a reload excludes it": {after: func(s *Store, v *lag.View) {
			s.Rescope()
			v.Groups = nil
		}, sweeps: 5},
	} {
		var store Store
		for sweep := range c.sweeps + 1 {
			view := viewAt(sweep)
			switch {
			case sweep > 0:
				c.after(&store, view)
			case c.before != nil:
				c.before(&store, view)
			}
			store.Observe(view, time.Minute)
		}
		removed := len(store.Removals) == 1 && slices.Equal(store.Removals[0].Offsets, []Offset{{0, 100}})
		if removed != c.removed || (!removed && len(store.Removals) > 0) {
			t.Errorf("%s: %+v", reason, store.Removals)
		}
	}
}

func TestReadingsAreBoundedAndEndWithTheTopic(t *testing.T) {
	var store Store
	for sweep := range 1000 {
		store.Observe(viewAt(sweep), time.Minute)
	}
	if s := store.Subjects[0]; len(s.Readings) != maxReadings || s.Readings[0].At != 1 || s.Recreated {
		t.Errorf("%d readings from second %d, re-created %t", len(s.Readings), s.Readings[0].At, s.Recreated)
	}
	view := viewAt(1000)
	view.Topics[0].ID = lag.TopicID{2}
	store.Observe(view, time.Minute)
	if s := store.Subjects[0]; len(s.Readings) != 1 || !s.Recreated {
		t.Errorf("after a re-creation: %d readings, re-created %t", len(s.Readings), s.Recreated)
	}
}

func TestSubjectsAndRemovalsExpire(t *testing.T) {
	var store Store
	store.Observe(viewAt(0), time.Minute)
	const removedIn, sweepsOfMemory = 2, int(subjectRetention / period)
	for sweep := 1; sweep <= removedIn+sweepsOfMemory+1; sweep++ {
		view := viewAt(sweep)
		view.Groups = nil
		store.Observe(view, time.Minute)
		remembered, removed := sweep <= sweepsOfMemory, sweep >= removedIn && sweep <= removedIn+sweepsOfMemory
		if len(store.all) == 1 != remembered || len(store.Removals) == 1 != removed {
			t.Fatalf("sweep %d: %d subjects, %d removals", sweep, len(store.all), len(store.Removals))
		}
	}
}
