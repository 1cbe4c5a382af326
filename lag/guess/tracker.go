package guess

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/activity"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// Tracker has what was guessed about all groups.
type Tracker struct {
	settings *lag.Settings
	groups   map[string]*Group

	// began is since when the tracker has watched the same groups without a gap, and listed when it
	// last did.
	began, listed time.Time
	complete      time.Time  // the end of the last sweep that read everything
	newcomers     []newcomer // of this sweep
}

// Group is what was guessed about one group, with the evidence.
type Group struct {
	seen   activity.Record
	topics []*Topic // by name
	duty   lag.Duty // as of the last sweep

	firstSeen    firstSeen
	oldestUnread time.Duration // the greatest age of an unread record that was seen before the group ran

	successor *newcomer   // the group that has replaced this group, if any
	inherited inheritance // from a group that this group has replaced
	stops     timeRange   // the latest series of stops, from when the first commit was late

	nextOffset bool // the group was seen with nothing to read, if only after a reset
	style      commitStyle
}

// New returns a tracker without state.
func New(settings *lag.Settings) *Tracker {
	return &Tracker{settings: settings, groups: make(map[string]*Group)}
}

// Begin starts a sweep. complete is the end of the last sweep that read everything.
func (t *Tracker) Begin(s *lag.Sample, complete time.Time) {
	t.complete = complete
	t.observeListing(s)
	t.findNewcomers(s)
}

// Reconfigure applies new settings, with which other groups may come into view.
func (t *Tracker) Reconfigure() { t.listed = time.Time{} }

// Add returns the state of a group that a view has for the first time.
func (t *Tracker) Add(name string, view *lag.View) *Group {
	t.groups[name] = &Group{firstSeen: t.firstSeenOfNew(view)}
	return t.groups[name]
}

// Forget drops a group's state.
func (t *Tracker) Forget(name string) { delete(t.groups, name) }

// A Guesser makes the guesses about one group in one sweep.
type Guesser struct {
	settings *lag.Settings
	tracker  *Tracker
	tracked  *Group
	result   *lag.GroupView
	now      time.Time

	rhythm    cadence.Rhythm // of all the group's topics
	lateAfter time.Duration  // of the group's most patient expectation
}

// Observe applies a group's activity in a sweep. Its topics are sorted, and have had that sweep.
func (t *Tracker) Observe(m *Group, v *lag.GroupView, seen activity.Record, members lag.OptionalInt[int], topics []*Topic) Guesser {
	m.seen, m.topics = seen, topics
	if n, known := members.Get(); known {
		m.observeStart(n, seen.Read)
	}
	g := Guesser{settings: t.settings, tracker: t, tracked: m, result: v, now: seen.Read}
	for _, topic := range topics {
		g.rhythm = g.rhythm.Merge(topic.rhythm)
	}
	v.Appeared = m.firstSeen == appeared
	return g
}

// Conclude learns from the group's finished view. elapsed is the observed time since the previous one, and
// hasLongWait means that some partition has waited for Settings.StillAfter.
func (g *Guesser) Conclude(elapsed time.Duration, hasLongWait bool) {
	g.noteStops(g.result, hasLongWait)
	g.countAbsence(g.result, elapsed)
	g.result.CommitsNextOffset = g.tracked.nextOffset
	g.tracked.duty = g.result.Duty
}

// timeRange is the time from the first to the last occurrence of something.
type timeRange struct{ first, last time.Time }

func (s *timeRange) extend(to time.Time) {
	if s.first.IsZero() {
		s.first = to
	}
	s.last = to
}

func (s timeRange) length() time.Duration { return s.last.Sub(s.first) }
