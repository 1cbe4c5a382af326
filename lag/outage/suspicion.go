package outage

import (
	"slices"
	"time"
)

// benefitOfDoubt is how long a suspicion stops clocks. With the Recovery, it delays a page by at most
// eight minutes.
const benefitOfDoubt = 5 * time.Minute

// suspicion covers all partitions whose availability is Unknown, because they share their missing brokers.
type suspicion struct {
	state suspicionState
	since time.Time
	// committed is a time just before the last commit of any group, and written before the last write to
	// a suspected partition. Both are zero unless that happened while a listed broker was silent.
	committed, written time.Time
}

type suspicionState uint8

const (
	noSuspicion suspicionState = iota
	suspected
	// refuted: a coordinator under suspicion has accepted a commit.
	refuted
)

// next returns the suspicion after a reading. A further missing broker is a new suspicion.
func (s suspicion) next(at time.Time, before, now *cluster) suspicion {
	isNew := func(broker int32) bool { return !slices.Contains(before.missing, broker) }
	switch {
	case AllProven(now.impaired):
		return suspicion{}
	case s.state != noSuspicion && !slices.ContainsFunc(now.missing, isNew):
		return s
	case now.outdated:
		return suspicion{state: suspected, since: at.Add(-staysSilent)}
	}
	return suspicion{state: suspected, since: at}
}

// AllProven reports whether none of some impairments is only a suspicion.
func AllProven(impaired []*Impairment) bool {
	return !slices.ContainsFunc(impaired, (*Impairment).onlySuspected)
}

// Suspected reports whether some fault is likely, but neither proven nor refuted. A silent broker is no
// likely fault while some group keeps committing.
func (s *Set) Suspected() bool {
	return s.suspicion.state == suspected && s.now.Sub(s.suspicion.committed) >= commitsContinue
}

// AcceptsWrites reports whether a suspected partition has lately accepted a write. A silent broker then
// still replicates, so at most the network path to it is cut.
func (s *Set) AcceptsWrites() bool { return s.now.Sub(s.suspicion.written) < commitsContinue }

// Causes returns the impairments of some partitions, without refuted suspicions.
func (s *Set) Causes(keys ...Key) (causes []*Impairment) {
	for _, key := range keys {
		i := s.Impairment(key)
		if i == nil {
			continue
		}
		if i.Availability.Proven() || s.Suspected() {
			causes = append(causes, i)
		}
	}
	return causes
}

// Excuses reports whether an impairment stops the clocks of the clients that depend on it.
//
// A suspicion does so for at most benefitOfDoubt, and a silent broker not while its partitions accept
// writes.
func (s *Set) Excuses(i *Impairment) bool {
	if i.Availability.Proven() {
		return true
	}
	faultIsLikely := s.Suspected() && !s.AcceptsWrites()
	return faultIsLikely && s.now.Sub(s.suspicion.since) < benefitOfDoubt
}

// Committed records that a coordinator has accepted a commit after some time.
func (t *Tracker) Committed(coordinator Key, after time.Time) {
	if after.IsZero() {
		return
	}
	t.SeenWorking = true
	switch {
	case after.Before(t.suspicion.since):
	case t.suspects(coordinator):
		t.suspicion.state = refuted
	case t.outdated && after.After(t.suspicion.committed):
		t.suspicion.committed = after
	}
}

// Written records that the high watermark of a partition has advanced after some time.
func (t *Tracker) Written(partition Key, after time.Time) {
	behindSilentBroker := t.outdated && t.suspects(partition)
	if behindSilentBroker && !after.Before(t.suspicion.since) {
		t.suspicion.written = after
	}
}

func (t *Tracker) suspects(partition Key) bool {
	i := t.Impairment(partition)
	return i != nil && i.onlySuspected()
}

func (i *Impairment) onlySuspected() bool { return i.Availability == Unknown }
