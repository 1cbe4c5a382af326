package nextsweep

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/readable"
)

// fetchCandidate is a wanted fetch with its priority.
type fetchCandidate struct {
	readable.NextFetch
	priority fetchPriority
}

// A fetchPriority orders the fetches of a sweep. The lowest goes first.
type fetchPriority uint8

const (
	urgentFetch fetchPriority = iota // a live group's state is unknown until it returns
	ordinaryFetch
	// Only Policy.FetchEarly wants an early fetch. A large group can cause thousands, which must delay no other group's page.
	urgentEarlyFetch
	earlyFetch
)

// fairSweeps keeps urgent fetches from starving the others, because a sweep may not have time for all.
// In one of this many sweeps, only a committed offset's first fetch can be urgent.
const fairSweeps = 4

// WantFetches returns the fetches that show whether a waiting group has records to read. They are in the order
// of their priority, and then those that were requested longest ago come first.
func (p *Planner) WantFetches(s *lag.Sample) []lag.WantedFetch {
	var candidates []fetchCandidate
	consider := func(u *unread) {
		if c, wanted := p.fetchFor(u); wanted {
			candidates = append(candidates, c)
		}
	}
	stalled := p.stalledTopics(s)
	nearlyLate := p.settings.StillAfter - lag.IntervalPeriods*p.settings.Period // the sample can add that much to a wait
	waiting := p.readers(s, func(topic string, r *reader) bool {
		return stalled[topic] || r.limits != lag.Limits{} || r.MayWait(nearlyLate)
	})
	p.eachUnread(s, waiting, consider)
	p.eachUncommitted(s, consider)
	slices.SortFunc(candidates, func(a, b fetchCandidate) int {
		// The highest offset goes first: a record there is also unread by every group at a lower offset.
		return cmp.Or(cmp.Compare(a.priority, b.priority), cmp.Compare(a.Requested, b.Requested),
			strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(b.From, a.From))
	})
	wants := make([]lag.WantedFetch, len(candidates))
	for i, c := range candidates {
		wants[i] = c.WantedFetch
	}
	return slices.Compact(wants)
}

// stalledTopics returns the topics with a partition whose LSO has been stalled for Settings.StalledAfter.
func (p *Planner) stalledTopics(s *lag.Sample) map[string]bool {
	stalled := make(map[string]bool)
	var u unread
	for i := range s.Topics {
		topic := &s.Topics[i]
		for j := range topic.Partitions {
			sampled := &topic.Partitions[j]
			lsoBelowHWM := u.locate(sampled, 0) && u.view.LastStable != u.view.HighWatermark
			if lsoBelowHWM && p.stalls.StalledFor(topic, sampled, &u.view) >= p.settings.StalledAfter {
				stalled[topic.Name] = true
				break
			}
		}
	}
	return stalled
}

// fetchFor returns the fetch that a group needs on one partition, if any.
func (p *Planner) fetchFor(u *unread) (c fetchCandidate, wanted bool) {
	if u.readership == lag.ReadershipRelieved {
		return c, false
	}
	early := !p.hasReasonToFetch(u)
	if early && (u.wait.Waited+u.wait.Paused == 0 || !p.reachesLimits(u)) {
		return c, false
	}
	s := readable.RangeAt(u.committed, &u.view)
	s.ReadUncommitted = u.readUncommitted
	if c.NextFetch, wanted = p.records.NextFetch(&u.wait.Records, s, u.topic, u.partition.Number); !wanted {
		return c, false
	}
	decidesState := u.live && !c.RecordSeen
	yieldsToOthers := c.Requested != 0 && p.records.Sweep()%fairSweeps == 0
	switch urgent := decidesState && !yieldsToOthers; {
	case early && urgent:
		c.priority = urgentEarlyFetch
	case early:
		c.priority = earlyFetch
	case urgent:
		c.priority = urgentFetch
	default:
		c.priority = ordinaryFetch
	}
	return c, true
}

// hasReasonToFetch reports whether a group's lag on a partition is worth a Fetch. The lag of a group that
// commits regularly is usually not, unless the partition is stalled.
func (p *Planner) hasReasonToFetch(u *unread) bool {
	late := u.waitForFetch() >= p.settings.StillAfter
	// If the fetches so far found no record, every sweep fetches what was appended since. The producer
	// may be aborting all its transactions.
	foundNoRecords := u.wait.Records.FoundNoRecords(u.position)
	return late || foundNoRecords || p.stalls.StalledFor(u.topic, u.partition, &u.view) >= p.settings.StalledAfter
}

// waitForFetch returns how long a group has waited on a partition, for the decision to fetch.
//
// The time in which the group had left the topic usually counts. It does not count for offsets that the
// group has abandoned, or that it was never seen to use, because healthy clusters have many of those.
// Unused offsets with a lag so small that it may be only markers do get their Fetch.
func (u *unread) waitForFetch() time.Duration {
	moreThanMarkers := u.view.LastStable.OrZero()-u.position > lag.MostMarkers
	oldBacklog := u.readership == lag.ReadershipUnwitnessed && moreThanMarkers
	if oldBacklog || u.readership == lag.ReadershipAbandoned {
		return u.wait.Waited
	}
	return u.wait.Waited + u.wait.Unassigned
}
