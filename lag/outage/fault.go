package outage

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Fault is an outage for which applications wait. A cluster has at most one fault, because a broker
// has a part of nearly every topic.
type Fault struct {
	// Partitions holds the impairments of the topics for which somebody waits, sorted. It is empty if no
	// broker responds.
	Partitions []*Impairment
	// Groups and Applications are the waiting subjects that have a known name, sorted.
	Groups, Applications []string
	// Deadline is the next time at which a waiting transaction with a long timeout is aborted, and
	// DeadlineOf is its application. Deadline is zero without such a transaction.
	Deadline   time.Time
	DeadlineOf string
}

// Extent is what a fault affects. Each extent has its own page, so a fault that spreads pages again.
// The last step is the loss of all brokers, which only the rules can tell from a blind exporter.
type Extent string

// The extents, as values of the label "affects".
const (
	SomePartitions Extent = ""
	Coordinators   Extent = "coordinators"
)

// Affects reports whether a fault, which may be nil, has at least an extent.
func (f *Fault) Affects(e Extent) bool {
	if f == nil {
		return false
	}
	return e == SomePartitions || slices.ContainsFunc(f.Partitions, (*Impairment).OfCoordinator)
}

// Proven reports whether a fault, which may be nil, has a partition that Kafka certainly does not serve.
func (f *Fault) Proven() bool {
	return f != nil && slices.ContainsFunc(f.Partitions, func(i *Impairment) bool { return i.Availability.Proven() })
}

// Inherited reports whether a part of the fault is older than the tracker.
func (f *Fault) Inherited() bool {
	return slices.ContainsFunc(f.Partitions, func(i *Impairment) bool { return i.Inherited })
}

// Reported returns the fault that texts describe: Fault, or else Presumed. It may be nil.
func (s *Set) Reported() *Fault { return cmp.Or(s.Fault, s.Presumed) }

// waitLasts is how long a wait lasts without new evidence. It spans a few failed requests.
const waitLasts = time.Minute

// wait is what one subject waits for.
type wait struct {
	causes   map[Key]time.Time // when each was last recorded
	deadline time.Time
}

type waits map[Subject]*wait

func (all waits) with(s Subject, at time.Time, causes []*Impairment) waits {
	if all == nil {
		all = make(waits)
	}
	if all[s] == nil {
		all[s] = &wait{causes: make(map[Key]time.Time)}
	}
	for _, cause := range causes {
		all[s].causes[cause.Key] = at
	}
	return all
}

// Wait records that a subject waits for some impaired partitions in this sweep. There is no cause if no
// broker responds.
func (t *Tracker) Wait(s Subject, causes ...*Impairment) {
	if len(causes) > 0 || t.Unreachable() {
		t.waits = t.waits.with(s, t.now, causes)
	}
}

// Presume records that a subject may have waited for a partition since before the tracker's start.
func (t *Tracker) Presume(s Subject, cause *Impairment) {
	if !cause.Inherited {
		return
	}
	if cause.Availability.Proven() || t.outdated {
		t.presumed = t.presumed.with(s, t.now, []*Impairment{cause})
	}
}

// expire ends the waits whose partitions are available, or whose evidence is old.
func (t *Tracker) expire(all waits) {
	maps.DeleteFunc(all, func(_ Subject, w *wait) bool {
		maps.DeleteFunc(w.causes, func(k Key, at time.Time) bool {
			age := t.now.Sub(at)
			return len(t.Causes(k)) == 0 || age-t.Clock(Everybody).PausedWithin(age) > waitLasts
		})
		return len(w.causes) == 0
	})
}

// AddDeadline records, for this sweep, when a transaction of a waiting application times out.
func (t *Tracker) AddDeadline(application string, deadline time.Time) {
	w := t.waits[Application(application)]
	if w != nil && deadline.After(t.now) && sooner(deadline, w.deadline) {
		w.deadline = deadline
	}
}

// sooner compares two deadlines. The zero time is a deadline that never comes.
func sooner(deadline, other time.Time) bool {
	if deadline.IsZero() {
		return false
	}
	return other.IsZero() || deadline.Before(other)
}

// fault sums up the waits.
func (t *Tracker) fault(all waits) *Fault {
	if len(all) == 0 {
		return nil
	}
	f, topics := &Fault{}, make(map[string]bool)
	for s, w := range all {
		for cause := range w.causes {
			topics[cause.Topic] = true
		}
		switch s.kind {
		case group:
			f.Groups = append(f.Groups, s.name)
		case application:
			f.Applications = append(f.Applications, s.name)
		}
	}
	slices.Sort(f.Groups)
	slices.Sort(f.Applications)
	for _, name := range f.Applications {
		deadline := all[Application(name)].deadline
		if sooner(deadline, f.Deadline) {
			f.Deadline, f.DeadlineOf = deadline, name
		}
	}
	for _, i := range t.impaired {
		if topics[i.Topic] && len(t.Causes(i.Key)) > 0 {
			f.Partitions = append(f.Partitions, i)
		}
	}
	return f
}
