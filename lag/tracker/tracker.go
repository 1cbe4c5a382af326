// Package tracker turns consecutive samples into views. It only runs the parts that package lag lists, in order.
package tracker

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/affected"
	"github.com/lso-exporter/lso-exporter/lag/coordinator"
	"github.com/lso-exporter/lso-exporter/lag/grouplag"
	"github.com/lso-exporter/lso-exporter/lag/groupstate"
	"github.com/lso-exporter/lso-exporter/lag/logtime"
	"github.com/lso-exporter/lso-exporter/lag/nextsweep"
	"github.com/lso-exporter/lso-exporter/lag/producer"
	"github.com/lso-exporter/lso-exporter/lag/readable"
	"github.com/lso-exporter/lso-exporter/lag/share"
	"github.com/lso-exporter/lso-exporter/lag/stall"
	"github.com/lso-exporter/lso-exporter/lag/verdict"
)

// Tracker keeps the state between the samples of one cluster. It is not safe for concurrent use.
type Tracker struct {
	settings *lag.Settings // which all parts share

	stalls       stall.Tracker
	times        logtime.Tracker
	records      *readable.Tracker
	verdicts     verdict.Tracker
	producers    *producer.Tracker
	coordinators *coordinator.Tracker
	shares       *share.Tracker
	lags         *grouplag.Tracker
	groups       *groupstate.Tracker
	outages      *affected.Tracker
	*nextsweep.Planner
}

// New returns a tracker without state. It panics if the settings are invalid.
func New(s lag.Settings) *Tracker {
	t := &Tracker{settings: new(s.WithDefaults()), coordinators: coordinator.New(), shares: share.New(), lags: grouplag.New()}
	t.records = readable.New(&t.times)
	t.producers = producer.New(t.settings, &t.verdicts)
	t.groups = groupstate.New(t.settings, t.records)
	t.outages = affected.New(t.settings, &t.stalls, t.producers, t.lags, t.groups)
	t.Planner = nextsweep.New(t.settings, &t.stalls, &t.times, t.records, t.shares, t.groups)
	return t
}

// Observe applies the next sample and returns the resulting view. The tracker keeps no
// reference to the sample, but the view shares its strings and its Sweep.
func (t *Tracker) Observe(sample lag.Sample) *lag.View {
	s := &sample
	s.Topics = s.WithHiddenTopics()
	s.Groups = t.shares.Observe(s)
	s.Groups = t.groups.WithOmittedCommits(s)
	view := lag.NewView(s, t.settings.Period)
	view.Applications = t.settings.Policy.Applications
	if view.Rejected() {
		t.observePartitions(view, s)
		t.groups.ObserveRejection(s.Ended)
		return view
	}

	t.outages.Begin(view, s)
	t.observePartitions(view, s)
	t.coordinators.Observe(view, s)
	t.lags.Observe(view, s)
	t.groups.Observe(view, s)
	share.Present(view, s)
	groupstate.SetBlockedGroups(view)
	t.outages.End(view, s)

	t.settle(view)
	return view
}

func (t *Tracker) observePartitions(view *lag.View, s *lag.Sample) {
	t.stalls.Observe(view, s)
	t.times.Observe(view, s)
	t.records.Observe(view, s)
	t.verdicts.Observe(view, s)
	t.producers.Observe(view, s)
}

// settle shows the finished view to the earlier parts, so that they drop what is no longer needed.
func (t *Tracker) settle(view *lag.View) {
	t.times.Trim(view)
	t.producers.Settle(view)
	for _, group := range t.groups.Expire(view) {
		t.shares.Forget(group)
		t.lags.Forget(group)
	}
}

// Reconfigure replaces the settings and keeps the state. It panics if the settings are
// invalid.
func (t *Tracker) Reconfigure(s lag.Settings) {
	*t.settings = s.WithDefaults()
	t.groups.Reconfigure()
}

// SetPeriod replaces Settings.Period, which grows while a cluster is slow. It must be positive.
func (t *Tracker) SetPeriod(period time.Duration) { t.settings.Period = period }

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
