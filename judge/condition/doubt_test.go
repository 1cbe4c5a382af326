package condition

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/lag"
)

// visits is a group that exists from minute 10 on, and works until a time.
func visits(until time.Duration, then func(*consumer)) func(*consumer) {
	return func(c *consumer) {
		c.end, c.deleted = c.end+20, c.now < 10*minute
		if c.now < until {
			c.catchUp()
		} else {
			then(c)
		}
	}
}

func neverCommits(c *consumer) { c.end, c.noCommit = c.end+20, true }

func withoutRead(c *consumer) { c.denied = true }

// inTransactions writes one record and its marker at an interval. The group never commits the marker.
func inTransactions(interval, freezes time.Duration) func(*consumer) {
	return func(c *consumer) {
		if c.every(interval) {
			c.end += 2
		}
		if c.now < freezes {
			c.committed = c.end - 1
		}
	}
}

// diedAt is a group without members whose last commit was some time before the exporter started.
func diedAt(before time.Duration) func(*consumer) {
	return func(c *consumer) {
		if c.now == 0 {
			c.end, c.arrivals = 2, []time.Duration{-before, -before}
		}
		c.members = 0
	}
}

func TestDoubtGivesATicket(t *testing.T) {
	const page, ticket, lagging = "stopped", "may_be_stopped", "lag_seconds"
	const brief = "This exporter has seen it work for less than two hours"
	objective := Objective{Age: 10 * minute}
	declared := lag.Policy{CommitInterval: func(string) time.Duration { return 5 * time.Second }}
	for name, c := range map[string]struct {
		run
		want alerts // within two hours
		hint string // of the ticket
	}{
		"stuck from the start": {run{behave: func(c *consumer) { c.end += 20 }},
			alerts{ticket: {{15, 94}}, page: {{95, 120}}}, "Its usual wait is not known yet. It pages after a wait of 1h35m."},
		"never commits": {run{behave: neverCommits}, alerts{ticket: {{15, 95}}, page: {{95, 120}}}, "It has never committed"},
		"crashes on its first record": {run{behave: with(neverCommits, func(c *consumer) { c.members = int(c.now / (30 * time.Second) % 2) })},
			alerts{ticket: {{15, 95}}, page: {{95, 120}}}, "It has never committed"},
		"reads without commits, and leaves": {run{behave: with(neverCommits, func(c *consumer) {
			if c.deleted = c.now < 10*minute; c.now > 20*minute {
				leaves(c)
			}
		})}, alerts{}, ""},

		"a test ends":        {run{behave: visits(30*minute, leaves), objective: objective}, alerts{ticket: {{45, 120}}}, brief},
		"a new service ends": {run{behave: visits(hour, leaves), objective: objective}, alerts{ticket: {{75, 120}}}, brief},
		"a written objective applies to a test": {run{behave: visits(30*minute, leaves), objective: Objective{Age: 10 * minute, Configured: true}},
			alerts{lagging: {{45, 120}}, ticket: {{45, 120}}}, brief},
		"a test loses records": {run{behave: with(retained(12*minute, 0), visits(30*minute, leaves))}, alerts{ticket: {{45, 120}}}, brief},
		"a new service loses records": {run{behave: with(retained(40*minute, 0), visits(hour, leaves))},
			alerts{ticket: {{75, 120}}, "retention_near": {{80, 120}}}, brief},
		"died just before the start":          {run{behave: diedAt(50 * minute)}, alerts{ticket: {{90, 120}}}, "This exporter has not seen it work"},
		"declared, and died before the start": {run{behave: diedAt(2 * hour), settings: declared}, alerts{page: {{6, 120}}}, ""},
		"declared, and died days ago":         {run{behave: diedAt(48 * hour), settings: declared}, alerts{page: {{6, 120}}}, ""},
		"died hours before":                   {run{behave: diedAt(2 * hour)}, alerts{ticket: {{90, 120}}}, "This exporter has not seen it work"},
		"died days before":                    {run{behave: diedAt(63 * hour)}, alerts{}, ""},
		"died before, on a quiet topic": {run{behave: with(leaves, func(c *consumer) {
			if c.now == 20*minute {
				c.end += 2
			}
		})}, alerts{ticket: {{110, 120}}}, "This exporter has not seen it work"},

		"freezes, without Read":                 {run{behave: with(withoutRead, service(1, 1, freezes))}, alerts{page: {{36, 120}}}, ""},
		"freezes on transactions, without Read": {run{behave: with(withoutRead, inTransactions(minute, fault))}, alerts{page: {{35, 120}}}, ""},
		"leaves a marker unread, without Read":  {run{behave: with(withoutRead, inTransactions(hour, 3*hour))}, alerts{}, ""},
		"freezes on rare transactions, without Read": {run{behave: with(withoutRead, inTransactions(50*minute, fault))},
			alerts{ticket: {{50, 120}}}, "Its lag may be only transaction markers"},
	} {
		t.Run(name, func(t *testing.T) {
			got, hint := alerts{}, ""
			c.length = 2 * hour
			c.each(func(now time.Duration, set *Set) {
				for _, found := range set.All {
					if s := got[found.Kind.Name]; found.Due() {
						s.add(now)
						got[found.Kind.Name] = s
					}
				}
				if due(set, MayBeStopped) {
					hint = set.Find(MayBeStopped, reader).Hint
				}
			})
			if !maps.EqualFunc(got, c.want, slices.Equal) || !strings.HasPrefix(hint, c.hint) {
				t.Errorf("due in the minutes %v with the hint %q, want %v and %q", got, hint, c.want, c.hint)
			}
		})
	}
}

func TestLimitsPassedToTheNextExporter(t *testing.T) {
	nightly := func(c *consumer) {
		diedAt(20 * hour)(c)
		if c.end += 20; c.now > 2*hour && c.now < 2*hour+5*minute {
			c.members = 1
			c.catchUp()
		}
	}
	for name, c := range map[string]struct {
		run
		want string
	}{
		"still learning":        {run{length: 8 * minute, behave: service(1, 1, freezes)}, ""},
		"a service":             {run{length: fault, behave: service(1, 1, freezes)}, "doubt/g never, group/g 5m, members/g 5m"},
		"it has left":           {run{length: hour, behave: service(1, 1, leaves)}, "doubt/g never, group/g 5m, loss/g 5m, members/g 5m, retention/t/g 5m"},
		"for too long":          {run{length: hour, behave: service(1, 1, leaves), settings: lag.Policy{GroupSeen: 20 * minute}}, "doubt/g never, group/g never, loss/g 5m, members/g 5m, retention/t/g 5m"},
		"a new group":           {run{length: 15 * minute, behave: visits(hour, leaves)}, ""},
		"a test has ended":      {run{length: 70 * minute, behave: visits(15*minute, leaves)}, "doubt/g 14m"},
		"its ticket has ended":  {run{length: 70 * minute, behave: visits(15*minute, leaves), settings: lag.Policy{GroupSeen: 30 * minute}}, "doubt/g never"},
		"a new service is gone": {run{length: 70 * minute, behave: visits(hour, leaves)}, "doubt/g 14m, members/g 5m, retention/t/g 5m"},
		"one long pause":        {run{length: 3 * hour, behave: nightly}, "retention/t/g 5m"},
		"declared": {run{length: minute, behave: service(1, 1, freezes), settings: lag.Policy{CommitInterval: func(string) time.Duration { return hour }}},
			"doubt/g 1h44m, group/g 1h34m, members/g 1h34m"},
	} {
		var got []string
		limits := c.last().Handover.Limits
		for _, key := range slices.Sorted(maps.Keys(limits)) {
			got = append(got, string(key)+" "+strings.Replace(roughly(limits[key].DueAfter), roughly(handover.NeverDue), "never", 1))
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: %q, want %q", name, strings.Join(got, ", "), c.want)
		}
	}
}

// A service gets a record every 20 minutes, and has one outage.
func TestOneOutageOfAQuietServiceIsNotUsual(t *testing.T) {
	stopped, _ := watch(12*hour, lag.Policy{}, Objective{}, func(c *consumer) {
		if c.every(20 * minute) {
			c.end++
		}
		if down := (c.now >= 6*hour && c.now < 6*hour+45*minute) || c.now >= 9*hour; !down {
			c.catchUp()
		}
	})
	if want := (spans{{366, 404}, {546, 720}}); !slices.Equal(stopped, want) {
		t.Errorf("due in the minutes %v, want %v", stopped, want)
	}
}

func TestSlowSweepsDoNotRestartACondition(t *testing.T) {
	tracker, view := NewTracker(Policy{}), readerView(late(lag.StateAhead, 0, 0))
	var set *Set
	for sweep := range time.Duration(3) {
		next := *view
		next.Period, next.Ended = 3*minute, origin.Add(sweep*3*minute)
		set = tracker.Judge(&next)
	}
	if got := set.Find(Ahead, reader).For; got != 6*minute {
		t.Errorf("it has held for %v, want 6m", got)
	}
}

// erratic is a consumer that changes its behaviour at random times.
type erratic struct {
	random            *rand.Rand
	appears, gap      time.Duration
	conduct           string
	changes           time.Duration
	denied, firstTime bool
	history           []string
}

func (e *erratic) behave(c *consumer) {
	if c.now >= e.changes {
		e.conduct = []string{"works", "works", "works", "freezes", "leaves", "crashes"}[e.random.IntN(6)]
		e.changes = c.now + time.Duration(1+e.random.IntN(70))*minute
		e.history = append(e.history, fmt.Sprint(c.now, " ", e.conduct))
	}
	if c.every(e.gap) {
		c.end += lag.Offset(2 + e.random.IntN(20))
	}
	c.denied, c.deleted, c.members = e.denied, c.now < e.appears, 1
	switch {
	case c.deleted:
		c.noCommit = e.firstTime
		c.catchUp()
	case e.conduct == "works":
		c.noCommit = false
		c.catchUp()
	case e.conduct == "leaves", e.conduct == "crashes" && c.now%(3*minute) >= 20*time.Second:
		c.members = 0
	}
}

// If records have waited for 30 minutes for a group that has had members all that time, or that
// is more than a test, an alert is due. Only a usual wait excuses that.
func TestUnreadRecordsAlertWithinHalfAnHour(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		e := &erratic{
			random: r, denied: seed%2 == 0, firstTime: r.IntN(2) == 0, appears: time.Duration(r.IntN(2)*r.IntN(60)) * minute,
			gap: []time.Duration{sweepInterval, 3 * minute, 25 * minute}[r.IntN(3)],
		}
		var subject *consumer
		var waiting, attended time.Duration
		run{length: 4 * hour, objective: Objective{Age: 10 * minute}, behave: func(c *consumer) {
			subject = c
			e.behave(c)
		}}.each(func(now time.Duration, set *Set) {
			waiting, attended = waiting+sweepInterval, attended+sweepInterval
			if subject.committed == subject.end || subject.deleted {
				waiting = 0
			}
			if subject.members == 0 || subject.deleted {
				attended = 0
			}
			if waiting < 30*minute || t.Failed() {
				return
			}
			g := &subject.view.Groups[0]
			for topic := range g.AllTopics {
				if waiting < topic.Expectation.LateAfter+alertAfter+minute {
					return
				}
			}
			// Without an offset, only records that arrive under a member's watch are known to be unread.
			known := g.Duty >= lag.DutyLikely && !subject.noCommit
			attends := attended >= 30*minute && (!subject.noCommit || attended >= 30*minute+e.gap)
			if (known || attends) && !slices.ContainsFunc(set.All, func(c Condition) bool { return c.Due() }) {
				t.Errorf("seed %d: nothing is due at %v, after a wait of %v: %+v", seed, now, waiting, e)
			}
		})
	}
}
