package tracker

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/internal/lagtest"
)

func TestCommitIntervalIsLearned(t *testing.T) {
	for _, c := range []struct {
		reason string
		cycles []int // seconds between commits
		idle   bool  // there is nothing to read between commits
		wait   int   // if set, the first cycle has something to read only in its last seconds
		crawls bool  // each commit reads one record of a large backlog
		want   time.Duration
	}{
		{reason: "nothing before a whole cycle"},
		{reason: "one cycle may be an outage", cycles: []int{600}},
		{reason: "two cycles", cycles: []int{600, 600}, want: 10 * time.Minute},
		{reason: "an outage", cycles: append(slices.Repeat([]int{30}, 80), 900), want: 30 * time.Second},
		{reason: "a new rhythm after a day of the old one", cycles: append(slices.Repeat([]int{30}, 2880), 900, 900, 900), want: 15 * time.Minute},
		{reason: "two outages, long ago", cycles: append([]int{900, 900}, slices.Repeat([]int{30}, 600)...), want: 30 * time.Second},
		{reason: "a crash loop", cycles: []int{600, 600, 600}, crawls: true},
		{reason: "cycles of over an hour", cycles: []int{4200, 4200, 4200}, want: 70 * time.Minute},
		{reason: "an extra commit at a savepoint", cycles: []int{600, 600, 100}, want: 10 * time.Minute},
		{reason: "one commit after a long idle time", cycles: []int{1800}, idle: true, want: lagtest.Tick},
		{reason: "a prompt consumer of rare records", cycles: []int{600, 600}, idle: true, want: lagtest.Tick},
		{reason: "a slow consumer whose first record came late", cycles: []int{480, 480, 480}, wait: 30, want: 8 * time.Minute},
	} {
		tracker, now := New(lag.Settings{Period: lagtest.Tick}), 0
		var view *lag.View
		for offset, cycle := range slices.Concat([]int{10}, c.cycles, []int{10}) {
			for until := now + cycle; now < until; now += 10 {
				end := lag.Offset(offset + 1)
				if c.crawls {
					end = 1000
				}
				if c.idle || (c.wait > 0 && offset <= 1 && (offset == 0 || until-now > c.wait)) {
					end = lag.Offset(offset)
				}
				view = tracker.Observe(lagtest.Sample(float64(now), lagtest.Topic(1, lagtest.Read(float64(now), 0, 0, end, end, end)), lagtest.Committed(lag.Offset(offset))))
			}
		}
		if got := view.Groups[0].CommitInterval; got != lag.Positive(c.want) {
			t.Errorf("%s: %v, want %v", c.reason, got.OrZero(), c.want)
		}
	}
}

func TestPolicyForGroups(t *testing.T) {
	record := []lag.Fetch{{From: 5, Until: 6, Committed: 1, All: 1}}
	for name, c := range map[string]struct {
		policy lag.Policy
		want   string
	}{
		"its member left":    {lag.Policy{}, "stopped"},
		"a console consumer": {lag.Policy{Ephemeral: func(string) bool { return true }}, "inactive"},
		"an hourly job":      {lag.Policy{CommitInterval: func(string) time.Duration { return time.Hour }}, "consuming"},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, New(lag.Settings{Period: time.Minute, Policy: c.policy}), []groupReading{
				{seconds: 0, committed: 5, lso: 5, hwm: 5, members: 1, want: "caught_up"},
				{seconds: 10, committed: 5, lso: 9, hwm: 9, want: "consuming"},
				{seconds: 70, committed: 5, lso: 9, hwm: 9, fetched: record, want: c.want},
			})
		})
	}
}

// A Fetch request can name a partition only once, so each sweep serves one position.
func TestOtherGroupsDoNotDelayALiveOne(t *testing.T) {
	for _, othersHaveMembers := range []int{0, 1} {
		groups := make([]lag.Group, 301)
		for i := range groups {
			groups[i] = lagtest.Committed(lag.Offset(i + 1))
			groups[i].Name, groups[i].Members = fmt.Sprintf("g%03d", i), lag.KnownInt(othersHaveMembers)
		}
		groups[150].Members = lag.KnownInt(1)
		tracker := New(lag.Settings{Period: lagtest.Tick})
		var view *lag.View
		for now := 0.0; now <= 60; now += 10 {
			s := lagtest.Sample(now, lagtest.Topic(1, lagtest.Read(now, 0, 0, 500, 500, 500)), groups...)
			if wants := tracker.WantFetches(&s); len(wants) > 0 {
				if from := wants[0].From; othersHaveMembers == 0 && from != 151 {
					t.Errorf("first fetch from %d, want the live group's position", from)
				}
				s.Topics[0].Partitions[0].Fetches = []lag.Fetch{{From: wants[0].From, Until: wants[0].From + 1, Committed: 1, All: 1}}
			}
			view = tracker.Observe(s)
		}
		if got := view.Groups[150].Topics[0].State; got != lag.StateStopped {
			t.Errorf("others with %d members: %s after a minute, want stopped", othersHaveMembers, got)
		}
	}
}

func TestReadableLagResumes(t *testing.T) {
	play(t, New(lag.Settings{Period: time.Minute}), []groupReading{
		{seconds: 0, committed: 5, lso: 90, hwm: 90, members: 1, fetched: []lag.Fetch{{From: 5, Until: 50, All: 45}}, want: "undetermined"},
		{seconds: 60, committed: 5, lso: 90, hwm: 90, members: 1, fetched: []lag.Fetch{{From: 50, Until: 90, Committed: 2, All: 39}}, want: "stopped readable 2"},
		{seconds: 70, committed: 5, lso: 93, hwm: 93, members: 1, fetched: []lag.Fetch{{From: 90, Until: 93, Committed: 3, All: 3}}, want: "stopped readable 5"},
	})
}
