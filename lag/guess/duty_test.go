package guess_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// act is what a group does in one sweep.
type act uint8

const (
	absent     act = iota // Kafka does not list it
	away                  // it has no members
	hangs                 // it has a member, and does not commit
	works                 // it has a member, and commits everything
	checkpoint            // it commits everything without members
)

// A life gives the act of a group at each time.
type life func(now time.Duration) act

// from is a life that changes at some times, which are in ascending order.
func from(first act, changes ...change) life {
	return func(now time.Duration) act {
		present := first
		for _, c := range changes {
			if now >= c.at {
				present = c.act
			}
		}
		return present
	}
}

type change struct {
	at  time.Duration
	act act
}

// periodic acts for the first part of each period from a time on, and is away otherwise.
func periodic(before life, since, period, part time.Duration, does act) life {
	return func(now time.Duration) act {
		switch {
		case now < since:
			return before(now)
		case (now-since)%period < part:
			return does
		}
		return away
	}
}

// groupScenario is some groups on a topic that gets ten records before every sweep. Group g1 is the subject.
type groupScenario struct {
	length time.Duration
	policy lag.Policy
	scoped bool
	lives  map[string]life
}

// timeline returns each change of a property of g1, with its time.
func (c groupScenario) timeline(property func(*lag.GroupView) string) string {
	views, offsets := tracker.New(lag.Settings{Period: lagtest.Tick, Policy: c.policy}), make(map[string]lag.Offset)
	var changes []string
	var last string
	for now := time.Duration(0); now <= c.length; now += lagtest.Tick {
		end := lag.Offset(10 + 10*now/lagtest.Tick)
		var groups []lag.Group
		for name, life := range c.lives {
			does := life(now)
			if does >= works {
				offsets[name] = end - 10 // the newest records are still unread
			}
			g := lagtest.Committed(offsets[name])
			g.Name = name
			if does == hangs || does == works {
				g.Members = lag.KnownInt(1)
			}
			if does != absent {
				groups = append(groups, g)
			}
		}
		slices.SortFunc(groups, func(a, b lag.Group) int { return strings.Compare(a.Name, b.Name) })
		s := lagtest.Sample(now.Seconds(), lagtest.Topic(1, lagtest.Read(now.Seconds(), 0, 0, end, end, end)), groups...)
		s.Coverage.Scoped = c.scoped
		view := views.Observe(s)
		i := slices.IndexFunc(view.Groups, func(g lag.GroupView) bool { return g.Name == "g1" })
		if i >= 0 && property(&view.Groups[i]) != last {
			last = property(&view.Groups[i])
			changes = append(changes, fmt.Sprint(now, " ", last))
		}
	}
	return strings.Join(changes, ", ")
}

func alone(length time.Duration, l life) groupScenario {
	return groupScenario{length: length, lives: map[string]life{"g1": l}}
}

func (c groupScenario) with(policy lag.Policy) groupScenario {
	c.policy = policy
	return c
}

func (c groupScenario) beside(name string, l life) groupScenario {
	c.lives[name] = l
	return c
}

func TestDuty(t *testing.T) {
	names := []string{"unknown", "none", "replaced", "lapsed", "unproven", "likely", "trying", "expected"}
	day := lag.Policy{GroupSeen: 20 * time.Minute} // a short one
	visits := func(until time.Duration) life {
		return from(absent, change{5 * time.Minute, works}, change{until, away})
	}
	leaves := from(works, change{15 * time.Minute, away})
	joins := func(at time.Duration) life { return from(absent, change{at, works}) }
	for reason, c := range map[string]struct {
		groupScenario
		want string
	}{
		"abandoned before the start":   {alone(10*time.Minute, from(away)), "0s unknown"},
		"running at the start":         {alone(40*time.Minute, leaves).with(day), "0s expected, 34m50s lapsed"},
		"listed a little later":        {alone(3*time.Minute, joins(2*time.Minute)), "2m0s expected"},
		"listed later still":           {alone(3*time.Minute, joins(2*time.Minute+lagtest.Tick)), "2m10s trying"},
		"found later by a sidecar":     {groupScenario{length: 10 * time.Minute, scoped: true, lives: map[string]life{"g1": joins(5 * time.Minute)}}, "5m0s expected"},
		"an old group starts at once":  {alone(3*time.Minute, from(away, change{2 * time.Minute, works})), "0s unknown, 2m0s expected"},
		"an old group runs briefly":    {alone(40*time.Minute, from(away, change{3 * time.Minute, works}, change{5 * time.Minute, away})), "0s unknown, 3m0s trying, 5m0s likely"},
		"a first checkpoint":           {alone(21*time.Minute, from(away, change{20 * time.Minute, checkpoint})), "0s unknown, 20m0s expected"},
		"a first checkpoint, too late": {alone(21*time.Minute, from(away, change{20*time.Minute + lagtest.Tick, checkpoint})), "0s unknown, 20m10s likely"},
		"a test":                       {alone(70*time.Minute, visits(34*time.Minute)).with(day), "5m0s trying, 34m0s unproven, 53m50s none"},
		"more than a test":             {alone(70*time.Minute, visits(35*time.Minute+lagtest.Tick)).with(day), "5m0s trying, 35m10s likely, 55m0s none"},
		"a new service":                {alone(130*time.Minute, visits(128*time.Minute)), "5m0s trying, 2h5m0s expected"},
		"a new job":                    {alone(time.Hour, periodic(from(absent), 5*time.Minute, 20*time.Minute, time.Minute, works)), "5m0s trying, 6m0s unproven, 25m0s trying, 26m0s unproven, 45m0s expected"},
		"a new job with short pauses":  {alone(time.Hour, periodic(from(absent), 5*time.Minute, 4*time.Minute, lagtest.Tick, checkpoint)), "5m0s unproven, 37m0s expected"},
		"a crash loop that ends": {alone(45*time.Minute, func(now time.Duration) act {
			return periodic(visits(7*time.Minute), 10*time.Minute, 5*time.Minute, lagtest.Tick, hangs)(min(now, 21*time.Minute))
		}), "5m0s trying, 7m0s unproven, 10m0s trying, 10m10s unproven, 15m0s trying, 30m10s unproven"},
		"ephemeral": {alone(20*time.Minute, leaves).with(lag.Policy{Ephemeral: func(string) bool { return true }}), "0s trying, 15m0s none"},
		"declared":  {alone(10*time.Minute, visits(6*time.Minute)).with(lag.Policy{CommitInterval: func(string) time.Duration { return time.Minute }}), "5m0s expected"},

		"replaced":                  {alone(40*time.Minute, leaves).with(day).beside("g2", joins(14*time.Minute)), "0s expected, 15m0s replaced, 34m50s none"},
		"replaced, and back":        {alone(30*time.Minute, from(works, change{15 * time.Minute, away}, change{20 * time.Minute, works}, change{26 * time.Minute, away})).beside("g2", joins(14*time.Minute)), "0s expected, 15m0s replaced, 20m0s expected"},
		"replaced after a moment":   {alone(30*time.Minute, leaves).beside("g2", joins(16*time.Minute-lagtest.Tick)), "0s expected, 16m10s replaced"},
		"somebody investigates":     {alone(30*time.Minute, leaves).beside("g2", joins(16*time.Minute)), "0s expected"},
		"another name":              {alone(30*time.Minute, leaves).beside("h2", joins(14*time.Minute)), "0s expected"},
		"a successor that hangs":    {alone(30*time.Minute, leaves).beside("g2", from(absent, change{14 * time.Minute, hangs})), "0s expected"},
		"a sibling from the start":  {alone(10*time.Minute, from(works, change{5 * time.Minute, away})).beside("g2", joins(time.Minute)), "0s expected"},
		"a sibling of the same age": {alone(10*time.Minute, visits(7*time.Minute)).beside("g2", joins(5*time.Minute)), "5m0s trying, 7m0s unproven"},
		"a sibling that has left":   {alone(20*time.Minute, leaves).beside("g2", from(absent, change{10 * time.Minute, works}, change{12 * time.Minute, away})), "0s expected"},
	} {
		got := c.timeline(func(g *lag.GroupView) string {
			hasMembers := g.Members.OrZero() > 0
			if (hasMembers && g.Duty < lag.DutyTrying) || (g.Duty == lag.DutyReplaced) != (g.Successor != "") {
				t.Errorf("%s: an invariant is broken: %+v", reason, g)
			}
			return names[g.Duty]
		})
		if got != c.want {
			t.Errorf("%s: %q, want %q", reason, got, c.want)
		}
	}
}

func TestAReloadThatSeparatesTwoDeclarationsEndsARename(t *testing.T) {
	together := true
	policy := lag.Policy{CommitInterval: func(string) time.Duration { return time.Second }, DeclaredTogether: func(string, string) bool { return together }}
	renamed := func(now time.Duration) act {
		together = now < 25*time.Minute
		return from(absent, change{14 * time.Minute, works})(now)
	}
	got := alone(30*time.Minute, from(works, change{15 * time.Minute, away})).with(policy).beside("g2", renamed).timeline(func(g *lag.GroupView) string {
		return fmt.Sprint(g.Duty == lag.DutyExpected)
	})
	if want := "0s true, 15m0s false, 25m0s true"; got != want {
		t.Errorf("expected to run: %q, want %q", got, want)
	}
}

func TestWhenTheUsualWaitIsKnown(t *testing.T) {
	appears := func(changes ...change) life {
		return from(absent, append([]change{{5 * time.Minute, works}}, changes...)...)
	}
	for reason, c := range map[string]struct {
		groupScenario
		want string
	}{
		"a service":                 {alone(10*time.Minute, from(works)), "0s provisional, 30s early, 9m0s learned"},
		"stuck from the start":      {alone(15*time.Minute, from(hangs)), "0s provisional"},
		"killed after four minutes": {alone(10*time.Minute, from(works, change{4*time.Minute + lagtest.Tick, away})), "0s provisional, 30s early"},
		"killed earlier":            {alone(10*time.Minute, from(works, change{4 * time.Minute, away})), "0s provisional, 30s early, 4m0s provisional"},
		"a new group leaves":        {alone(15*time.Minute, appears(change{10 * time.Minute, away})), "5m0s provisional, 5m30s early, 10m0s provisional"},
		"a successor leaves": {alone(45*time.Minute, from(absent, change{15 * time.Minute, works}, change{17 * time.Minute, away})).
			beside("g0", from(works, change{15 * time.Minute, away}, change{16 * time.Minute, absent})), "15m0s provisional, 15m30s early, 17m0s provisional, 26m50s early"},
		"its next member hangs":         {alone(15*time.Minute, appears(change{7 * time.Minute, away}, change{8 * time.Minute, hangs})), "5m0s provisional, 5m30s early, 7m0s provisional, 13m0s early"},
		"its members keep crashing":     {alone(15*time.Minute, periodic(appears(change{7 * time.Minute, away}), 8*time.Minute, 2*time.Minute, lagtest.Tick, hangs)), "5m0s provisional, 5m30s early, 7m0s provisional, 10m0s early"},
		"checkpoints":                   {alone(45*time.Minute, periodic(nil, 0, 10*time.Minute, lagtest.Tick, checkpoint)), "0s provisional, 30m0s learned late after 15m0s exported"},
		"a job":                         {alone(45*time.Minute, periodic(nil, 0, 15*time.Minute, 3*time.Minute, works)), "0s provisional, 30s early, 3m0s provisional, 30m0s learned late after 18m15s exported"},
		"declared":                      {alone(time.Minute, from(hangs)).with(lag.Policy{CommitInterval: func(string) time.Duration { return time.Hour }}), "0s declared late after 1h30m0s"},
		"a lowered threshold is enough": {alone(time.Minute, from(hangs)).with(lag.Policy{FixedStillAfter: func(string) bool { return true }}), "0s declared"},
	} {
		got := c.timeline(func(g *lag.GroupView) string {
			e := g.Topics[0].Expectation
			if (e.Provisional && g.Familiarity != lag.Learning) || (e.Basis == lag.BasisConfigured) != (g.Familiarity == lag.Declared) {
				t.Errorf("%s: an invariant is broken: %+v", reason, g)
			}
			state := []string{"early", "learned", "declared"}[g.Familiarity]
			if e.Provisional {
				state = "provisional"
			}
			if e.LateAfter > time.Minute {
				state += fmt.Sprint(" late after ", e.LateAfter)
			}
			if g.Rhythm.WithoutMembers.IsKnown() {
				state += " exported"
			}
			return state
		})
		if got != c.want {
			t.Errorf("%s: %q, want %q", reason, got, c.want)
		}
	}
}

func TestGroupsThatAReloadRevealsAreNotNew(t *testing.T) {
	for reloads, want := range map[bool]lag.Duty{false: lag.DutyUnproven, true: lag.DutyUnknown} {
		views := tracker.New(lag.Settings{Period: lagtest.Tick})
		for now := 0.0; now < 300; now += 10 {
			views.Observe(lagtest.Sample(now, nil))
		}
		if reloads {
			views.Reconfigure(lag.Settings{Period: lagtest.Tick})
		}
		if got := views.Observe(lagtest.Sample(300, lagtest.Topic(1, lagtest.Read(300, 0, 0, 9, 9, 9)), lagtest.Committed(5))).Groups[0].Duty; got != want {
			t.Errorf("reloads %t: duty %d, want %d", reloads, got, want)
		}
	}
}

func TestGroupsBehindASilentCoordinatorAreNotNew(t *testing.T) {
	for kind, want := range map[lag.MissKind]lag.Duty{lag.MissNoLeader: lag.DutyUnproven, lag.MissUnreachable: lag.DutyUnknown} {
		views := tracker.New(lag.Settings{Period: lagtest.Tick})
		for now := 0.0; now < 300; now += 10 {
			s := lagtest.Sample(now, nil)
			s.Missed = []lag.Miss{{Kind: kind}}
			views.Observe(s)
		}
		if got := views.Observe(lagtest.Sample(300, lagtest.Topic(1, lagtest.Read(300, 0, 0, 9, 9, 9)), lagtest.Committed(5))).Groups[0].Duty; got != want {
			t.Errorf("after %s: duty %d, want %d", kind, got, want)
		}
	}
}
