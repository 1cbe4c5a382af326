package cadence

import "time"

const (
	// ProvisionalWait stands in for the usual wait of a group that has not been seen working.
	// Nothing shows yet that the group is not an hourly job.
	ProvisionalWait = time.Hour
	// SteadyRun is the time of work after which a group's stop always gets a notification. It is half an
	// hour, less the sweeps at both ends.
	SteadyRun = 29 * time.Minute
	// LongRun is the time of work that tells a service from a job, a test or a developer's session.
	LongRun = 2 * time.Hour
	// enoughEvidence is how long a group must be seen working to be known. It is ten minutes,
	// less the sweeps at both ends. Most batch jobs have ended their run by then.
	enoughEvidence = 9 * time.Minute
)

// Rhythm is how a group waits for its commits, on one topic or on all of them.
type Rhythm struct {
	// Habits is indexed by Presence. A service that scales to zero waits long without members,
	// and must still page quickly if its members freeze.
	Habits [2]Habit
	// Total is the time that the history covers: all waits, and the healthy time between them.
	Total time.Duration
	// Evidence is Total without the longest wait, which may be an accident. Healthy time counts
	// from the third wait on.
	Evidence time.Duration
}

// Habit summarizes the waits with one Presence.
type Habit struct {
	// Usual is the longest wait that is no exception, or 0.
	Usual, Longest time.Duration
	Count          int
	// Recurs means that Usual is a long wait. Such a wait was seen more than once.
	Recurs bool
}

func (h Habit) merge(o Habit) Habit {
	return Habit{Usual: max(h.Usual, o.Usual), Longest: max(h.Longest, o.Longest), Count: max(h.Count, o.Count), Recurs: h.Recurs || o.Recurs}
}

// Measured reports whether Usual rests on more than one wait.
func (h Habit) Measured() bool {
	shortAndLong := h.Count < sampleSize && !h.Recurs && h.Longest > ShortWait // either may be the exception
	return h.Count > 1 && h.Usual > 0 && !shortAndLong
}

// Prompt reports whether the group repeatedly committed so soon that a threshold needs no
// extension.
func (h Habit) Prompt(threshold time.Duration) bool {
	return h.Measured() && LateAfter(threshold, h.Usual) == threshold
}

// Merge returns the rhythm of a group from the rhythms of its topics. The slowest topic counts,
// because a topic with sparse input shows only a part of each cycle.
func (r Rhythm) Merge(o Rhythm) Rhythm {
	for p := range r.Habits {
		r.Habits[p] = r.Habits[p].merge(o.Habits[p])
	}
	r.Total, r.Evidence = max(r.Total, o.Total), max(r.Evidence, o.Evidence)
	return r
}

// Habit returns the habit that applies to a wait. Losing its members does not make a group faster, so
// a wait without members may take as long as a wait with members.
func (r Rhythm) Habit(p Presence) Habit {
	h := r.Habits[p]
	if members := r.Habits[WithMembers]; members.Usual > h.Usual {
		h.Usual, h.Recurs = members.Usual, members.Recurs
	}
	h.Longest = max(h.Longest, r.Habits[WithMembers].Longest)
	return h
}

// Established reports whether the group has been seen working for long enough to judge any wait.
// served is the group's longest time with members, which counts if the group commits promptly or has
// waited a few times. Input in batches, as from checkpoints, leaves the waits a small part of that
// time.
func (r Rhythm) Established(threshold, served time.Duration) bool {
	members := r.Habits[WithMembers]
	promptOnce := members.Count == 1 && LateAfter(threshold, members.Longest) == threshold
	evidence := r.Evidence
	if promptOnce || members.Prompt(threshold) || members.Count >= sampleSize {
		evidence = max(evidence, served)
	}
	hasUsualWait := r.Habit(WithoutMembers).Usual > 0
	return hasUsualWait && evidence >= enoughEvidence
}
