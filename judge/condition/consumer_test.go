package condition

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// watch runs a consumer and returns when its stopped and lag alerts were due.
func watch(length time.Duration, settings lag.Policy, objective Objective, behave func(*consumer)) (stopped, lagging spans) {
	run{length: length, settings: settings, objective: objective, behave: behave}.each(func(now time.Duration, set *Set) {
		if due(set, Stopped) || due(set, NotRecovered) {
			stopped.add(now)
		}
		if set.Holds(LagSeconds, reader) {
			lagging.add(now)
		}
	})
	return stopped, lagging
}

// degrades is a consumer that commits in every sweep for half an hour, and then as given.
func degrades(then func(*consumer)) func(*consumer) {
	return func(c *consumer) {
		c.end += 20
		if c.now <= 30*time.Minute {
			c.catchUp()
		} else {
			then(c)
		}
	}
}

func crashLoop(backoff time.Duration, perRestart lag.Offset) func(*consumer) {
	return func(c *consumer) {
		c.members = 0
		if c.every(backoff) {
			c.members, c.committed = 1, c.committed+perRestart
		}
	}
}

// backsOff is a consumer that is down for five minutes, and then reads for some time.
func backsOff(up time.Duration, perSweep lag.Offset) func(*consumer) {
	return func(c *consumer) {
		c.members = 0
		if (c.now-30*time.Minute)%(5*time.Minute+up) >= 5*time.Minute {
			c.members, c.committed = 1, min(c.end, c.committed+perSweep)
		}
	}
}

// inBursts is degrades with input that arrives all at once.
func inBursts(period time.Duration, then func(*consumer)) func(*consumer) {
	return func(c *consumer) {
		if c.every(period) {
			c.end += 1000
		}
		if c.now <= 30*time.Minute {
			c.catchUp()
		} else if c.committed < c.end {
			then(c)
		}
	}
}

// batch is a job that runs until it dies, on a busy topic.
func batch(period, dies time.Duration) func(*consumer) {
	return func(c *consumer) {
		c.end, c.members = c.end+20, 0
		if dies == never || c.now < dies {
			c.runs(period)
		}
	}
}

func TestWhenGroupStoppedIsDue(t *testing.T) {
	declared := lag.Policy{CommitsLastRecord: func(string) bool { return true }}
	oneBehind := func(recordEvery, dies time.Duration) func(*consumer) {
		return func(c *consumer) {
			if c.every(recordEvery) {
				c.end += 4
			}
			if dies == never || c.now < dies {
				c.committed = c.end - 1
			}
		}
	}
	interval, next := 10*time.Second, time.Duration(0)
	for name, c := range map[string]struct {
		policy lag.Policy
		behave func(*consumer)
		want   spans // within five hours
	}{
		"a crash loop of 10 minutes": {behave: degrades(crashLoop(10*time.Minute, 1)), want: spans{{36, 300}}},
		"a crash loop of 5 minutes":  {behave: degrades(crashLoop(5*time.Minute, 1)), want: spans{{36, 300}}},
		"a crash loop beside an offline partition": {behave: degrades(func(c *consumer) {
			c.on(1).offline = true
			crashLoop(5*time.Minute, 1)(c)
		}), want: spans{{36, 300}}},
		"a crash loop that reads half is only slow": {behave: degrades(crashLoop(5*time.Minute, 300))},
		"a crash loop that is fixed": {behave: degrades(func(c *consumer) {
			crashLoop(5*time.Minute, 1)(c)
			if c.now >= 90*time.Minute {
				c.members, c.committed = 1, min(c.end, c.committed+30) // the backlog takes two hours
			}
		}), want: spans{{36, 90}}},
		"a crash loop that is up for 90 seconds":                     {behave: degrades(backsOff(90*time.Second, 1)), want: spans{{37, 300}}},
		"a crash loop that gains ground while it is up is only slow": {behave: degrades(backsOff(90*time.Second, 30))},
		"a crash loop that is up for three minutes":                  {behave: degrades(backsOff(3*time.Minute, 1)), want: spans{{38, 300}}},
		"a crash loop that catches up while it is up":                {behave: degrades(backsOff(2*time.Minute, 200))},
		"a crash loop with input every 15 minutes":                   {behave: inBursts(15*time.Minute, crashLoop(5*time.Minute, 1)), want: spans{{60, 300}}},
		"a crash loop with input every 30 minutes":                   {behave: inBursts(30*time.Minute, crashLoop(5*time.Minute, 1)), want: spans{{90, 300}}},
		"a crash loop that was up for long and is fixed": {behave: degrades(func(c *consumer) {
			if c.now < 90*time.Minute {
				backsOff(90*time.Second, 1)(c)
			} else {
				c.members, c.committed = 1, min(c.end, c.committed+30)
			}
		}), want: spans{{37, 90}}},
		"two short pauses, and slow recoveries": {behave: degrades(func(c *consumer) {
			if minute := c.now / time.Minute; (minute >= 32 && minute < 36) || minute >= 38 {
				c.committed = min(c.end, c.committed+21)
			}
		})},
		"commits degrade to every 15 minutes, and are learned": {behave: degrades(func(c *consumer) {
			if c.every(15 * time.Minute) {
				c.catchUp()
			}
		}), want: spans{{36, 44}, {51, 59}}},
		"each cycle is a fifth longer, which is only slow": {behave: degrades(func(c *consumer) {
			if c.now >= next {
				c.catchUp()
				interval = min(interval*6/5, 19*time.Minute)
				next = c.now + interval
			}
		})},
		"a pause of two minutes, then half speed": {behave: degrades(func(c *consumer) {
			if c.now > 32*time.Minute {
				c.committed += 10
			}
		})},
		"a service after an outage is no batch job": {behave: degrades(func(c *consumer) {
			c.members = 0
			if c.now >= 45*time.Minute && c.now <= 100*time.Minute {
				c.members = 1
				c.catchUp()
			}
		}), want: spans{{36, 44}, {106, 300}}},

		"an early outage does not delay the next page": {behave: degrades(func(c *consumer) {
			c.members = 0
			if c.now >= 90*time.Minute && c.now <= 110*time.Minute {
				c.members = 1
				c.catchUp()
			}
		}), want: spans{{36, 89}, {116, 300}}},

		"a job every 15 minutes":               {behave: batch(15*time.Minute, never)},
		"an hourly job":                        {behave: batch(time.Hour, never)},
		"an hourly job that dies":              {behave: batch(time.Hour, 150*time.Minute), want: spans{{214, 300}}},
		"a rarer job is learned in two pauses": {behave: batch(100*time.Minute, never), want: spans{{97, 99}, {197, 199}}},
		"scale to zero, waking at a lag of 10": {behave: func(c *consumer) {
			if c.every(4 * time.Minute) {
				c.end++
			}
			c.members = 0
			if c.end-c.committed >= 10 || c.now == 0 {
				c.members = 1
				c.catchUp()
			}
		}},

		"off by one is recognized the second time": {behave: oneBehind(time.Hour, never)},
		"off by one, declared":                     {policy: declared, behave: oneBehind(time.Hour, never)},
		"off by one, declared, and then dead":      {policy: declared, behave: oneBehind(time.Hour, 210*time.Minute), want: spans{{246, 300}}},
		"a lowered still_after is written": {policy: lag.Policy{FixedStillAfter: func(string) bool { return true }},
			behave: batch(15*time.Minute, 16*time.Minute), want: spans{{8, 14}, {22, 300}}},
	} {
		t.Run(name, func(t *testing.T) {
			if got, _ := watch(5*time.Hour, c.policy, Objective{}, c.behave); !slices.Equal(got, c.want) {
				t.Errorf("due in the minutes %v, want %v", got, c.want)
			}
		})
	}
}

// The manual's nightly job runs twice and dies.
func TestNightlyJob(t *testing.T) {
	const day = 24 * time.Hour
	stopped, lagging := watch(3*day, lag.Policy{CommitInterval: func(string) time.Duration { return day }},
		Objective{Age: 26 * time.Hour, Configured: true}, batch(day, day+time.Hour))
	const lastRun, end = 24*60 + 2, 72 * 60
	if want := (spans{{lastRun + 36*60 + 5, end}}); !slices.Equal(stopped, want) {
		t.Errorf("stopped in the minutes %v, want %v", stopped, want)
	}
	if len(lagging) != 1 || lagging[0][1] != end || lagging[0][0] < lastRun+26*60 || lagging[0][0] > lastRun+27*60 {
		t.Errorf("lagging in the minutes %v, want from 26 hours after minute %d", lagging, lastRun)
	}
}

// A job without members that commits every 15 minutes meets the default objective once it is learned, but not
// one that the operator wrote.
func TestCadenceExtendsOnlyTheDefaultObjective(t *testing.T) {
	slow := func(c *consumer) {
		c.end, c.members = c.end+20, 0
		if c.every(15 * time.Minute) {
			c.catchUp()
		}
	}
	for written, want := range map[bool]int{false: 1, true: 7} {
		if _, lagging := watch(119*time.Minute+50*time.Second, lag.Policy{}, Objective{Age: 10 * time.Minute, Configured: written}, slow); len(lagging) != want {
			t.Errorf("written %t: exceeded in the minutes %v, want %d times", written, lagging, want)
		}
	}
}
