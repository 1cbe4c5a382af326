package condition

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// consumer is group g on one partition of topic t, with a real tracker of views. Its
// behaviour sets the fields before each sweep.
type consumer struct {
	now            time.Duration
	end, committed lag.Offset
	members        int
}

const (
	sweepInterval = 10 * time.Second
	alertAfter    = 5 * time.Minute
	never         = time.Duration(-1)
)

var origin = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func (c *consumer) every(period time.Duration) bool { return c.now%period == 0 }

// catchUp commits everything.
func (c *consumer) catchUp() { c.committed = c.end }

// runs is a job that has a member for two minutes of each period.
func (c *consumer) runs(period time.Duration) {
	if c.members = 0; c.now%period < 2*time.Minute {
		c.members = 1
		c.catchUp()
	}
}

// sample returns what a sweep reads. Every offset is a record.
func (c *consumer) sample(tracker *lag.Tracker) lag.Sample {
	at := origin.Add(c.now)
	read := func(o lag.Offset) lag.Reading {
		return lag.Reading{Offset: o, Within: &lag.Window{Sent: at, Answered: at}}
	}
	s := lag.Sample{Started: at, Ended: at, Cluster: lag.Known(lag.Cluster{}),
		Topics: []lag.Topic{{Name: "t", Partitions: []lag.Partition{{LogStart: read(0), HighWatermark: read(c.end), LastStable: read(c.end), LogEnd: read(c.end)}}}},
		Groups: []lag.Group{{Name: "g", ProtocolType: "consumer", Members: lag.Known(c.members), CommitsRead: true,
			Commits: []lag.TopicCommits{{Topic: "t", Partitions: []lag.Commit{{Offset: lag.Known(c.committed)}}}}}},
	}
	for _, f := range tracker.WantFetches(&s) {
		n := lag.Count(c.end - f.From)
		s.Topics[0].Partitions[0].Fetches = []lag.Fetch{{From: f.From, Until: c.end, Committed: n, All: n}}
	}
	return s
}

// spans are the times in which an alert's condition was due, in whole minutes.
type spans [][2]int

func (s *spans) add(now time.Duration) {
	if minute, n := int(now/time.Minute), len(*s); n > 0 && (*s)[n-1][1] >= minute-1 {
		(*s)[n-1][1] = minute
	} else {
		*s = append(*s, [2]int{minute, minute})
	}
}

// watch runs a consumer and returns when its stopped and lag alerts were due.
func watch(length time.Duration, settings lag.Policy, objective Objective, behave func(*consumer)) (stopped, lagging spans) {
	views := lag.Settings{Period: sweepInterval, Policy: settings}.NewTracker()
	conditions := NewTracker(Policy{StoppedAlertsAfter: alertAfter,
		CommitsLastRecord: settings.CommitsLastRecord, Objective: func(string) Objective { return objective }})
	subject := Subject{Group: "g", Topic: "t"}
	for c := (&consumer{members: 1}); c.now <= length; c.now += sweepInterval {
		behave(c)
		set := conditions.Judge(views.Observe(c.sample(views)))
		due := func(k *Kind) bool {
			found := set.Find(k, subject)
			return found != nil && found.Holds() && found.For-max(set.Allowances[found.Allowance], set.Provisional[subject]) > alertAfter
		}
		if due(Stopped) || due(NotRecovered) {
			stopped.add(c.now)
		}
		if set.Holds(LagSeconds, subject) {
			lagging.add(c.now)
		}
	}
	return stopped, lagging
}

// degrades is a consumer that commits in every sweep for half an hour, and then as given.
func degrades(then func(*consumer)) func(*consumer) {
	return func(c *consumer) {
		if c.end += 20; c.now <= 30*time.Minute {
			c.catchUp()
		} else {
			then(c)
		}
	}
}

func crashLoop(backoff time.Duration, perRestart lag.Offset) func(*consumer) {
	return func(c *consumer) {
		if c.members = 0; c.every(backoff) {
			c.members, c.committed = 1, c.committed+perRestart
		}
	}
}

// backsOff is a consumer that is down for five minutes, and then reads for some time.
func backsOff(up time.Duration, perSweep lag.Offset) func(*consumer) {
	return func(c *consumer) {
		if c.members = 0; (c.now-30*time.Minute)%(5*time.Minute+up) >= 5*time.Minute {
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
		if c.end, c.members = c.end+20, 0; dies == never || c.now < dies {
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
		"a crash loop of 10 minutes":                {behave: degrades(crashLoop(10*time.Minute, 1)), want: spans{{36, 300}}},
		"a crash loop of 5 minutes":                 {behave: degrades(crashLoop(5*time.Minute, 1)), want: spans{{37, 300}}},
		"a crash loop that reads half is only slow": {behave: degrades(crashLoop(5*time.Minute, 300))},
		"a crash loop that is fixed": {behave: degrades(func(c *consumer) {
			if crashLoop(5*time.Minute, 1)(c); c.now >= 90*time.Minute {
				c.members, c.committed = 1, min(c.end, c.committed+30) // the backlog takes two hours
			}
		}), want: spans{{37, 90}}},
		"a crash loop that is up for 90 seconds":                     {behave: degrades(backsOff(90*time.Second, 1)), want: spans{{37, 300}}},
		"a crash loop that gains ground while it is up is only slow": {behave: degrades(backsOff(90*time.Second, 30))},
		"a crash loop that is up for three minutes":                  {behave: degrades(backsOff(3*time.Minute, 1)), want: spans{{38, 300}}},
		"a crash loop that catches up while it is up":                {behave: degrades(backsOff(2*time.Minute, 200))},
		"a crash loop with input every 15 minutes":                   {behave: inBursts(15*time.Minute, crashLoop(5*time.Minute, 1)), want: spans{{75, 300}}},
		"a crash loop with input every 30 minutes":                   {behave: inBursts(30*time.Minute, crashLoop(5*time.Minute, 1)), want: spans{{109, 300}}},
		"a crash loop that was up for long and is fixed": {behave: degrades(func(c *consumer) {
			if c.now < 90*time.Minute {
				backsOff(90*time.Second, 1)(c)
			} else {
				c.members, c.committed = 1, min(c.end, c.committed+30)
			}
		}), want: spans{{37, 90}}},
		"two short pauses, and slow recoveries": {behave: degrades(func(c *consumer) {
			if minute := c.now / time.Minute; minute >= 32 && minute < 36 || minute >= 38 {
				c.committed = min(c.end, c.committed+21)
			}
		})},
		"commits degrade to every 15 minutes, and are learned": {behave: degrades(func(c *consumer) {
			if c.every(15 * time.Minute) {
				c.catchUp()
			}
		}), want: spans{{36, 44}}},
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
			if c.members = 0; c.now >= 45*time.Minute && c.now <= 100*time.Minute {
				c.members = 1
				c.catchUp()
			}
		}), want: spans{{36, 44}, {106, 300}}},

		"a job every 15 minutes":                     {behave: batch(15*time.Minute, never)},
		"an hourly job":                              {behave: batch(time.Hour, never)},
		"an hourly job that dies":                    {behave: batch(time.Hour, 150*time.Minute), want: spans{{214, 300}}},
		"each run of a rarer job resolves the alert": {behave: batch(2*time.Hour, never), want: spans{{97, 119}, {217, 239}}},
		"scale to zero, waking at a lag of 10": {behave: func(c *consumer) {
			if c.every(4 * time.Minute) {
				c.end++
			}
			if c.members = 0; c.end-c.committed >= 10 || c.now == 0 {
				c.members = 1
				c.catchUp()
			}
		}},

		"off by one is recognized the second time": {behave: oneBehind(time.Hour, never)},
		"off by one, declared":                     {policy: declared, behave: oneBehind(time.Hour, never)},
		"off by one, declared, and then dead":      {policy: declared, behave: oneBehind(time.Hour, 210*time.Minute), want: spans{{246, 300}}},
		"a changed still_after is absolute": {policy: lag.Policy{FixedStillAfter: func(string) bool { return true }},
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
		Objective{Age: 26 * time.Hour, Absolute: true}, batch(day, day+time.Hour))
	const lastRun, end = 24*60 + 2, 72 * 60
	if want := (spans{{lastRun + 36*60 + 5, end}}); !slices.Equal(stopped, want) {
		t.Errorf("stopped in the minutes %v, want %v", stopped, want)
	}
	if len(lagging) != 1 || lagging[0][1] != end || lagging[0][0] < lastRun+26*60 || lagging[0][0] > lastRun+27*60 {
		t.Errorf("lagging in the minutes %v, want from 26 hours after minute %d", lagging, lastRun)
	}
}

// A job without members that commits every 15 minutes meets the default objective, but not one
// that the operator wrote.
func TestObjectiveIsAbsolute(t *testing.T) {
	slow := func(c *consumer) {
		c.end, c.members = c.end+20, 0
		if c.every(15 * time.Minute) {
			c.catchUp()
		}
	}
	for absolute, want := range map[bool]int{false: 0, true: 7} {
		if _, lagging := watch(119*time.Minute+50*time.Second, lag.Policy{}, Objective{Age: 10 * time.Minute, Absolute: absolute}, slow); len(lagging) != want {
			t.Errorf("absolute %t: exceeded in the minutes %v, want %d times", absolute, lagging, want)
		}
	}
}
