package alerting

import (
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
)

// reconfiguredAt is replacedAt with a policy for each of the two exporters.
func reconfiguredAt(minute float64, c *cluster, before, after condition.Policy) []*exporter {
	exporters := replacedAt(minute, c)
	exporters[0].policy, exporters[1].policy = before, after
	return exporters
}

// declaring makes the commit intervals of some exporters configured.
func declaring(exporters []*exporter, which ...int) []*exporter {
	for _, i := range which {
		exporters[i].declares = true
	}
	return exporters
}

func declared(d time.Duration) func(string) time.Duration {
	return func(string) time.Duration { return d }
}

func everyGroup(string) bool { return true }

// stopsAtFive is a group with one record to read, whose commit is late from minute 5.
func stopsAtFive(interval course) *cluster {
	return clusterOf(blue, nil, group{name: "billing", topic: "orders", members: steady(1), interval: interval,
		state: stateUntil("consuming", 5, "stopped"), rows: []row{{committed: steady(10), lag: steady(1), readable: steady(1)}}})
}

// settingStories change the exporter's settings. The rules must remember only what was learned.
var settingStories = []story{
	{
		name: "a declared commit interval is removed", minutes: 14,
		exporters: declaring(replacedAt(3, stopsAtFive(steady(1440).until(3, steady(0)))), 0),
		firing:    []firing{{"KafkaGroupStopped", billing(), 10, 14}},
	},
	{
		name: "a declared commit interval is shortened", minutes: 14,
		exporters: declaring(replacedAt(3, stopsAtFive(steady(1440).until(3, steady(0.5)))), 0, 1),
		firing:    []firing{{"KafkaGroupStopped", billing(), 10, 14}},
	},
	{
		name: "a declared commit interval replaces a learned one", minutes: 14,
		exporters: declaring(replacedAt(3, stopsAtFive(steady(15).until(3, steady(0.5)))), 1),
		firing:    []firing{{"KafkaGroupStopped", billing(), 10, 14}},
	},
	{
		name: "groups.still_after replaces a learned interval", minutes: 14,
		exporters: declaring(replacedAt(3, stopsAtFive(steady(15).until(3, steady(0)))), 1),
		firing:    []firing{{"KafkaGroupStopped", billing(), 10, 14}},
	},
	{
		name: "a group is removed from groups.commits_last_record", minutes: 14,
		exporters: reconfiguredAt(3, stopsAtFive(nil), condition.Policy{CommitsLastRecord: everyGroup}, condition.Policy{}),
		firing:    []firing{{"KafkaGroupStopped", billing(), 10, 14}},
	},
	{
		name: "a declared transaction duration is removed", minutes: 16,
		exporters: reconfiguredAt(3, sink("billing", steady(60).until(3, steady(0)), 120), condition.Policy{TransactionDuration: declared(time.Hour)}, condition.Policy{}),
		firing:    []firing{{"KafkaLSOStalled", of("topic", "orders", "partition", "0", "application", "billing"), 13, 16}},
	},
	{
		name: "a dead group is declared ephemeral, and the rules are not generated again", minutes: 23,
		exporters: reconfiguredAt(12, clusterOf(blue, nil, group{name: "billing", topic: "orders", members: steady(1).until(2, steady(0)),
			state: func(m float64) string {
				if m < 2 {
					return "consuming"
				}
				return stateUntil("stopped", 12, "inactive")(m)
			},
			rows: []row{{committed: steady(10), lag: steady(5).until(13, steady(200000))}}}), condition.Policy{}, condition.Policy{ActiveFor: time.Nanosecond}),
		firing: []firing{{"KafkaGroupStopped", billing(), 7, 16}},
	},
}
