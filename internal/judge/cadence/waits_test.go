package cadence

import (
	"math"
	"testing"
	"time"
)

// diary feeds waits that follow each other into a history.
type diary struct {
	Waits
	now time.Time
}

func readsEverything(int32) int64 { return math.MaxInt64 }

// spend adds waits of one length for some time.
func (d *diary) spend(total, length time.Duration, p Presence) *diary {
	for ; total > 0; total -= length {
		d.now = d.now.Add(length)
		d.Add(Wait{Ended: d.now, Length: length, Presence: p})
		d.Advance(d.now, readsEverything)
	}
	return d
}

func (d *diary) works(total time.Duration) *diary { return d.spend(total, 30*time.Second, WithMembers) }

func (d *diary) away(length time.Duration) *diary { return d.spend(length, length, WithoutMembers) }

func (d *diary) idles(length time.Duration) *diary {
	d.now = d.now.Add(length)
	d.Advance(d.now, readsEverything)
	return d
}

func newDiary() *diary { return &diary{now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)} }

func TestUsualWaitWithoutMembers(t *testing.T) {
	const m, h, day, prompt = time.Minute, time.Hour, 24 * time.Hour, 30 * time.Second
	for reason, c := range map[string]struct {
		*diary
		want time.Duration
	}{
		"a job's first pause":                 {newDiary().works(10 * m).away(20 * m).works(10 * m), 20 * m},
		"one outage of a service":             {newDiary().works(30 * m).away(15 * m).works(30 * m), prompt},
		"two pauses after days of work":       {newDiary().works(3 * day).away(20 * m).works(5 * m).away(30 * m), 20 * m},
		"the same, four hours of work later":  {newDiary().works(3 * day).away(20 * m).works(5 * m).away(30 * m).works(4 * h), prompt},
		"the same, after an idle night":       {newDiary().works(3 * day).away(20 * m).works(5 * m).away(30 * m).idles(12 * h), 20 * m},
		"last night's pauses":                 {newDiary().spend(8*h, 40*m, WithoutMembers).works(16 * h), 40 * m},
		"a rhythm of a week ago":              {newDiary().spend(2*h, 10*m, WithoutMembers).idles(7 * day), 10 * m},
		"a rhythm that has expired":           {newDiary().spend(2*h, 10*m, WithoutMembers).idles(9 * day), 0},
		"pauses beyond the bound":             {newDiary().spend(6*h, 2*h, WithoutMembers), 0},
		"members that are slow count as well": {newDiary().spend(h, 10*m, WithMembers), 10 * m},
	} {
		if got := c.Rhythm().Habit(WithoutMembers).Usual; got != c.want {
			t.Errorf("%s: %v, want %v", reason, got, c.want)
		}
	}
}

func TestPausesWithoutMembersDoNotExcuseMembers(t *testing.T) {
	r := newDiary().works(time.Hour).spend(8*time.Hour, 40*time.Minute, WithoutMembers).Rhythm()
	if !r.Habit(WithMembers).Prompt(time.Minute) || r.Habit(WithoutMembers).Prompt(time.Minute) {
		t.Errorf("%+v", r)
	}
}

func TestOneOutageOfManyPartitionsIsOneWait(t *testing.T) {
	d := newDiary().works(2 * time.Hour)
	for partition := range time.Duration(5) {
		length := 15*time.Minute + partition*time.Minute
		d.Add(Wait{Ended: d.now.Add(length), Length: length})
	}
	if got := d.idles(time.Hour).Rhythm().Habits[WithoutMembers]; got != (Habit{Longest: 15 * time.Minute, Count: 1}) {
		t.Errorf("%+v", got)
	}
}

func TestAWaitCountsOnceItsRecordsAreRead(t *testing.T) {
	d := newDiary()
	d.Add(Wait{Ended: d.now, Length: 10 * time.Minute, Until: 500})
	for _, step := range []struct {
		committed int64
		want      int
	}{{499, 0}, {500, 1}, {501, 1}} {
		d.Advance(d.now, func(int32) int64 { return step.committed })
		if got := d.Rhythm().Habits[WithoutMembers].Count; got != step.want {
			t.Errorf("at offset %d: %d waits, want %d", step.committed, got, step.want)
		}
	}
}

func TestEstablished(t *testing.T) {
	const m = time.Minute
	for reason, c := range map[string]struct {
		*diary
		served time.Duration
		want   bool
	}{
		"a short run":                {newDiary().works(8 * m), 8 * m, false},
		"ten minutes of work":        {newDiary().works(10 * m), 0, true},
		"one long pause":             {newDiary().away(58 * m), 2 * m, false},
		"a job that is too rare":     {newDiary().works(2 * m).away(120 * m).works(2 * m), 2 * m, false},
		"two long pauses":            {newDiary().away(58 * m).away(58 * m), 0, true},
		"a service with rare input":  {newDiary().works(m), 10 * m, true},
		"members that never commit":  {newDiary(), 10 * m, false},
		"rare input without members": {newDiary().away(m / 2).idles(5 * m).away(2 * m).idles(5 * m).away(m / 2), 0, true},
	} {
		if got := c.Rhythm().Established(m, c.served); got != c.want {
			t.Errorf("%s: %t, want %t", reason, got, c.want)
		}
	}
}

func TestHistoryIsBounded(t *testing.T) {
	d := newDiary().works(20 * 24 * time.Hour)
	for range 100 {
		d.now = d.now.Add(5 * time.Minute)
		d.Add(Wait{Ended: d.now, Length: 5 * time.Minute, Until: 1})
	}
	if len(d.daily) > keptDays+1 || len(d.hourly) > recentHours+1 || len(d.unconfirmed) != maxUnconfirmed {
		t.Errorf("%d daily and %d hourly tallies, %d unconfirmed waits", len(d.daily), len(d.hourly), len(d.unconfirmed))
	}
}

func TestShortWaitsNeedNoConfirmation(t *testing.T) {
	for length, want := range map[time.Duration]int{0: 0, shortWait: 1, shortWait + time.Second: 0} {
		d := newDiary()
		d.Add(Wait{Ended: d.now, Length: length, Until: 1})
		if got := d.Rhythm().Habits[WithoutMembers].Count; got != want {
			t.Errorf("%v: %d waits, want %d", length, got, want)
		}
	}
}

func TestBoundsOfTheHistory(t *testing.T) {
	const day = 24 * time.Hour
	for reason, c := range map[string]struct {
		*diary
		want Habit
	}{
		"the longest wait":       {newDiary().away(LongestWait), Habit{LongestWait, LongestWait, 1}},
		"the last day":           {newDiary().away(time.Hour).idles(keptDays * day), Habit{time.Hour, time.Hour, 1}},
		"the day after":          {newDiary().away(time.Hour).idles((keptDays + 1) * day), Habit{}},
		"waits of similar sizes": {newDiary().away(10 * time.Minute).away(601 * time.Second), Habit{601 * time.Second, 601 * time.Second, 2}},
	} {
		if got := c.Rhythm().Habits[WithoutMembers]; got != c.want {
			t.Errorf("%s: %+v, want %+v", reason, got, c.want)
		}
	}
}

func TestAnUnconfirmedWaitExpires(t *testing.T) {
	for days, want := range map[time.Duration]int{keptDays: 1, keptDays + 1: 0} {
		d := newDiary()
		d.Add(Wait{Ended: d.now, Length: time.Hour, Until: 1})
		d.Advance(d.now.Add(days*24*time.Hour), func(int32) int64 { return 0 })
		if len(d.unconfirmed) != want {
			t.Errorf("after %d days: %d waits, want %d", days, len(d.unconfirmed), want)
		}
	}
}

func TestMergeTakesTheSlowestTopic(t *testing.T) {
	fast, slow := newDiary().works(time.Hour).Rhythm(), newDiary().spend(20*time.Minute, 10*time.Minute, WithMembers).Rhythm()
	if got := fast.Merge(slow); got.Habit(WithMembers).Usual != 10*time.Minute || got.Evidence != fast.Evidence {
		t.Errorf("%+v", got)
	}
}

func TestOneWaitIsNoPromptHabit(t *testing.T) {
	if newDiary().works(30 * time.Second).Rhythm().Habit(WithMembers).Prompt(time.Minute) {
		t.Error("one wait counts as a habit")
	}
}
