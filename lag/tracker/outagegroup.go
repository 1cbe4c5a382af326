package tracker

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// This file finds the groups that Kafka cannot serve. Package outage keeps their clocks.
//
// A group depends on its partition of __consumer_offsets, its input partitions, and whatever its own
// producer depends on. An input partition without a leader explains a stop only on that partition. The
// group waits if it runs, and has unread records or committed within idleInput before the fault. If the
// fault is only suspected, its commit must also be late.
//
// A silent broker therefore pages after about six minutes, and only if groups were committing and all have
// stopped. Otherwise each stopped group gets its own page, which names the broker.
//
// A group pages despite a fault of its output if it has no transactions, or if neededOutputs finds no producer.

const (
	// idleInput is how long before an outage a caught-up group must have had no input. Nothing then
	// suggests that the group misses any record.
	idleInput = 5 * time.Minute
	// stopsWithin is how soon after an outage of its output an application stops committing. Its buffers
	// and its other tasks can keep it going for that long.
	stopsWithin = 2 * time.Minute
	// failover is the longest time from a broker's failure to its removal from the metadata.
	failover = 2 * time.Minute
)

// stopGroups stops the clocks of the groups that cannot commit. A group whose coordinator has no leader
// is missing from the sample, so the tracked groups count too.
func (t *Tracker) stopGroups(s *lag.Sample) {
	for name, m := range t.groups {
		t.stopGroup(s, name, m)
	}
}

func (t *Tracker) stopGroup(s *lag.Sample, name string, m *groupTracker) {
	m.causes = nil
	if len(t.outages.Impaired()) == 0 {
		return
	}
	coordinator := coordinatorOf(s, outage.OffsetsTopic, name)
	needs := t.neededOutputs(name, m, coordinator)
	for _, cause := range t.outages.Causes(coordinator) {
		needs = append(needs, outage.Need{Impairment: cause})
	}
	m.causes = t.outages.Depend(outage.Group(name), needs, m.committedAfter)
}

// neededOutputs returns the needs of the producer of a group's own application. Kafka does not link
// the two, so a producer counts if it has the group's name. One with a similar name, or one that commits offsets
// to the group's coordinator, counts only if both stopped together. A group that had stopped before the
// fault takes only the needs that are certain.
func (t *Tracker) neededOutputs(name string, m *groupTracker, coordinator outage.Key) (needs []outage.Need) {
	related := t.writerIndex.byName.Related(name)
	if m.transactional {
		related = append(related, t.writerIndex.byCoordinator[coordinator]...)
	}
	slices.Sort(related)
	for _, application := range slices.Compact(related) {
		stoppedTogether := m.committedAfter.Sub(t.outages.Clock(outage.Application(application)).Began()) <= stopsWithin
		if !stoppedTogether && identity.Compare(name, application, "") != identity.Equal {
			continue
		}
		for _, n := range t.writers[application].needs {
			if n.Certain() || !m.stopped {
				needs = append(needs, n)
			}
		}
	}
	return needs
}

// paused reports whether the present time does not count against the group on a partition.
// The wait does not grow meanwhile, so there may be no condition yet, and then no report names a delay.
func (c *classifier) paused(topic string, partition int32) bool {
	outages := &c.tracker.outages
	if !outages.Recent() {
		return false
	}
	return outages.Clock(outage.Group(c.group.Name)).Paused() || outages.Clock(outage.Readers(outage.Key{Topic: topic, Partition: partition})).Paused()
}

// findWaitingGroups finds the running groups that have work for an impaired partition. Every sweep finds
// them again, so a wait ends with its group.
func (t *Tracker) findWaitingGroups(view *lag.View, s *lag.Sample) {
	if len(t.outages.Impaired()) == 0 && !t.outages.Unreachable() {
		return
	}
	for name, m := range t.groups {
		t.outages.Committed(coordinatorOf(s, outage.OffsetsTopic, name), m.committedAfter)
	}
	for name, m := range t.groups {
		t.waitIfBusy(s, name, m)
	}
	for i := range view.Groups {
		g := &view.Groups[i]
		if m := t.groups[g.Name]; m != nil && m.duty.Awaited() {
			t.waitIfLate(g, m)
		}
	}
	t.waitForUnseenGroups()
}

// hiddenSince returns since when an outage keeps the groups of a coordinator from being read.
func (t *Tracker) hiddenSince(coordinator outage.Key) (since time.Time, hidden bool) {
	if t.outages.Unreachable() {
		return t.outages.Clock(outage.Everybody).Began(), true
	}
	for _, cause := range t.outages.Causes(coordinator) {
		if t.outages.Unreadable(cause) || !cause.Availability.Proven() {
			return cause.Since, true
		}
	}
	return time.Time{}, false
}

// waitIfBusy lets a group wait for the impairments of its input and its coordinator. A fault also stops
// the input, so input before the fault is the only sign of work.
func (t *Tracker) waitIfBusy(s *lag.Sample, name string, m *groupTracker) {
	coordinator := coordinatorOf(s, outage.OffsetsTopic, name)
	since, hidden := t.hiddenSince(coordinator)
	missing := m.read.Before(s.Ended)
	vanishedWithOutage := hidden && since.Sub(m.read) <= failover
	if missing && !vanishedWithOutage {
		return // the group was deleted
	}
	if !m.duty.Awaited() && m.duty != lag.DutyUnknown {
		return // the group is not meant to run
	}
	suspicionCounts := t.stopIsHidden(s, m)
	nothingServesIt := t.outages.Unreachable() && m.duty.Awaited()
	for _, topic := range m.topics {
		for i := 0; i < len(topic.partitions) && !topic.readership.Left(); i++ {
			commit := &topic.partitions[i]
			if nothingServesIt && commit.busyAt(since) {
				t.outages.Wait(outage.Group(name))
			}
			causes := t.outages.Causes(coordinator, outage.Key{Topic: topic.topic, Partition: commit.partition})
			causes = slices.DeleteFunc(causes, func(cause *outage.Impairment) bool {
				if !cause.Availability.Proven() && !suspicionCounts {
					return true
				}
				return cause.Availability != outage.NoLeader && t.outages.Serves(outage.Need{Impairment: cause}, commit.committedAfter())
			})
			t.waitOnPartition(name, m, topic, commit, causes)
		}
	}
}

// stopIsHidden reports whether a group may have stopped where waitIfLate cannot see its records. Only
// such a group waits for a fault that is merely suspected.
func (t *Tracker) stopIsHidden(s *lag.Sample, m *groupTracker) bool {
	if s.Ended.Sub(m.committedAfter) < t.settings.StillAfter {
		return false // it has just committed
	}
	missing, brokerIsSilent := m.read.Before(s.Ended), t.outages.Outdated()
	if missing && brokerIsSilent {
		// A group behind a silent coordinator is not seen to stop, so the writes must be. A sidecar that cannot
		// read its group has no topics. It sees neither, and has the alerts of a blind exporter.
		return len(s.Topics) > 0 && !t.outages.AcceptsWrites()
	}
	return missing || brokerIsSilent
}

// waitOnPartition lets a group wait for the causes on one partition, if it was busy there.
func (t *Tracker) waitOnPartition(name string, m *groupTracker, topic *topicCommitsTracker, commit *commitTracker, causes []*outage.Impairment) {
	busy := slices.ContainsFunc(causes, func(cause *outage.Impairment) bool {
		if commit.busyAt(cause.Since) {
			return true
		}
		if !cause.Inherited || !cause.Availability.Proven() {
			return false
		}
		// The tracker has not seen the time before an inherited fault. A group that runs may be idle, but a
		// needless page is better than none.
		hasMembers := !m.joined.IsZero()
		readsOtherPartitions := cause.Availability == outage.NoLeader && topic.moved
		return hasMembers || readsOtherPartitions
	})
	if busy && m.duty.Awaited() {
		t.outages.Wait(outage.Group(name), causes...)
		return
	}
	for _, cause := range causes {
		t.outages.Presume(outage.Group(name), cause)
	}
}

// busyAt reports whether the group was seen to commit shortly before a time or later, or has more than a
// marker to read.
func (m *commitTracker) busyAt(at time.Time) bool {
	committedRecently := at.Sub(m.committedAfter()) < idleInput
	moreThanMarker := m.unread && m.end-m.committed > 1
	return committedRecently || moreThanMarker
}

// committedAfter returns a time just before the last observed commit, or the zero time.
func (m *commitTracker) committedAfter() time.Time {
	if m.beforeCommit == nil {
		return time.Time{}
	}
	return *m.beforeCommit
}

// waitIfLate lets a group wait whose commit is late while it depends on an impaired partition. Such a
// group would otherwise page, so a likely fault is enough.
func (t *Tracker) waitIfLate(g *lag.GroupView, m *groupTracker) {
	for topic := range g.AllTopics {
		for row := range topic.AllPartitions {
			if topic.Left || !row.HasUnread {
				continue
			}
			mayBeMarker := row.LSOLag.OrZero() <= 1 && !row.RecordSeen
			if mayBeMarker || row.UnchangedFor < topic.Expectation.LateAfter {
				continue
			}
			input := t.outages.Causes(outage.Key{Topic: topic.Topic, Partition: row.Partition})
			if len(m.causes) > 0 || slices.ContainsFunc(input, t.outages.Unreadable) {
				t.outages.Wait(outage.Group(g.Name), append(input, m.causes...)...)
			}
		}
	}
}

// waitForUnseenGroups assumes that groups wait for each coordinator that was already unavailable at the
// tracker's start. The tracker cannot list the groups there, or cannot see them commit.
func (t *Tracker) waitForUnseenGroups() {
	for _, i := range t.outages.Impaired() {
		switch unseen := outage.Unidentified(outage.OffsetsTopic); {
		case i.Topic != outage.OffsetsTopic || !i.Inherited:
		case i.Availability.Proven():
			t.outages.Wait(unseen, i)
		case t.outages.Suspected():
			t.outages.Presume(unseen, i)
		}
	}
}

// findUnseenGroups lists the groups that have neither committed nor had the time to be found stopped,
// because an outage has stopped their clocks since the tracker first saw them.
func (t *Tracker) findUnseenGroups(view *lag.View) {
	if !t.outages.Recent() {
		return
	}
	foundWithin := 2 * t.settings.StillAfter // the wait, and as much again for a Fetch
	unjudged := func(c commitTracker) bool {
		if c.works {
			return false
		}
		clockWasStopped := c.paused || c.excused > 0
		return clockWasStopped && c.waited < foundWithin
	}
	for i := range view.Groups {
		g := &view.Groups[i]
		for j := range g.Topics {
			if topic := t.groups[g.Name].commitsOn(g.Topics[j].Topic); !topic.moved && slices.ContainsFunc(topic.partitions, unjudged) {
				t.outages.Unseen = append(t.outages.Unseen, outage.GroupTopic{Group: g.Name, Topic: topic.topic})
			}
		}
	}
}
