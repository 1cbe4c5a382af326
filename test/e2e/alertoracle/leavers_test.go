package alertoracle

import (
	"maps"
	"slices"
	"testing"
	"time"
)

func TestAGroupThatWorkedAndLeavesIsReported(t *testing.T) {
	t.Parallel()
	began := onsets(t, story{length: 50 * minute, setup: func(w *world) {
		w.tick = 10 * time.Second
		orders := w.busy("orders", 1)
		orders.consumer("prod-eu1-billing", w.lives(0, 25*minute))
		orders.consumer("prod-eu1-search", w.lives(20*minute, hour))
		orders.consumer("tenant-1", w.lives(0, 21*minute))
		orders.consumer("tenant-2", w.lives(0, 25*minute))
		orders.consumer("tenant-3", w.lives(20*minute, hour))
		orders.consumer("mailer", w.lives(0, 21*minute))
		orders.consumer("mailer-v2", w.lives(20*minute, hour))
		w.commit("old-and-brief", noMember, "orders", 0, 0)
		orders.consumer("old-and-brief", w.lives(3*minute, 8*minute))
		orders.consumer("new-and-brief", w.lives(3*minute, 8*minute))
	}})
	want := []string{
		"KafkaGroupMayBeStopped mailer", "KafkaGroupMayBeStopped new-and-brief", "KafkaGroupMayBeStopped old-and-brief",
		"KafkaGroupMayBeStopped tenant-1", "KafkaGroupMayBeStopped tenant-2", "KafkaGroupStopped prod-eu1-billing",
	}
	if !slices.Equal(slices.Sorted(maps.Keys(began)), want) {
		t.Errorf("alerts began at %v, want %q", began, want)
	}
}
