package history

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// A new exporter sees a running group commit after deleted records. A sink that commits every five minutes
// has read them, and a service that commits every second has lost them. Only the group's next commits show
// which it is, so the decision waits for them.

// A postponedLoss is a commit after deleted records, by a group whose pace was not known.
type postponedLoss struct {
	skips   []Skip
	deleted lag.Count
	waited  time.Duration // the observed part of the wait for that commit
}

// predatesHistory reports whether the group's pace is unknown only because the history is new. A new or
// ephemeral group may be replaying the topic from its start.
func (s *Subject) predatesHistory() bool { return !s.GroupView.Appeared && !s.GroupView.Ephemeral }

// postpone keeps a loss until the group's pace is known. A partition keeps its largest.
func (s *Subject) postpone(partition int32, loss postponedLoss) {
	if s.postponed == nil {
		s.postponed = make(map[int32]postponedLoss)
	}
	if loss.deleted > s.postponed[partition].deleted {
		s.postponed[partition] = loss
	}
}

// settlePostponed returns the postponed skips that the group's pace does not explain: their commit was late, or
// passed more offsets than an ordinary one. It forgets those that the pace explains.
func (s *Subject) settlePostponed(view *lag.View) (skips []Skip) {
	expected := s.TopicView.Expectation
	if len(s.postponed) == 0 || expected.Provisional {
		return nil
	}
	for _, partition := range slices.Sorted(maps.Keys(s.postponed)) {
		loss, rate := s.postponed[partition], float64(s.readers[partition].rate)
		late := loss.waited > expected.LateAfter
		if !late && rate == 0 {
			continue // the next commit shows the speed
		}
		delete(s.postponed, partition)
		if ordinary := rate * longestCycle(view, expected).Seconds(); !late && float64(loss.deleted) <= cadence.Tolerance*ordinary {
			continue
		}
		for _, k := range loss.skips {
			k.At = view.Ended
			skips = append(skips, k)
		}
	}
	return skips
}
