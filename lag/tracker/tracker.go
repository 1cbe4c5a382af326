package tracker

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// Tracker turns consecutive samples of one cluster into views and keeps the state between them. Create
// a tracker with New. It is not safe for concurrent use.
type Tracker struct {
	settings   lag.Settings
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

// New returns a tracker without state. It panics if the settings are invalid.
func New(s lag.Settings) *Tracker {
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
func (t *Tracker) Reconfigure(s lag.Settings) {
	t.settings = s.WithDefaults()
	t.generation++
	t.listed = time.Time{} // other groups may come into view
}

// SetPeriod replaces Settings.Period, which grows while a cluster is slow. It must be positive.
func (t *Tracker) SetPeriod(period time.Duration) { t.settings.Period = period }

// Observe applies the next sample and returns the resulting view. The tracker keeps no
// reference to the sample, but the view shares its strings, Cluster, Audit and Missed.
func (t *Tracker) Observe(s lag.Sample) *lag.View {
	previous := t.ended
	t.sweeps, t.ended = t.sweeps+1, new(s.Ended)
	view := &lag.View{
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
