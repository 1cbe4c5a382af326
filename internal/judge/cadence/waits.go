package cadence

import (
	"cmp"
	"math"
	"slices"
	"time"
)

const (
	// LongestWait is the longest wait that is learned: an hour, and some jitter of a scheduler.
	LongestWait = 66 * time.Minute
	// shortWait is the length up to which a wait counts at once. No outage is that short.
	shortWait = time.Minute
	// maxUnconfirmed bounds the waits of a group that never reads its backlog.
	maxUnconfirmed = 8

	// keptDays covers a weekly pattern, with a day to spare.
	keptDays = 8
	// recentHours of waiting hold two of the longest waits, so that a new rhythm is learned
	// without outweighing a week of the old one.
	recentHours = 3
	// similar is the ratio up to which two lengths share a tally.
	similar = 1.25

	// sampleSize is how many waits show a rhythm although each may be only a part of a cycle, as
	// with rare input. The longest of three is rarely less than half a cycle.
	sampleSize = 3

	// usualShare is the part of all waiting that waits of some length must fill to be usual.
	// A job that pauses for six minutes in an hour just reaches it, and shorter pauses never page.
	usualShare = 0.1
	// singleShare is that part for a single wait. A job reaches it if it pauses for as long
	// as it runs. A service that had one outage soon falls below it.
	singleShare = 0.3
)

// Presence says whether a group had members throughout a wait.
type Presence uint8

// The presences.
const (
	WithoutMembers Presence = iota
	WithMembers
)

// Wait is a time in which a partition had something to read, and that ended with a commit.
type Wait struct {
	Ended    time.Time
	Length   time.Duration
	Presence Presence
	// The wait is confirmed once the group has committed Until on Partition.
	Partition int32
	Until     int64
}

// Waits is the bounded history of a group's waits on one topic. The zero value is empty.
type Waits struct {
	daily, hourly tallies
	total         time.Duration // of all confirmed waits; the clock of hourly
	first, latest time.Time     // the ends of confirmed waits, with no overlong one between them
	unconfirmed   []Wait
	// lastShort and lastLong are the latest accepted waits of each size.
	lastShort, lastLong Wait
}

// A tally sums the similar waits of one day, or of one hour of waiting.
type tally struct {
	longest, spent time.Duration
	day, hour      int32
	count          int32
	size           int16
	presence       Presence
}

// tallies are sorted by length, longest first.
type tallies []tally

// Add records a wait. Partitions wait in parallel, so a wait that overlaps a similar one is
// the same event and is dropped.
func (h *Waits) Add(w Wait) {
	last := &h.lastLong
	if w.Length <= shortWait {
		last = &h.lastShort
	}
	overlaps := w.Ended.Add(-w.Length / 2).Before(last.Ended)
	if w.Length <= 0 || overlaps && w.Length < LateAfter(0, last.Length) {
		return
	}
	*last = w
	switch {
	case w.Length <= shortWait:
		h.count(w)
	case w.Length > LongestWait:
		h.first, h.latest = time.Time{}, time.Time{}
	case len(h.unconfirmed) < maxUnconfirmed:
		h.unconfirmed = append(h.unconfirmed, w)
	}
}

// Advance counts the waits after which the group has read what was waiting, and drops what
// has expired. A crash loop never reads that much, so its waits never become usual.
func (h *Waits) Advance(now time.Time, committed func(partition int32) int64) {
	h.unconfirmed = slices.DeleteFunc(h.unconfirmed, func(w Wait) bool {
		confirmed := committed(w.Partition) >= w.Until
		if confirmed {
			h.count(w)
		}
		return confirmed || dayOf(now)-dayOf(w.Ended) > keptDays
	})
	expired := func(t tally) bool { return dayOf(now)-t.day > keptDays }
	h.daily = slices.DeleteFunc(h.daily, expired)
	h.hourly = slices.DeleteFunc(h.hourly, func(t tally) bool { return expired(t) || int32(h.total/time.Hour)-t.hour >= recentHours })
}

func dayOf(t time.Time) int32 { return int32(t.Unix() / int64(24*time.Hour/time.Second)) }

func (h *Waits) count(w Wait) {
	if h.first.IsZero() {
		h.first = w.Ended
	}
	h.latest = w.Ended
	h.total += w.Length
	t := tally{
		longest: w.Length, spent: w.Length, count: 1, presence: w.Presence, day: dayOf(w.Ended),
		size: int16(math.Log(float64(w.Length)) / math.Log(similar)),
	}
	h.daily = h.daily.with(t)
	t.hour = int32(h.total / time.Hour)
	h.hourly = h.hourly.with(t)
}

// with adds a tally, or merges it into one of the same period, size and presence.
func (list tallies) with(t tally) tallies {
	i := slices.IndexFunc(list, func(o tally) bool {
		return o.day == t.day && o.hour == t.hour && o.size == t.size && o.presence == t.presence
	})
	if i < 0 {
		list = append(list, t)
	} else {
		list[i].longest = max(list[i].longest, t.longest)
		list[i].spent += t.spent
		list[i].count++
	}
	slices.SortFunc(list, func(a, b tally) int { return cmp.Compare(b.longest, a.longest) })
	return list
}

func (list tallies) spent() (total time.Duration) {
	for _, t := range list {
		total += t.spent
	}
	return total
}

// habit summarizes the waits of one presence. everything is the length of the whole history.
func (list tallies) habit(p Presence, everything time.Duration) (h Habit) {
	var covered time.Duration
	enough := usualShare * float64(list.spent())
	for _, t := range list {
		if t.presence != p {
			continue
		}
		covered += t.spent
		h.Count += int(t.count)
		h.Longest = max(h.Longest, t.longest)
		representative := h.Count > 1 || float64(covered) >= singleShare*float64(everything)
		if h.Usual == 0 && float64(covered) >= enough && representative {
			h.Usual = t.longest
		}
	}
	return h
}

// Rhythm returns what the history shows.
func (h *Waits) Rhythm() (r Rhythm) {
	everything := h.daily.spent()
	for p := range r.Habits {
		r.Habits[p] = h.daily.habit(Presence(p), everything).merge(h.hourly.habit(Presence(p), everything))
	}
	r.Evidence = everything - max(r.Habits[WithMembers].Longest, r.Habits[WithoutMembers].Longest)
	if r.Habits[WithMembers].Count+r.Habits[WithoutMembers].Count >= sampleSize && len(h.unconfirmed) == 0 {
		r.Evidence = max(r.Evidence, h.latest.Sub(h.first))
	}
	return r
}
