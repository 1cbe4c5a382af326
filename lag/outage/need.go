package outage

import (
	"slices"
	"time"
)

const (
	// inFlight is how long after a fault a client can still commit work that it did before.
	inFlight = 20 * time.Second
	// commitsContinue is how long a commit shows that Kafka serves a client despite a proven need.
	commitsContinue = 2 * time.Minute
)

// Need is a client's dependency on an impaired partition.
type Need struct {
	*Impairment
	// Guessed means that the client is only known to use the partition's topic.
	Guessed bool
}

// Certain reports whether both the dependency and the fault are proven.
func (n Need) Certain() bool { return !n.Guessed && n.Availability.Proven() }

// CommittedSince reports whether a commit that was made after some time is work done during the fault.
func (i *Impairment) CommittedSince(after time.Time) bool { return after.Sub(i.Since) >= inFlight }

// Serves reports whether a client's last commit, made after some time, shows that Kafka serves it despite
// a need. If the need is only guessed or suspected, one commit during the fault refutes it. If it is
// certain, the client must keep committing.
func (s *Set) Serves(n Need, committedAfter time.Time) bool {
	if !n.CommittedSince(committedAfter) {
		return false
	}
	keepsCommitting := s.now.Sub(committedAfter) < commitsContinue
	return keepsCommitting || !n.Certain()
}

// Depend applies a subject's needs to its clock, and returns the impairments that keep it from working.
// This is the only way in which a client's own clock stops while a broker responds.
func (t *Tracker) Depend(s Subject, needs []Need, committedAfter time.Time) (causes []*Impairment) {
	for _, n := range needs {
		if !t.Serves(n, committedAfter) {
			causes = append(causes, n.Impairment)
		}
	}
	commitsDespiteFault := len(needs) > 0 && len(causes) == 0
	switch c := t.Clock(s); {
	case slices.ContainsFunc(causes, t.Excuses):
		t.Stop(s)
	case commitsDespiteFault && c.Paused() && !t.Clock(Everybody).Paused():
		c.latest.end = t.now // a client that commits needs no time to recover
		t.clocks[s] = c
	}
	return causes
}
