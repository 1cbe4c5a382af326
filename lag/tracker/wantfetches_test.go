package tracker

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/internal/lagtest"
)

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
			tracker := New(lag.Settings{Period: period * time.Second, Policy: lag.Policy{FetchEarly: func(group string) lag.Limits { return limits[group] }}})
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
				tracker.Observe(s)
			}
			var topics []string
			for _, want := range tracker.WantFetches(new(sampleAt(sweeps))) {
				topics = append(topics, want.Topic)
			}
			if want := []string{"orders", "clicks"}; !slices.Equal(topics, want) {
				t.Errorf("got fetches of %v, want %v", topics, want)
			}
		})
	}
}
