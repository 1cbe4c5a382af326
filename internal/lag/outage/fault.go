package outage

import (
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

// wait is what one subject waits for.
type wait struct {
	causes   map[Key]bool
	deadline time.Time
}

// Wait records that a subject needs some impaired partitions now. The subject then waits until they
// are available, because a client that has given up leaves no further evidence. There is no cause
// if no broker responds.
func (t *Tracker) Wait(s Subject, causes ...*Impairment) {
	if t.waits == nil {
		t.waits = make(map[Subject]*wait)
	}
	if t.waits[s] == nil {
		t.waits[s] = &wait{causes: make(map[Key]bool)}
	}
	for _, cause := range causes {
		t.waits[s].causes[cause.Key] = true
	}
}

// AddDeadline records, for this sweep, when a transaction of a waiting application times out.
func (t *Tracker) AddDeadline(application string, deadline time.Time) {
	w := t.waits[Application(application)]
	if w != nil && deadline.After(t.now) && (w.deadline.IsZero() || deadline.Before(w.deadline)) {
		w.deadline = deadline
	}
}

// fault sums up the waits.
func (t *Tracker) fault() *Fault {
	if len(t.waits) == 0 {
		return nil
	}
	f, topics := &Fault{}, make(map[string]bool)
	for s, w := range t.waits {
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
		deadline := t.waits[Application(name)].deadline
		if !deadline.IsZero() && (f.Deadline.IsZero() || deadline.Before(f.Deadline)) {
			f.Deadline, f.DeadlineOf = deadline, name
		}
	}
	for _, i := range t.impaired {
		if topics[i.Topic] {
			f.Partitions = append(f.Partitions, i)
		}
	}
	return f
}
