// Package affected finds the groups and producers that Kafka cannot serve during a fault
// (docs/concepts/paging.md). Package outage keeps their clocks.
package affected

import (
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/grouplag"
	"github.com/lso-exporter/lso-exporter/lag/groupstate"
	"github.com/lso-exporter/lso-exporter/lag/outage"
	"github.com/lso-exporter/lso-exporter/lag/producer"
	"github.com/lso-exporter/lso-exporter/lag/stall"
)

// Tracker follows the outages of one cluster. It only reads the other trackers.
type Tracker struct {
	settings  *lag.Settings
	stalls    *stall.Tracker
	producers *producer.Tracker
	lags      *grouplag.Tracker
	groups    *groupstate.Tracker

	outages     outage.Tracker
	writers     map[string]*writer              // by application
	writerIndex writerIndex                     // of the last sweep that read the metadata
	causes      map[string][]*outage.Impairment // by group: what keeps it from committing in this sweep
}

// New returns a tracker without state.
func New(settings *lag.Settings, stalls *stall.Tracker, producers *producer.Tracker, lags *grouplag.Tracker, groups *groupstate.Tracker) *Tracker {
	return &Tracker{
		settings: settings, stalls: stalls, producers: producers, lags: lags, groups: groups,
		writers: make(map[string]*writer), causes: make(map[string][]*outage.Impairment),
	}
}

// Begin stops the clocks of those that need an impaired partition, and sets View.Outages for the other parts,
// which must learn nothing from that time. It sees their state as of the previous sweep.
func (t *Tracker) Begin(view *lag.View, s *lag.Sample) {
	t.stopWriters(s)
	clear(t.causes)
	if len(t.outages.Impaired()) > 0 {
		for name, m := range t.groups.All { // a group whose coordinator has no leader is missing from the sample
			t.stopGroup(s, name, &m)
		}
		t.noteGrowth(view, s)
		for i := range s.Groups {
			if m, known := t.groups.Status(s.Groups[i].Name); !known && s.Groups[i].CommitsRead {
				t.stopGroup(s, s.Groups[i].Name, &m)
			}
		}
	}
	view.Outages = t.outages.Set
}

// End finds those that wait for Kafka in the finished view, and completes View.Outages.
func (t *Tracker) End(view *lag.View, s *lag.Sample) {
	t.findWaitingProducers(view)
	t.findWaitingGroups(view, s)
	t.findUnseenGroups(view)
	view.Outages = t.outages.End()
}

// noteGrowth notes the partitions that accept writes although their broker is silent.
func (t *Tracker) noteGrowth(view *lag.View, s *lag.Sample) {
	if !t.outages.Outdated() {
		return
	}
	for topic, p := range view.AllPartitions {
		if after, grew := t.stalls.GrewAfter(s.Topic(topic.Name), p); grew {
			t.outages.Written(outage.Key{Topic: topic.Name, Partition: p.Number}, after)
		}
	}
}
