package lag

import (
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/defaults"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// Tracker turns consecutive samples of one cluster into views and keeps the state between them. Create
// a tracker with NewTracker. It is not safe for concurrent use.
type Tracker struct {
	settings   Settings
	generation int        // of settings, from 1
	sweeps     uint64     // number of samples observed
	ended      *time.Time // the end of the last sweep, which its committed offsets share

	trimmedIn uint64    // the sweep in which histories were last cleaned up
	complete  time.Time // the end of the last sweep that read everything
	// began is since when the tracker has watched the same groups without a gap, and listed when it
	// last did.
	began, listed time.Time

	topics       map[string]*topicTracker
	groups       map[string]*groupTracker
	census       censusTracker
	log          logTracker
	takeovers    takeoverTracker
	applications map[string]*applicationTracker
	outages      outage.Tracker
	writers      map[string]*writer          // by application
	writerIndex  writerIndex                 // of the last sweep that read the metadata
	above        map[groupPartition]struct{} // committed offsets above the HWM in the previous sweep
	undescribed  map[string]bool             // the topics that this sweep may not describe

	// Buffers that Observe reuses.
	newcomers []newcomer
	aboveNow  map[groupPartition]struct{}
	matched   map[string]string        // transactional ID → application, in this sweep
	declared  map[string]time.Duration // transactional ID → configured duration, in this sweep
	index     map[string]int           // topic name → index in the view being built
}

// groupPartition identifies a committed offset.
type groupPartition struct {
	group, topic string
	partition    int32
}

// Settings configure a Tracker. Every field except Period has a default for its zero
// value.
type Settings struct {
	// Period is the time between the starts of two sweeps.
	Period time.Duration

	// StillAfter is how long a committed offset must be observed unchanged to count as
	// not moving. Default: 60s.
	StillAfter time.Duration

	// StalledAfter is how long an LSO must be stalled before groups count as blocked.
	// Default: 10s.
	StalledAfter time.Duration

	// ReadUncommitted reports whether a group is configured as read_uncommitted. Default:
	// none.
	ReadUncommitted func(group string) bool

	// TellsTransaction filters blockers by transactional ID. A partition held by a
	// rejected ID has no Blocker. Blockers without a known ID are always kept. Default:
	// all.
	TellsTransaction func(id string) bool

	// Application returns the application of a transactional ID. Default: the ID.
	Application func(id string) string

	// Assigned reports whether the committed offsets of a member's partitions are read. Default: the
	// offsets of all members.
	Assigned func(Member) bool

	Policy Policy
}

// NewTracker returns a tracker without state. It panics if the settings are invalid.
func NewTracker(s Settings) *Tracker {
	return &Tracker{
		settings:     s.WithDefaults(),
		generation:   1,
		writers:      make(map[string]*writer),
		applications: make(map[string]*applicationTracker),
		takeovers:    takeoverTracker{inUse: make(map[string]time.Time), initialized: make(map[string]time.Time)},
		log:          make(logTracker),
		topics:       make(map[string]*topicTracker),
		groups:       make(map[string]*groupTracker),
		above:        make(map[groupPartition]struct{}),
		aboveNow:     make(map[groupPartition]struct{}),
		matched:      make(map[string]string),
		declared:     make(map[string]time.Duration),
		index:        make(map[string]int),
	}
}

// Reconfigure replaces the settings and keeps the state. It panics if the settings are
// invalid.
func (t *Tracker) Reconfigure(s Settings) {
	t.settings = s.WithDefaults()
	t.generation++
	t.listed = time.Time{} // other groups may come into view
}

// SetPeriod replaces Settings.Period, which grows while a cluster is slow. It must be positive.
func (t *Tracker) SetPeriod(period time.Duration) { t.settings.Period = period }

// Observe applies the next sample and returns the resulting view. The tracker keeps no
// reference to the sample, but the view shares its strings, Cluster, Audit and Missed.
func (t *Tracker) Observe(s Sample) *View {
	previous := t.ended
	t.sweeps, t.ended = t.sweeps+1, new(s.Ended)
	view := &View{
		Started: s.Started, Ended: s.Ended, Period: t.settings.Period,
		Cluster: s.Cluster, Audit: s.Audit, Missed: s.Missed, Failure: s.Failure, Offsetless: s.Offsetless,
		Unmatched: s.Unmatched, Scope: s.Scope, Coverage: s.Coverage, SeesAllTopics: s.SeesAllTopics, Elections: s.Elections,
		Storage: s.Storage, Retention: s.Retention, Hidden: s.Hidden, SlowBrokers: s.SlowBrokers,
	}
	s.Topics, t.undescribed = s.WithHiddenTopics(), s.Undescribed()
	if view.Rejected() {
		t.observeTopics(view, s)
		t.observeRejection(previous, s.Ended)
		return view
	}
	t.beginOutages(&s)
	t.stopGroups(&s)
	t.observeTopics(view, s)
	t.observeCensus(view, s.Census)
	view.Intents, view.ListedIDs = slices.Clone(s.Intents), s.ListedIDs
	view.LogAccess, view.LogCoverage = s.LogAccess, s.LogCoverage
	t.observeLog(view, s.TransactionRecords)
	t.observeGroups(view, &s)
	t.markLeftovers(view)
	t.findWaitingProducers(view)
	t.findWaitingGroups(view, &s)
	t.findUnseenGroups(view)
	view.Outages = t.outages.End()
	t.dropHistories(view)
	t.forgetGroups(s.Ended)
	t.settleApplications(view)
	setBlockedGroups(view)
	if view.CompleteBesideHidden() {
		t.complete = view.Ended
	}
	return view
}

// WithDefaults returns the settings with a default in each unset field. It panics if they are invalid.
func (s Settings) WithDefaults() Settings {
	if s.StillAfter == 0 {
		s.StillAfter = defaults.StillAfter
	}
	if s.StalledAfter == 0 {
		s.StalledAfter = 10 * time.Second
	}
	if s.ReadUncommitted == nil {
		s.ReadUncommitted = func(string) bool { return false }
	}
	if s.TellsTransaction == nil {
		s.TellsTransaction = func(string) bool { return true }
	}
	if s.Application == nil {
		s.Application = func(id string) string { return id }
	}
	if s.Assigned == nil {
		s.Assigned = func(Member) bool { return true }
	}
	s.Policy = s.Policy.withDefaults(s.StalledAfter)
	if s.Period <= 0 || s.StillAfter < 0 || s.StalledAfter < 0 {
		panic(fmt.Sprintf("lag: period %v, still after %v, stalled after %v: want them above 0", s.Period, s.StillAfter, s.StalledAfter))
	}
	return s
}
