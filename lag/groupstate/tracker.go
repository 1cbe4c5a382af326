// Package groupstate decides the state of each group on each partition: caught up, consuming, blocked, stopped
// and so on (docs/concepts/group-states.md). It times how long records wait for a commit. stateInputs.state in
// state.go makes a group stopped once that wait is longer than its expectation.
//
// A declared group has its expectation and its duty from the configuration (declared.go). All others have them
// from package guess. Of groups that take turns, only one is expected on each topic (relief.go).
package groupstate

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/guess"
	"github.com/lso-exporter/lso-exporter/lag/outage"
	"github.com/lso-exporter/lso-exporter/lag/readable"
)

// groupRetention is how long a group's state is kept while its offsets cannot be read.
// The state must survive a coordinator outage.
const groupRetention = time.Hour

// Tracker follows the committed offsets of all groups.
type Tracker struct {
	settings   *lag.Settings
	generation int // of settings, from 1
	records    *readable.Tracker
	guesses    *guess.Tracker

	groups   map[string]*groupTracker
	ended    *time.Time // the end of the last sweep, which its committed offsets share
	complete time.Time  // the end of the last sweep that read everything
}

// New returns a tracker without state.
func New(settings *lag.Settings, records *readable.Tracker) *Tracker {
	return &Tracker{settings: settings, generation: 1, records: records, guesses: guess.New(settings), groups: make(map[string]*groupTracker)}
}

// Reconfigure applies a change of the settings.
func (t *Tracker) Reconfigure() {
	t.generation++
	t.guesses.Reconfigure()
}

// Observe fills in the states of the view's groups, whose lags must be set, and the leftover topics.
func (t *Tracker) Observe(view *lag.View, s *lag.Sample) {
	t.ended = new(s.Ended)
	t.guesses.Begin(s, t.complete)
	var takingTurns []*classifier // their states depend on each other's commits
	for i := range s.Groups {
		g, v := &s.Groups[i], &view.Groups[i]
		v.Application = t.settings.Policy.ApplicationOfGroup(g.Name)
		if !g.CommitsRead {
			continue
		}
		c := t.follow(view, s, g, v)
		if a := view.Application(v.Application); a != nil && a.TakeTurns {
			takingTurns = append(takingTurns, c)
		} else {
			c.classify(nil)
		}
	}
	rotas := t.rotas(view, takingTurns)
	passTurns(takingTurns, rotas, s.Ended)
	for _, c := range takingTurns {
		c.classify(rotas[c.result.Application])
	}
	t.markLeftovers(view)
	if view.CompleteBesideHidden() {
		t.complete = view.Ended
	}
}

// Expire drops the groups that were not read for groupRetention, unless Kafka is the cause. It returns their names.
func (t *Tracker) Expire(view *lag.View) (names []string) {
	for name, m := range t.groups {
		if view.Ended.Sub(m.seen.Read) > groupRetention && !view.Outages.Clock(outage.Group(name)).Paused() {
			delete(t.groups, name)
			t.guesses.Forget(name)
			names = append(names, name)
		}
	}
	return names
}
