package outage

import (
	"cmp"
	"slices"
	"time"
)

// Subject is something that Kafka serves. Use the functions below to make a subject.
type Subject struct {
	kind      subjectKind
	name      string
	partition int32
}

type subjectKind uint8

const (
	group subjectKind = iota
	application
	unidentified
	reading
	anybody
	everybody
)

// Group is a consumer group. An outage of its coordinator or of its output stops all its commits.
func Group(name string) Subject { return Subject{kind: group, name: name} }

// Readers is the consumers of one partition, as far as they read that partition.
func Readers(k Key) Subject { return Subject{reading, k.Topic, k.Partition} }

// Application is the transactional IDs of one application.
func Application(name string) Subject { return Subject{kind: application, name: name} }

// Unidentified is the clients of a topic whose names are not known.
func Unidentified(topic string) Subject { return Subject{kind: unidentified, name: topic} }

// Anybody is unserved while any subject waits for Kafka.
var Anybody = Subject{kind: anybody}

// Everybody is unserved while no broker responds.
var Everybody = Subject{kind: everybody}

// Set is the state after one sweep. It is immutable. The zero value has no outage.
type Set struct {
	cluster
	// Fault is nil unless some application waits for Kafka.
	Fault *Fault
	// Presumed has those who may wait for inherited impairments, or is nil. The tracker cannot tell them
	// from idle clients, but an earlier exporter could.
	Presumed *Fault
	// SeenWorking means that the tracker has seen a commit, or a sweep in which nobody waited for a coordinator.
	SeenWorking bool
	// Unseen has the groups that an outage has kept the tracker from judging since its start.
	Unseen []GroupTopic

	now       time.Time
	suspicion suspicion
	clocks    map[Subject]Clock
	// common has the pauses in which no broker responded. They apply to subjects without a clock too.
	common Clock
	// gapEnded is the first sweep that read metadata, since the start or since no broker responded.
	gapEnded time.Time
}

// GroupTopic names a group on one of its topics.
type GroupTopic struct{ Group, Topic string }

// Clock returns the clock of a subject.
func (s *Set) Clock(of Subject) Clock {
	c, own := s.clocks[of]
	if !own {
		c = s.common
	}
	c.now = s.now
	return c
}

// Unreachable reports whether no broker has responded to this sweep.
func (s *Set) Unreachable() bool { return !s.now.IsZero() && s.now.Equal(s.common.latest.last) }

// Recent reports whether any subject has had an outage that can still matter.
func (s *Set) Recent() bool { return len(s.clocks) > 0 || !s.common.latest.end.IsZero() }

// Tracker follows the outages of one cluster. Each sweep calls Begin or BeginUnreachable, then Depend and
// Wait for the affected subjects, and then End. The zero value is ready.
type Tracker struct {
	Set
	previous        time.Time // of the sweep before
	brokers         []int32   // those that the last reading listed or missed, sorted
	lastRead        *cluster  // nil before the first reading
	silences        silences
	waits, presumed waits
}

// Begin starts a sweep that has read the metadata.
func (t *Tracker) Begin(at time.Time, r *Reading) {
	onset := Impairment{Since: at, Inherited: t.lastRead == nil}
	if t.Unreachable() {
		onset.Since = t.common.Began()
	}
	afterGap := onset.Inherited || t.Unreachable()
	if afterGap {
		t.gapEnded = at
	}
	t.silences = t.silences.next(r.Silent, at, afterGap)
	lasting := *r
	lasting.Silent = t.silences.lasting(at)
	t.advance(at)
	before := cmp.Or(t.lastRead, &cluster{})
	t.cluster = before.next(&lasting, onset)
	t.lastRead = new(t.cluster)
	t.suspicion = t.suspicion.next(at, before, &t.cluster)
	t.brokers = slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.Brokers, t.missing))))
	for _, i := range t.impaired {
		if t.Unreadable(i) && t.Excuses(i) {
			t.Stop(Readers(i.Key))
		}
	}
	t.expire(t.waits)
	t.expire(t.presumed)
}

// Unreadable reports whether an impairment also keeps consumers from reading the partition.
func (s *Set) Unreadable(i *Impairment) bool { return i.Availability == NoLeader || s.outdated }

// BeginUnreachable starts a sweep to which no broker has responded. The exporter cannot tell an outage
// from a fault of its own network, so every clock stops.
func (t *Tracker) BeginUnreachable(at time.Time) {
	t.advance(at)
	t.cluster = cluster{missing: t.brokers}
	t.common.stop(t.previous, at)
	for subject := range t.clocks {
		t.Stop(subject)
	}
}

// advance copies the clocks that still matter, because the previous Set shares them.
func (t *Tracker) advance(at time.Time) {
	t.previous, t.now = t.now, at
	if at.Sub(t.common.latest.end) >= retention {
		t.common = Clock{}
	}
	kept := make(map[Subject]Clock, len(t.clocks))
	for subject, c := range t.clocks {
		if at.Sub(c.latest.end) < retention {
			kept[subject] = c
		}
	}
	t.clocks = kept
	t.Unseen = nil
	for _, w := range t.waits {
		w.deadline = time.Time{}
	}
}

// Stop records that Kafka cannot serve a subject in this sweep.
func (t *Tracker) Stop(s Subject) {
	c := t.Clock(s)
	c.stop(t.previous, t.now)
	t.clocks[s] = c
}

// End returns the result of the sweep.
func (t *Tracker) End() Set {
	t.Fault = t.fault(t.waits)
	t.Presumed = t.fault(t.presumed)
	coordinatorAwaited := t.Fault.Affects(Coordinators) || t.Presumed.Affects(Coordinators)
	if !t.Unreachable() && !coordinatorAwaited {
		t.SeenWorking = true
	}
	if t.Fault != nil {
		t.Stop(Anybody)
	}
	return t.Set
}
