package alerting

import (
	"fmt"
	"slices"
)

// stopping returns the stops of some groups, a few seconds apart, and the alerts that they raise in
// the minute first and later.
func stopping(prefix string, groups int, from, to, apart float64, last int, labels ...string) (reports []report, alerts []firing) {
	for i := range groups {
		name, start := fmt.Sprint(prefix, i), from+float64(i)*apart
		reports = append(reports, stop(start, to).with(func(r *report) { r.Group = name }))
		due := int(start + 5.99)
		alerts = append(alerts, firing{"KafkaGroupStopped", of(append([]string{"group", name, "topic", "orders"}, labels...)...), due, last})
	}
	return reports, alerts
}

var massStopStories = []story{
	func() story {
		reports, alerts := stopping("app-", massStop-1, 2, forever, 0, 8)
		return story{name: "nine groups are no mass stop", minutes: 8, exporters: []*exporter{watched(having(reports...))}, firing: alerts}
	}(),
	func() story {
		reports, alerts := stopping("app-", 15, 2, 12, 0.2, 16, massLabel, "true")
		return story{
			name: "a mass stop counts groups that stop within three minutes from the first, and ends after them", minutes: 22,
			exporters: []*exporter{watched(having(reports...))}, firing: append(alerts, firing{"KafkaGroupMassStop", of(), 7, 18}),
			borderline: "app-0", // due 42 s after the tenth group is counted
		}
	}(),
	func() story {
		reports, alerts := stopping("app-", massStop, 4, forever, 0, 15, massLabel, "true")
		earlier := stop(0, forever).with(func(r *report) { r.Group = "earlier" })
		return story{
			name: "a mass stop counts neither an earlier stop nor a later one", minutes: 15,
			exporters: []*exporter{watched(having(append(reports, earlier, stop(8, forever))...))},
			firing: append(alerts, firing{"KafkaGroupMassStop", of(), 9, 15},
				firing{"KafkaGroupStopped", of("group", "earlier", "topic", "orders"), 5, 15}, firing{"KafkaGroupStopped", billing(), 13, 15}),
			borderline: "billing", // due 90 s after the others are no longer counted
		}
	}(),
	func() story {
		retired, old := stopping("retired-", massStop, 0, forever, 0, 26, massLabel, "true")
		failed, later := stopping("app-", massStop, 20, forever, 0, 26)
		return story{
			name: "an old mass stop does not hide a new one", minutes: 26, exporters: []*exporter{watched(having(slices.Concat(retired, failed)...))},
			firing: slices.Concat(old, later, []firing{{"KafkaGroupMassStop", of(), 5, 26}}),
		}
	}(),
}
