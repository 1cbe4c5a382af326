package lag

import (
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/lag/outage"
)

// This file finds the groups that Kafka cannot serve. Package outage keeps their clocks.

const (
	// idleInput is how long before an outage a caught-up group must have had no input. Nothing then
	// suggests that the group misses any record.
	idleInput = 5 * time.Minute
	// stopsWithin is how soon after an outage of its output an application stops committing. Its buffers
	// and its other tasks can keep it going for that long.
	stopsWithin = 2 * time.Minute
)

// stopGroups stops the clocks of the groups that cannot commit. A group whose coordinator has no leader
// is missing from the sample, so the tracked groups count too.
func (t *Tracker) stopGroups(s *Sample) {
	for name, m := range t.groups {
		t.stopGroup(s, name, m)
	}
}

func (t *Tracker) stopGroup(s *Sample, name string, m *groupTracker) {
	m.causes = nil
	if len(t.outages.Impaired()) == 0 {
		return
	}
	coordinator := s.coordinatorOf(outage.OffsetsTopic, name)
	m.causes = t.impairments(coordinator)
	if len(m.causes) == 0 {
		m.causes = t.impairedOutputs(s, name, m, coordinator)
	}
	if len(m.causes) > 0 {
		t.outages.Stop(outage.Group(name))
	}
}

// impairedOutputs returns the impairments that stop the producer of a group's own application. Kafka
// does not link the two. Equal names do. A weaker sign also needs both to have stopped together.
func (t *Tracker) impairedOutputs(s *Sample, name string, m *groupTracker, coordinator outage.Key) (causes []*outage.Impairment) {
	for application, w := range t.writers {
		related := strings.HasPrefix(application, name) || (m.transactional && w.needs[coordinator])
		if !related || len(w.causes) == 0 {
			continue
		}
		lasted := s.Ended.Sub(t.outages.Clock(outage.Application(application)).Began())
		if application == name || s.Ended.Sub(m.committedAt) >= lasted-stopsWithin {
			causes = append(causes, w.causes...)
		}
	}
	return causes
}

// paused reports whether the present time does not count against the group on a partition.
func (c *classifier) paused(topic string, partition int32) bool {
	outages := &c.tracker.outages
	if !outages.Recent() {
		return false
	}
	return outages.Clock(outage.Group(c.group.Name)).Paused() || outages.Clock(outage.Readers(outage.Key{Topic: topic, Partition: partition})).Paused()
}

// findWaitingGroups finds the running groups that have work for an impaired partition.
func (t *Tracker) findWaitingGroups(view *View, s *Sample) {
	if len(t.outages.Impaired()) == 0 && !t.outages.Unreachable() {
		return
	}
	for name, m := range t.groups {
		if m.awaited {
			t.waitIfBusy(s, name, m)
		}
	}
	for i := range view.Groups {
		g := &view.Groups[i]
		if m := t.groups[g.Name]; m != nil && m.awaited {
			t.waitIfLate(g, m)
		}
	}
	if t.outages.IsFirstReading() {
		t.waitForUnseenGroups()
	}
}

// waitIfBusy lets a group wait for the proven impairments of its input and its coordinator. A fault also
// stops the input, so input before the fault is the only sign of work.
func (t *Tracker) waitIfBusy(s *Sample, name string, m *groupTracker) {
	coordinator := s.coordinatorOf(outage.OffsetsTopic, name)
	for _, topic := range m.topics {
		for i := range topic.partitions {
			commit := &topic.partitions[i]
			if topic.left || !commit.recentlyBusy() {
				continue
			}
			causes := t.impairments(coordinator, outage.Key{Topic: topic.topic, Partition: commit.partition})
			causes = slices.DeleteFunc(causes, func(i *outage.Impairment) bool { return !i.Availability.Proven() })
			if len(causes) > 0 || t.outages.Unreachable() {
				t.outages.Wait(outage.Group(name), causes...)
			}
		}
	}
}

// recentlyBusy reports whether the group has committed lately, or has more than a marker to read.
func (m *commitTracker) recentlyBusy() bool {
	return m.watched < idleInput || (m.unread && m.end-m.committed > 1)
}

// waitIfLate lets a group wait whose commit is late while its clock is stopped. Such a group would
// otherwise page, so a likely fault is enough.
func (t *Tracker) waitIfLate(g *GroupView, m *groupTracker) {
	for topic := range g.AllTopics {
		for row := range topic.AllPartitions {
			hasRecords := row.HasUnread && (row.RecordSeen || row.LSOLag.value > 1)
			if topic.Left || !row.Paused || !hasRecords || row.UnchangedFor < topic.Expectation.LateAfter {
				continue
			}
			if causes := append(t.impairments(outage.Key{Topic: topic.Topic, Partition: row.Partition}), m.causes...); len(causes) > 0 {
				t.outages.Wait(outage.Group(g.Name), causes...)
			}
		}
	}
}

// waitForUnseenGroups assumes that groups wait for each unavailable coordinator. A tracker that starts
// during a fault cannot list the groups there, or cannot see them commit.
func (t *Tracker) waitForUnseenGroups() {
	for _, i := range t.outages.Impaired() {
		if i.Topic == outage.OffsetsTopic && i.Availability.Proven() {
			t.outages.Wait(outage.Unidentified(outage.OffsetsTopic), i)
		}
	}
}
