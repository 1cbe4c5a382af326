package tracker

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
	"github.com/lso-exporter/lso-exporter/lag/readable"
)

// groupRetention is how long a group's state is kept while its offsets cannot be read.
// The state must survive a coordinator outage.
const groupRetention = time.Hour

// Tracker follows the committed offsets of all groups.
type GroupstateTracker struct {
	settings   *lag.Settings
	generation int // of settings, from 1
	records    *readable.Tracker
	guesses    *GuessTracker

	groups   map[string]*groupTracker
	ended    *time.Time // the end of the last sweep, which its committed offsets share
	complete time.Time  // the end of the last sweep that read everything
}

// New returns a tracker without state.
func NewGroupstate(settings *lag.Settings, records *readable.Tracker) *GroupstateTracker {
	return &GroupstateTracker{settings: settings, generation: 1, records: records, guesses: NewGuess(settings), groups: make(map[string]*groupTracker)}
}

// Reconfigure applies a change of the settings.
func (t *GroupstateTracker) Reconfigure() {
	t.generation++
	t.guesses.Reconfigure()
}

// Observe fills in the states of the view's groups, whose lags must be set, and the leftover topics.
func (t *GroupstateTracker) Observe(view *lag.View, s *lag.Sample) {
	t.ended = new(s.Ended)
	t.guesses.Begin(s, t.complete)
	for i := range s.Groups {
		if s.Groups[i].CommitsRead {
			t.classify(view, s, &s.Groups[i], &view.Groups[i])
		}
	}
	t.markLeftovers(view)
	if view.CompleteBesideHidden() {
		t.complete = view.Ended
	}
}

// Expire drops the groups that were not read for groupRetention, unless Kafka is the cause. It returns their names.
func (t *GroupstateTracker) Expire(view *lag.View) (names []string) {
	for name, m := range t.groups {
		if view.Ended.Sub(m.seen.Read) > groupRetention && !view.Outages.Clock(outage.Group(name)).Paused() {
			delete(t.groups, name)
			t.guesses.Forget(name)
			names = append(names, name)
		}
	}
	return names
}

// This part decides the state of each group on each partition: caught up, consuming, blocked, stopped
// and so on (docs/concepts/group-states.md). It times how long records wait for a commit. stateInputs.state in
// state.go makes a group stopped once that wait is longer than its expectation.
//
// A declared group has its expectation and its duty from the configuration (declared.go). All others have them
// from package guess.
