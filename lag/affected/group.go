package affected

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/groupstate"
	"github.com/lso-exporter/lso-exporter/lag/identity"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// This file finds the groups that Kafka cannot serve.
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

// stopGroup stops the clock of a group that cannot commit.
func (t *Tracker) stopGroup(s *lag.Sample, name string, m *groupstate.Status) {
	coordinator := coordinatorOf(s, outage.OffsetsTopic, name)
	needs := t.neededOutputs(name, m, coordinator)
	for _, cause := range t.outages.Causes(coordinator) {
		needs = append(needs, outage.Need{Impairment: cause})
	}
	t.causes[name] = t.outages.Depend(outage.Group(name), needs, m.CommittedAfter)
}

// neededOutputs returns the needs of the producer of a group's own application. Kafka does not link
// the two, so a producer counts if it is declared with the group or has its name. One with a similar name, or one that
// commits offsets to the group's coordinator, counts only if both stopped together. A group that had stopped before the
// fault takes only the needs that are certain.
func (t *Tracker) neededOutputs(name string, m *groupstate.Status, coordinator outage.Key) (needs []outage.Need) {
	declared := t.settings.Policy.ApplicationOfGroup(name)
	related := t.writerIndex.byName.Related(name, declared)
	if t.lags.Transactional(name) {
		related = append(related, t.writerIndex.byCoordinator[coordinator]...)
	}
	slices.Sort(related)
	for _, application := range slices.Compact(related) {
		stoppedTogether := m.CommittedAfter.Sub(t.outages.Clock(outage.Application(application)).Began()) <= stopsWithin
		if own := application == declared || identity.Compare(name, application, "") == identity.Equal; !own && !stoppedTogether {
			continue
		}
		for _, n := range t.writers[application].needs {
			if n.Certain() || !m.Stopped {
				needs = append(needs, n)
			}
		}
	}
	return needs
}

// findWaitingGroups finds the running groups that have work for an impaired partition. Every sweep finds
// them again, so a wait ends with its group.
func (t *Tracker) findWaitingGroups(view *lag.View, s *lag.Sample) {
	if len(t.outages.Impaired()) == 0 && !t.outages.Unreachable() {
		return
	}
	for name, m := range t.groups.All {
		t.outages.Committed(coordinatorOf(s, outage.OffsetsTopic, name), m.CommittedAfter)
	}
	for name, m := range t.groups.All {
		t.waitIfBusy(s, name, &m)
	}
	for i := range view.Groups {
		g := &view.Groups[i]
		if m, _ := t.groups.Status(g.Name); m.Duty.Awaited() {
			t.waitIfLate(g)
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
func (t *Tracker) waitIfBusy(s *lag.Sample, name string, m *groupstate.Status) {
	coordinator := coordinatorOf(s, outage.OffsetsTopic, name)
	since, hidden := t.hiddenSince(coordinator)
	missing := m.Read.Before(s.Ended)
	vanishedWithOutage := hidden && since.Sub(m.Read) <= failover
	if missing && !vanishedWithOutage {
		return // the group was deleted
	}
	if !m.Duty.Awaited() && m.Duty != lag.DutyUnknown {
		return // the group is not meant to run
	}
	suspicionCounts := t.stopIsHidden(s, m)
	nothingServesIt := t.outages.Unreachable() && m.Duty.Awaited()
	for in := range m.Inputs {
		if nothingServesIt && busyAt(in, since) {
			t.outages.Wait(outage.Group(name))
		}
		causes := slices.DeleteFunc(t.outages.Causes(coordinator, in.Key), func(cause *outage.Impairment) bool {
			if !cause.Availability.Proven() && !suspicionCounts {
				return true
			}
			return cause.Availability != outage.NoLeader && t.outages.Serves(outage.Need{Impairment: cause}, in.CommittedAfter)
		})
		t.waitOnPartition(name, m, in, causes)
	}
}

// stopIsHidden reports whether a group may have stopped where waitIfLate cannot see its records. Only
// such a group waits for a fault that is merely suspected.
func (t *Tracker) stopIsHidden(s *lag.Sample, m *groupstate.Status) bool {
	if s.Ended.Sub(m.CommittedAfter) < t.settings.StillAfter {
		return false // it has just committed
	}
	missing, brokerIsSilent := m.Read.Before(s.Ended), t.outages.Outdated()
	if missing && brokerIsSilent {
		// A group behind a silent coordinator is not seen to stop, so the writes must be. A sidecar that cannot
		// read its group has no topics. It sees neither, and has the alerts of a blind exporter.
		return len(s.Topics) > 0 && !t.outages.AcceptsWrites()
	}
	return missing || brokerIsSilent
}

// waitOnPartition lets a group wait for the causes on one partition, if it was busy there.
func (t *Tracker) waitOnPartition(name string, m *groupstate.Status, in groupstate.Input, causes []*outage.Impairment) {
	busy := slices.ContainsFunc(causes, func(cause *outage.Impairment) bool {
		if busyAt(in, cause.Since) {
			return true
		}
		if !cause.Inherited || !cause.Availability.Proven() {
			return false
		}
		// The tracker has not seen the time before an inherited fault. A group that runs may be idle, but a
		// needless page is better than none.
		readsOtherPartitions := cause.Availability == outage.NoLeader && in.TopicMoved
		return m.HasMembers || readsOtherPartitions
	})
	if busy && m.Duty.Awaited() {
		t.outages.Wait(outage.Group(name), causes...)
		return
	}
	for _, cause := range causes {
		t.outages.Presume(outage.Group(name), cause)
	}
}

// busyAt reports whether the group was seen to commit shortly before a time or later, or has more than a
// marker to read.
func busyAt(in groupstate.Input, at time.Time) bool {
	return at.Sub(in.CommittedAfter) < idleInput || in.HasBacklog
}

// waitIfLate lets a group wait whose commit is late while it depends on an impaired partition. Such a
// group would otherwise page, so a likely fault is enough.
func (t *Tracker) waitIfLate(g *lag.GroupView) {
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
			if len(t.causes[g.Name]) > 0 || slices.ContainsFunc(input, t.outages.Unreadable) {
				t.outages.Wait(outage.Group(g.Name), append(input, t.causes[g.Name]...)...)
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

// findUnseenGroups lists the groups that an outage has kept from being judged.
func (t *Tracker) findUnseenGroups(view *lag.View) {
	if !t.outages.Recent() {
		return
	}
	for i := range view.Groups {
		g := &view.Groups[i]
		for j := range g.Topics {
			if topic := g.Topics[j].Topic; t.groups.Unjudged(g.Name, topic) {
				t.outages.Unseen = append(t.outages.Unseen, outage.GroupTopic{Group: g.Name, Topic: topic})
			}
		}
	}
}
