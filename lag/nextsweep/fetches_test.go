package nextsweep_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// A Fetch request can name a partition only once, so each sweep serves one position.
func TestOtherGroupsDoNotDelayALiveOne(t *testing.T) {
	for _, othersHaveMembers := range []int{0, 1} {
		groups := make([]lag.Group, 301)
		for i := range groups {
			groups[i] = lagtest.Committed(lag.Offset(i + 1))
			groups[i].Name, groups[i].Members = fmt.Sprintf("g%03d", i), lag.KnownInt(othersHaveMembers)
		}
		groups[150].Members = lag.KnownInt(1)
		views := tracker.New(lag.Settings{Period: lagtest.Tick})
		var view *lag.View
		for now := 0.0; now <= 60; now += 10 {
			s := lagtest.Sample(now, lagtest.Topic(1, lagtest.Read(now, 0, 0, 500, 500, 500)), groups...)
			if wants := views.WantFetches(&s); len(wants) > 0 {
				if from := wants[0].From; othersHaveMembers == 0 && from != 151 {
					t.Errorf("first fetch from %d, want the live group's position", from)
				}
				s.Topics[0].Partitions[0].Fetches = []lag.Fetch{{From: wants[0].From, Until: wants[0].From + 1, Committed: 1, All: 1}}
			}
			view = views.Observe(s)
		}
		if got := view.Groups[150].Topics[0].State; got != lag.StateStopped {
			t.Errorf("others with %d members: %s after a minute, want stopped", othersHaveMembers, got)
		}
	}
}

// Fetch is used only for stopped groups and stalled partitions, only below the
// LSO, and never twice for the same range.
func TestWantFetches(t *testing.T) {
	group := func(name string, offsets ...lag.Offset) lag.Group {
		g := lagtest.Committed(offsets...)
		g.Name, g.Members = name, lag.KnownInt(1)
		return g
	}
	for _, c := range []struct {
		reason  string
		sweeps  int // before, thirty seconds apart
		fetched []lag.Fetch
		lso     lag.Offset
		groups  []lag.Group
		want    string
	}{
		{"nothing is stalled in the first sweep", 0, nil, 9, []lag.Group{group("g", 5)}, "[]"},
		{"still", 2, nil, 9, []lag.Group{group("g", 5)}, "[{t 0 5 false false true}]"},
		{"caught up", 2, nil, 9, []lag.Group{group("g", 9)}, "[]"},
		{"committed below the log start, which is the high watermark", 2, nil, 2, []lag.Group{group("g", 1)}, "[]"},
		{"two groups at one position are one fetch, the highest first", 2, nil, 9, []lag.Group{group("g", 5), group("h", 3), group("i", 5)}, "[{t 0 5 false false true} {t 0 3 false false true}]"},
		{"known data is not requested again", 2, []lag.Fetch{{From: 5, Until: 9, Committed: 4, All: 4}}, 9, []lag.Group{group("g", 5)}, "[]"},
		{"a record was seen, and the rest exceeds one response", 2, []lag.Fetch{{From: 5, Until: 6, Committed: 1, All: 1}}, 9, []lag.Group{group("g", 5)}, "[]"},
		{"a part was seen without a record", 2, []lag.Fetch{{From: 5, Until: 6}}, 9, []lag.Group{group("g", 5)}, "[{t 0 6 false false true}]"},
		{"the batch was larger than the response", 2, []lag.Fetch{{From: 5, Until: 5, Large: true}}, 9, []lag.Group{group("g", 5)}, "[{t 0 5 true false true}]"},
		{"refused", 2, []lag.Fetch{{From: 5, Until: 5, Failed: lag.MissUnauthorized}}, 9, []lag.Group{group("g", 5)}, "[]"},
		{"the leader did not respond", 2, []lag.Fetch{{From: 5, Until: 5, Failed: lag.MissTimeout}}, 9, []lag.Group{group("g", 5)}, "[{t 0 5 false false true}]"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			views := tracker.New(lag.Settings{Period: 30 * time.Second})
			sampleAt := func(i int) lag.Sample {
				p := lagtest.Read(float64(30*i), 0, 2, c.lso, c.lso, c.lso)
				return lagtest.Sample(float64(30*i), lagtest.Topic(1, p), c.groups...)
			}
			for i := range c.sweeps {
				s := sampleAt(i)
				s.Topics[0].Partitions[0].Fetches = c.fetched
				views.Observe(s)
			}
			s := sampleAt(c.sweeps)
			if got := fmt.Sprint(views.WantFetches(&s)); got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}

	t.Run("a group that moves on a partition that is stalled", func(t *testing.T) {
		views := tracker.New(lag.Settings{Period: lagtest.Tick})
		for i, want := range []string{"[]", "[{t 0 6 false false true}]", "[{t 0 7 false false true}]"} {
			s := lagtest.Sample(float64(10*i), lagtest.Topic(1, lagtest.Read(float64(10*i), 0, 0, 9, 20, 20)), group("g", lag.Offset(5+i)))
			if got := fmt.Sprint(views.WantFetches(&s)); got != want {
				t.Errorf("sweep %d: %s, want %s", i, got, want)
			}
			views.Observe(s)
		}
	})
}

// A sweep has room for only so many fetches. A healthy group that is fetched early, and that commits every
// other sweep, has a new first fetch for each of its partitions again and again.
func TestAnEarlyFetchDelaysNoOther(t *testing.T) {
	const period = 10 // seconds
	for name, fetched := range map[string][]lag.Fetch{
		"the first fetch of a late group":  nil,
		"a fetch that continues the first": {{From: 5, Until: 6}},
	} {
		t.Run(name, func(t *testing.T) {
			limits := map[string]lag.Limits{"healthy": {Offsets: 1}}
			views := tracker.New(lag.Settings{Period: period * time.Second, Policy: lag.Policy{FetchEarly: func(group string) lag.Limits { return limits[group] }}})
			reader := func(name, topic string, offset lag.Offset) lag.Group {
				g := lagtest.GroupOf(lag.TopicCommits{Topic: topic, Partitions: lagtest.Commits(offset)})
				g.Name, g.Members = name, lag.KnownInt(1)
				return g
			}
			sampleAt := func(sweep int) lag.Sample {
				at := float64(period * sweep)
				topics := []lag.Topic{lagtest.Named("clicks", 1, lagtest.Read(at, 0, 0, 90, 90, 90)), lagtest.Named("orders", 2, lagtest.Read(at, 0, 0, 9, 9, 9))}
				return lagtest.Sample(at, topics, reader("healthy", "clicks", lag.Offset(sweep/2)), reader("late", "orders", 5))
			}
			const sweeps = 9
			for sweep := range sweeps {
				s := sampleAt(sweep)
				if sweep == sweeps-1 {
					s.Topics[1].Partitions[0].Fetches = fetched
				}
				views.Observe(s)
			}
			var topics []string
			for _, want := range views.WantFetches(new(sampleAt(sweeps))) {
				topics = append(topics, want.Topic)
			}
			if want := []string{"orders", "clicks"}; !slices.Equal(topics, want) {
				t.Errorf("got fetches of %v, want %v", topics, want)
			}
		})
	}
}
