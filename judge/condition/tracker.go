package condition

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/forecast"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Kinds lists every kind in the order of evaluation. A kind may build on earlier kinds.
func Kinds() []*Kind {
	return []*Kind{
		Unavailable, TooSlow,
		Stalled, NearTimeout, Hanging, Ownerless, Overdue, Completing, Blocked,
		Undelivered, Deleted, Exposed, Unchecked, Unproven, OutageUnchecked, ProofUnreadable, ProofUnsaved,
		NotCommitting, TimedOut, Aborting, Fencing, CoordinatorCompleting,
		Stopped, NotRecovered, MayBeStopped, PendingCommit, Ahead, Lost, LagOffsets, LagSeconds,
		PartitionsUnread, OffsetsRemoved, OffsetsMoved, Skipped, RetentionNear, RetentionImminent, FallingBehind,
	}
}

// Tracker judges the consecutive views of one cluster. It is not safe for concurrent use.
type Tracker struct {
	policy   Policy
	finders  []func(*evaluation) // by Kinds
	episodes map[key]*episode
	first    time.Time
	history  history.Store
	logGap   LogGap
	aborts   *recentAborts
	topics   *producerTopics
	previous *Set // of the last view; nil before the first

	pauses       map[pauseID]time.Time          // when each limit on a pause was last above 0
	applications map[string]*learnedApplication // by name
}

// NewTracker returns a tracker that has seen no view.
func NewTracker(policy Policy) *Tracker {
	t := &Tracker{policy: policy.withDefaults(), episodes: make(map[key]*episode), topics: newProducerTopics()}
	t.pauses, t.applications = make(map[pauseID]time.Time), make(map[string]*learnedApplication)
	t.aborts = newRecentAborts()
	for _, kind := range Kinds() {
		t.finders = append(t.finders, kind.finder())
	}
	return t
}

// Reconfigure replaces the policy from the next view on, and keeps the state.
func (t *Tracker) Reconfigure(policy Policy) {
	t.policy = policy.withDefaults()
	t.history.Rescope()
}

// Judge returns the conditions of the next view.
func (t *Tracker) Judge(view *lag.View) *Set {
	if t.first.IsZero() {
		t.first = view.Ended
	}
	t.history.Observe(view, t.policy.StillAfter)
	t.logGap.observe(view)
	s := &evaluation{View: withoutExcusedFailures(view), policy: &t.policy, history: &t.history, aborts: t.aborts, episodes: t.episodes, topics: t.topics, previous: t.previous, set: &Set{
		Observed: view.Ended.Sub(t.first), index: make(map[key]int), Forecasts: forecast.From(view, &t.history),
		Retired: make(map[string]bool), Removals: slices.Clone(t.history.Removals), LogGap: t.logGap,
	}}
	if t.previous != nil {
		const growth = 8 // most conditions continue, and an eighth more need no copy of the list
		expected := len(t.previous.All) + len(t.previous.All)/growth
		s.set.All, s.set.index = slices.Grow(s.set.All, expected), make(map[key]int, expected)
	}
	for i := range view.Groups {
		if g := &view.Groups[i]; retired(g) {
			s.set.Retired[g.Name] = true
		}
	}
	if view.Failure == "" { // a failed sweep knows nothing, and the state waits for the next
		t.aborts.observe(s.View)
		t.topics.observe(s.View)
		t.handOver(s)
		for i, kind := range Kinds() {
			s.kind = kind
			t.finders[i](s)
		}
		s.clearReported()
	}
	s.noteStops()
	s.withholdOutdatedPages()
	s.discountOutages()
	maps.DeleteFunc(t.episodes, func(_ key, e *episode) bool { return view.Ended.Sub(e.seen) > memory })
	t.previous = s.set
	return s.set
}
