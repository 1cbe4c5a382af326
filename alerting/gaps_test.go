package alerting

import "math"

// withGaps is a state that is missing in every third minute.
func withGaps(state string) func(float64) string {
	return func(m float64) string {
		if math.Mod(m, 3) >= 2 {
			return ""
		}
		return state
	}
}

// stateUntil changes from one state to another at a minute.
func stateUntil(first string, minute float64, then string) func(float64) string {
	return func(m float64) string {
		if m < minute {
			return first
		}
		return then
	}
}

// gapStories cover missing data and the history that Prometheus keeps for the
// exporter.
var gapStories = []story{
	{
		name: "gaps do not delay alerts about groups", minutes: 12,
		exporters: []*exporter{watched(clusterOf(blue, nil,
			group{name: "billing", topic: "orders", members: steady(1), state: withGaps("stopped")},
			group{name: "mirrored", topic: "orders", members: steady(1), state: withGaps("ahead")},
			group{name: "late", topic: "orders", members: steady(1), state: withGaps("lost")}))},
		firing: []firing{
			{"KafkaGroupStopped", billing(), 6, 12},
			{"KafkaGroupCommitsAhead", of("group", "mirrored", "topic", "orders"), 6, 12},
			{"KafkaGroupCommitsLost", of("group", "late", "topic", "orders"), 6, 12},
		},
	},
	{
		name: "a group that is deleted while its alert is pending", minutes: 10,
		exporters: []*exporter{watched(clusterOf(blue, nil, group{name: "billing", topic: "orders", state: stateUntil("stopped", 2, "")}))},
	},
	{
		name: "failed scrapes do not delay alerts about the exporter", minutes: 12,
		exporters: []*exporter{{
			of: clusterOf(blue, nil), instance: "a:10308", incomplete: always, misread: always,
			up: func(m float64) bool { return math.Mod(m, 3) < 2 },
		}},
		firing: []firing{{"LSOExporterBlind", of(), 5, 12}, {"LSOExporterReloadFailed", exporterA(), 10, 12}},
	},
	{
		name: "a young job without members dies, and a console consumer leaves", minutes: 80,
		exporters: []*exporter{watched(clusterOf(blue, nil,
			group{name: "billing", topic: "orders", members: steady(0), state: stateUntil("caught_up", 2.5, "inactive"),
				rows: []row{{committed: growing(0, 60).until(1.5, steady(90)), lag: steady(0).until(2, steady(500))}}},
			group{name: "console-consumer-4711", topic: "orders", members: steady(1).until(1.5, steady(0)), state: stateUntil("caught_up", 2.5, "inactive"),
				rows: []row{{committed: steady(90), lag: steady(0).until(2, steady(500))}}}))},
		firing: []firing{{"KafkaGroupStopped", billing(), 8, 80}},
	},
	{
		name: "a restarted exporter does not know that only aborted records expired", minutes: 12,
		exporters: func() []*exporter {
			return replacedAt(2, clusterOf(blue, nil,
				group{name: "billing", topic: "orders", members: steady(1), state: stateUntil("caught_up", 4, "lost"), emptyLoss: between(0, 2)}))
		}(),
	},
	{
		name: "a group without members dies before its exporter is replaced", minutes: 30,
		exporters: replacedAt(6, clusterOf(blue, nil, group{name: "billing", topic: "orders", members: steady(1).until(2, steady(0)),
			state: stateUntil("consuming", 3, "inactive"), rows: []row{{committed: steady(10), lag: steady(50), readable: steady(50)}}})),
		firing: []firing{{"KafkaGroupStopped", billing(), 8, 30}},
	},
	{
		name: "a new exporter has not learned that a group commits every ten minutes", minutes: 30,
		exporters: replacedAt(3, clusterOf(blue, nil, group{name: "billing", topic: "orders", members: steady(1),
			interval: steady(10).until(3, steady(0)), state: stateUntil("consuming", 5, "stopped")})),
		firing: []firing{{"KafkaGroupStopped", billing(), 24, 30}},
	},
	{
		name: "a pending commit and a stuck coordinator outlast their exporter", minutes: 30,
		exporters: replacedAt(12, &cluster{name: blue, completing: completingFrom(0), groups: []group{
			{name: "billing", topic: "orders", members: steady(1), state: inState("caught_up"), rows: []row{{committed: steady(4), lag: steady(0), pended: always}}},
		}}),
		firing: []firing{
			{"KafkaGroupOffsetCommitPending", of("group", "billing", "topic", "orders", "partition", "0"), 6, 30},
			{"KafkaCoordinatorCompleting", of("broker", "2"), 6, 30},
		},
	},
	{
		name: "an exporter of an earlier release", minutes: 6,
		exporters: []*exporter{{of: clusterOf(blue, []partition{busy(0)}), instance: "a:10308", without: []string{"lso_exporter_conditions_info", "kafka_condition"}}},
		firing:    []firing{{"LSOExporterOutdated", exporterA(), 5, 6}},
	},
	{
		name: "a filter that selects no topic", minutes: 6,
		exporters: []*exporter{{of: clusterOf(blue, nil), instance: "a:10308", selectsNo: "topics"}},
		firing: []firing{
			{"LSOExporterBlind", of(), 5, 6},
			{"LSOExporterSelectsNothing", of("job", "lso-exporter", "selection", "topics"), 5, 6},
		},
	},
	{
		name: "a sidecar that starts before its consumer", minutes: 4, settings: []string{"ALERTS_EXPORTER_DOWN=1m"},
		exporters: []*exporter{
			{of: clusterOf(blue, nil), instance: "a:10308", selectsNo: "scope", up: between(0, 0.5), removed: true},
			{of: clusterOf(blue, []partition{idle("orders", 0)}), instance: "a:10308", up: from(0.5), removed: true},
		},
	},
	{
		name: "one idle sidecar", minutes: 6,
		exporters: []*exporter{
			{of: clusterOf(blue, nil), instance: "a:10308", selectsNo: "scope"},
			{of: clusterOf(blue, []partition{idle("orders", 0)}), instance: "b:10308"},
		},
	},
	{
		name: "an exporter that has adapted to a slow cluster is stale later", minutes: 9,
		exporters: []*exporter{{
			of: &cluster{name: blue, extra: []extra{{"lso_exporter_sweep_interval_seconds", nil, steady(120)}}}, instance: "a:10308", frozen: always,
		}},
		firing: []firing{{"LSOExporterStale", exporterA(), 8, 9}},
	},
}
