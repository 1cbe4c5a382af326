package tracker

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/coordinator"
	"github.com/lso-exporter/lso-exporter/lag/logtime"
	"github.com/lso-exporter/lso-exporter/lag/outage"
	"github.com/lso-exporter/lso-exporter/lag/producer"
	"github.com/lso-exporter/lso-exporter/lag/readable"
	"github.com/lso-exporter/lso-exporter/lag/stall"
	"github.com/lso-exporter/lso-exporter/lag/verdict"
)

// Tracker turns consecutive samples of one cluster into views and keeps the state between them. Create
// a tracker with New. It is not safe for concurrent use.
type Tracker struct {
	settings   *lag.Settings
	generation int        // of settings, from 1
	sweeps     uint64     // number of samples observed
	ended      *time.Time // the end of the last sweep, which its committed offsets share

	complete time.Time // the end of the last sweep that read everything
	// began is since when the tracker has watched the same groups without a gap, and listed when it
	// last did.
	began, listed time.Time

	stalls      *stall.Tracker
	times       *logtime.Tracker
	records     *readable.Tracker
	verdicts    *verdict.Tracker
	producers   *producer.Tracker
	log         *coordinator.Tracker
	groups      map[string]*groupTracker
	outages     outage.Tracker
	writers     map[string]*writer          // by application
	writerIndex writerIndex                 // of the last sweep that read the metadata
	above       map[groupPartition]struct{} // committed offsets above the HWM in the previous sweep
	undescribed map[string]bool             // the topics that this sweep may not describe

	// Buffers that Observe reuses.
	newcomers []newcomer
	aboveNow  map[groupPartition]struct{}
}

// groupPartition identifies a committed offset.
type groupPartition struct {
	group, topic string
	partition    int32
}

// New returns a tracker without state. It panics if the settings are invalid.
func New(s lag.Settings) *Tracker {
	settings, times, verdicts := new(s.WithDefaults()), &logtime.Tracker{}, &verdict.Tracker{}
	return &Tracker{
		stalls: &stall.Tracker{}, times: times, records: readable.New(times), verdicts: verdicts,
		producers: producer.New(settings, verdicts), log: coordinator.New(),
		settings:   settings,
		generation: 1,
		writers:    make(map[string]*writer),
		groups:     make(map[string]*groupTracker),
		above:      make(map[groupPartition]struct{}),
		aboveNow:   make(map[groupPartition]struct{}),
	}
}

// Reconfigure replaces the settings and keeps the state. It panics if the settings are
// invalid.
func (t *Tracker) Reconfigure(s lag.Settings) {
	*t.settings = s.WithDefaults()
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
	s.Topics, t.undescribed = s.WithHiddenTopics(), s.Undescribed()
	view := lag.NewView(&s, t.settings.Period)
	if view.Rejected() {
		t.observeTopics(view, &s)
		t.observeRejection(previous, s.Ended)
		return view
	}
	t.beginOutages(&s)
	t.stopGroups(&s)
	t.noteGrowth(view, &s)
	view.Outages = t.outages.Set
	t.observeTopics(view, &s)
	t.log.Observe(view, &s)
	t.observeGroups(view, &s)
	t.markLeftovers(view)
	t.findWaitingProducers(view)
	t.findWaitingGroups(view, &s)
	t.findUnseenGroups(view)
	view.Outages = t.outages.End()
	t.times.Trim(view)
	t.forgetGroups(s.Ended)
	t.producers.Settle(view)
	setBlockedGroups(view)
	if view.CompleteBesideHidden() {
		t.complete = view.Ended
	}
	return view
}

func (t *Tracker) observeTopics(view *lag.View, s *lag.Sample) {
	t.stalls.Observe(view, s)
	t.times.Observe(view, s)
	t.records.Observe(view, s)
	t.verdicts.Observe(view, s)
	t.producers.Observe(view, s)
}

// WantEndings returns the fetches that show whether transactions have timed out.
func (t *Tracker) WantEndings(s *lag.Sample) []lag.WantedEnding { return t.producers.WantEndings(s) }

// WantConfirmations returns the leader checks that complete the proof of a verdict.
func (t *Tracker) WantConfirmations(s *lag.Sample) []lag.WantedConfirmation {
	return t.verdicts.WantConfirmations(s)
}

// WantProducers reports whether the producers of a stalled partition should be described again.
func (t *Tracker) WantProducers(topic string, partition int32) bool {
	return t.producers.WantProducers(topic, partition)
}

// WantBlocker reports whether a partition's open transaction should be looked up at once.
func (t *Tracker) WantBlocker(topic string, partition int32) bool {
	return t.producers.WantBlocker(topic, partition)
}
