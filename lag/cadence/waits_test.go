package cadence

import (
	"math"
	"testing"
	"time"
)

// waitSequence feeds waits that follow each other into a history.
type waitSequence struct {
	Waits
	now, lastEmpty time.Time
}

func readsEverything(int32) int64 { return math.MaxInt64 }

// spend adds waits of one length for some time.
func (d *waitSequence) spend(total, length time.Duration, p Presence) *waitSequence {
	for ; total > 0; total -= length {
		d.now = d.now.Add(length)
		if p == WithoutMembers {
			d.lastEmpty = d.now
		}
		d.Add(Wait{Ended: d.now, Length: length, Presence: p, LastEmpty: d.lastEmpty})
		d.Advance(d.now, readsEverything)
	}
	return d
}

func (d *waitSequence) works(total time.Duration) *waitSequence {
	return d.spend(total, 30*time.Second, WithMembers)
}

func (d *waitSequence) withoutMembers(length time.Duration) *waitSequence {
	return d.spend(length, length, WithoutMembers)
}

func (d *waitSequence) idles(length time.Duration) *waitSequence {
	d.now = d.now.Add(length)
	d.Advance(d.now, readsEverything)
	return d
}

func newWaitSequence() *waitSequence {
	return &waitSequence{now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)}
}

// rarely adds immediate commits of records that arrive at an interval.
func (d *waitSequence) rarely(total, interval time.Duration, p Presence) *waitSequence {
	for ; total > 0; total -= interval {
		d.idles(interval-10*time.Second).spend(10*time.Second, 10*time.Second, p)
	}
	return d
}

func (d *waitSequence) repeat(times int, cycle func(*waitSequence)) *waitSequence {
	for range times {
		cycle(d)
	}
	return d
}

func TestUsualWaitWithoutMembers(t *testing.T) {
	const m, h, prompt, atOnce = time.Minute, time.Hour, 30 * time.Second, 10 * time.Second
	cycle := func(up, down time.Duration) func(*waitSequence) {
		return func(d *waitSequence) { d.works(up).withoutMembers(down) }
	}
	for reason, c := range map[string]struct {
		*waitSequence
		want   time.Duration
		recurs bool
	}{
		"an early outage":             {newWaitSequence().works(3 * m).withoutMembers(8 * m).works(m), prompt, false},
		"a nightly job's first pause": {newWaitSequence().works(90 * m).withoutMembers(22 * h).works(90 * m), prompt, false},
		"its second pause":            {newWaitSequence().repeat(2, cycle(90*m, 22*h)), 22 * h, true},
		"a job that runs for long":    {newWaitSequence().repeat(3, cycle(40*m, 20*m)), 20 * m, true},
		"one that runs for longer":    {newWaitSequence().repeat(3, cycle(41*m, 20*m)), prompt, false},
		"office hours":                {newWaitSequence().repeat(2, cycle(8*h, 16*h)), 16 * h, true},

		"an outage of days after a long run":   {newWaitSequence().works(LongRun).withoutMembers(3 * day), prompt, false},
		"a small outage after a great one":     {newWaitSequence().works(4 * h).withoutMembers(10 * h).works(h).withoutMembers(30 * m), prompt, false},
		"outages all day":                      {newWaitSequence().works(4*h).repeat(5, cycle(30*m, 30*m)), prompt, false},
		"outages of a quiet service":           {newWaitSequence().rarely(8*h, 2*h, WithMembers).withoutMembers(40*m).rarely(h, h, WithMembers).withoutMembers(40 * m), atOnce, false},
		"an outage long after its only record": {newWaitSequence().works(prompt).idles(8 * h).withoutMembers(40 * m), prompt, false},
		"a quiet service without members":      {newWaitSequence().rarely(4*h, 20*m, WithoutMembers).withoutMembers(45 * m), atOnce, false},
		"prompt by chance between checkpoints": {newWaitSequence().withoutMembers(20*m).withoutMembers(20*m).rarely(10*h, 10*h, WithoutMembers), 20 * m, true},

		"two pauses after days of work":     {newWaitSequence().works(3*day).repeat(2, cycle(5*m, 20*m)), prompt, false},
		"a streak after days of work":       {newWaitSequence().works(3 * day).withoutMembers(40 * m).works(5 * m).withoutMembers(20 * m).works(5 * m).withoutMembers(30 * m), 30 * m, true},
		"too much work between its waits":   {newWaitSequence().works(3*day).repeat(3, cycle(6*m, 20*m)), prompt, false},
		"last night's pauses":               {newWaitSequence().works(3*day).spend(8*h, 40*m, WithoutMembers).works(day), 40 * m, true},
		"pauses before a whole day of work": {newWaitSequence().works(3*day).spend(8*h, 40*m, WithoutMembers).works(day + m), prompt, false},
		"an idle weekend is no work":        {newWaitSequence().works(3*day).spend(h, 10*m, WithoutMembers).rarely(3*day, 3*day, WithMembers), 10 * m, true},
		"parts of a cycle for a night":      {newWaitSequence().spend(h, 10*m, WithoutMembers).spend(8*h, 2*m, WithoutMembers), 10 * m, true},
		"a shorter cycle for good":          {newWaitSequence().spend(h, 10*m, WithoutMembers).spend(25*h, 2*m, WithoutMembers), 2 * m, true},
		"a rhythm of a week ago":            {newWaitSequence().spend(2*h, 10*m, WithoutMembers).idles(7 * day), 10 * m, true},
		"a rhythm that has expired":         {newWaitSequence().spend(2*h, 10*m, WithoutMembers).idles(9 * day), 0, false},
		"members that are slow count too":   {newWaitSequence().spend(h, 10*m, WithMembers), 10 * m, true},
	} {
		if got := c.Rhythm().Habit(WithoutMembers); got.Usual != c.want || got.Recurs != c.recurs {
			t.Errorf("%s: %+v, want %v and recurs %t", reason, got, c.want, c.recurs)
		}
	}
}

// A job whose input comes about as often as it runs has short waits by chance, and idle time beside them.
func TestAJobsIdlePausesAreNotHealthy(t *testing.T) {
	const wait, idle = 8 * time.Minute, 14 * time.Minute
	for p, want := range map[Presence]time.Duration{WithoutMembers: wait, WithMembers: 10 * time.Second} {
		d := newWaitSequence().repeat(3, func(d *waitSequence) { d.withoutMembers(wait).rarely(2*idle, idle, p) })
		if got := d.Rhythm().Habit(WithoutMembers).Usual; got != want {
			t.Errorf("presence %d while idle: the usual wait is %v, want %v", p, got, want)
		}
	}
}

func TestAListenersFirstPauseCountsOnlyBetweenBriefRuns(t *testing.T) {
	const m = time.Minute
	for _, c := range []struct{ before, pause, after, want time.Duration }{
		{5 * m, 55 * m, 5 * m, 55 * m}, {5 * m, 55 * m, 15 * m, 0}, {3 * m, 8 * m, m, 0}, {30 * m, 60 * m, 20 * m, 0}, {LongRun, day, m, 0},
	} {
		d := newWaitSequence()
		d.Idled(d.now, c.before)
		d.withoutMembers(c.pause).Idled(d.now, c.after)
		if got := d.UsualPause(); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestUsualShortWait(t *testing.T) {
	for slow, want := range map[time.Duration]time.Duration{4 * time.Minute: 30 * time.Second, 5 * time.Minute: time.Minute} {
		if got := newWaitSequence().works(10*time.Minute).spend(slow, time.Minute, WithMembers).Rhythm().Habits[WithMembers].Usual; got != want {
			t.Errorf("with %v of slower commits: %v, want %v", slow, got, want)
		}
	}
}

func TestSlowed(t *testing.T) {
	for worked, want := range map[time.Duration]bool{8 * time.Minute: false, enoughEvidence: true} {
		if got := newWaitSequence().works(worked).spend(time.Hour, 20*time.Minute, WithMembers).Slowed(); got != want {
			t.Errorf("after %v of prompt commits: %t", worked, got)
		}
	}
}

func TestPausesWithoutMembersDoNotExcuseMembers(t *testing.T) {
	r := newWaitSequence().works(time.Hour).spend(8*time.Hour, 40*time.Minute, WithoutMembers).Rhythm()
	if !r.Habit(WithMembers).Prompt(time.Minute) || r.Habit(WithoutMembers).Prompt(time.Minute) {
		t.Errorf("%+v", r)
	}
}

func TestOneOutageOfManyPartitionsIsOneWait(t *testing.T) {
	d := newWaitSequence().works(2 * time.Hour)
	for partition := range time.Duration(5) {
		length := 15*time.Minute + partition*time.Minute
		d.Add(Wait{Ended: d.now.Add(length), Length: length})
	}
	if got := d.idles(time.Hour).Rhythm().Habits[WithoutMembers]; got != (Habit{Longest: 15 * time.Minute, Count: 1}) {
		t.Errorf("%+v", got)
	}
}

func TestAWaitCountsOnceItsRecordsAreRead(t *testing.T) {
	d := newWaitSequence()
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
		*waitSequence
		served time.Duration
		want   bool
	}{
		"a short run":                   {newWaitSequence().works(8 * m), 8 * m, false},
		"ten minutes of work":           {newWaitSequence().works(10 * m), 0, true},
		"one long pause":                {newWaitSequence().withoutMembers(58 * m), 2 * m, false},
		"a job that is too rare":        {newWaitSequence().works(2 * m).withoutMembers(120 * m).works(2 * m), 2 * m, false},
		"two long pauses":               {newWaitSequence().withoutMembers(58 * m).withoutMembers(58 * m), 0, true},
		"a service with rare input":     {newWaitSequence().works(m), 10 * m, true},
		"a first checkpoint":            {newWaitSequence().spend(8*m, 8*m, WithMembers), 10 * m, false},
		"a short wait and a long one":   {newWaitSequence().works(m/2).spend(15*m, 15*m, WithMembers), 16 * m, false},
		"long waits that differ widely": {newWaitSequence().withoutMembers(90 * m).withoutMembers(10 * m), 0, false},
		"members that never commit":     {newWaitSequence(), 10 * m, false},
		"rare input without members":    {newWaitSequence().withoutMembers(m / 2).idles(5 * m).withoutMembers(2 * m).idles(5 * m).withoutMembers(m / 2), 0, true},
	} {
		if got := c.Rhythm().Established(m, c.served); got != c.want {
			t.Errorf("%s: %t, want %t", reason, got, c.want)
		}
	}
}

func TestHistoryIsBounded(t *testing.T) {
	d := newWaitSequence().works(20 * 24 * time.Hour)
	for range 100 {
		d.now = d.now.Add(5 * time.Minute)
		d.Add(Wait{Ended: d.now, Length: 5 * time.Minute, Until: 1})
	}
	if len(d.tallies) > keptDays+1 || len(d.unconfirmed) != maxUnconfirmed {
		t.Errorf("%d tallies, %d unconfirmed waits", len(d.tallies), len(d.unconfirmed))
	}
}

func TestShortWaitsNeedNoConfirmation(t *testing.T) {
	for length, want := range map[time.Duration]int{0: 0, ShortWait: 1, ShortWait + time.Second: 0} {
		d := newWaitSequence()
		d.Add(Wait{Ended: d.now, Length: length, Until: 1})
		if got := d.Rhythm().Habits[WithoutMembers].Count; got != want {
			t.Errorf("%v: %d waits, want %d", length, got, want)
		}
	}
}

func TestBoundsOfTheHistory(t *testing.T) {
	for reason, c := range map[string]struct {
		*waitSequence
		want Habit
	}{
		"the longest wait":       {newWaitSequence().withoutMembers(Remembered), Habit{0, Remembered, 1, false}},
		"a longer one":           {newWaitSequence().withoutMembers(Remembered + 1), Habit{}},
		"the last day":           {newWaitSequence().withoutMembers(time.Hour).idles(keptDays * day), Habit{0, time.Hour, 1, false}},
		"the day after":          {newWaitSequence().withoutMembers(time.Hour).idles((keptDays + 1) * day), Habit{}},
		"waits of similar sizes": {newWaitSequence().withoutMembers(10 * time.Minute).withoutMembers(601 * time.Second), Habit{601 * time.Second, 601 * time.Second, 2, true}},
	} {
		if got := c.Rhythm().Habits[WithoutMembers]; got != c.want {
			t.Errorf("%s: %+v, want %+v", reason, got, c.want)
		}
	}
}

func TestAnUnconfirmedWaitExpires(t *testing.T) {
	for days, want := range map[time.Duration]int{keptDays: 1, keptDays + 1: 0} {
		d := newWaitSequence()
		d.Add(Wait{Ended: d.now, Length: time.Hour, Until: 1})
		d.Advance(d.now.Add(days*24*time.Hour), func(int32) int64 { return 0 })
		if len(d.unconfirmed) != want {
			t.Errorf("after %d days: %d waits, want %d", days, len(d.unconfirmed), want)
		}
	}
}

func TestMergeTakesTheSlowestTopic(t *testing.T) {
	fast, slow := newWaitSequence().works(time.Hour).Rhythm(), newWaitSequence().spend(20*time.Minute, 10*time.Minute, WithMembers).Rhythm()
	if got := fast.Merge(slow); got.Habit(WithMembers).Usual != 10*time.Minute || got.Evidence != fast.Evidence {
		t.Errorf("%+v", got)
	}
}

func TestOneWaitIsNoPromptHabit(t *testing.T) {
	if newWaitSequence().works(30 * time.Second).Rhythm().Habit(WithMembers).Prompt(time.Minute) {
		t.Error("one wait counts as a habit")
	}
}
