package alerting

import (
	"maps"

	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// ofTeam returns a report of an exporter that has an entry for the application billing.
func (r report) ofTeam(team string) report {
	r.team = team
	if r.Group != "" {
		r.application = "billing"
	}
	return r
}

// owned adds the labels of the application billing.
func owned(l map[string]string, team string) map[string]string {
	maps.Copy(l, map[string]string{"application": "billing", "team": team})
	return l
}

// teamStories cover the labels that come from an entry of applications.
var teamStories = []story{
	func() story {
		reports, alerts := everyAlert()
		for i, r := range reports {
			if r.kind.Level == condition.Broker || r.kind.Level == condition.Cluster {
				continue
			}
			reports[i], alerts[i].labels["team"] = r.ofTeam("payments"), "payments"
			if r.Group != "" {
				alerts[i].labels["application"] = "billing"
			}
		}
		return story{name: "every alert on an application has its team", minutes: 4, settings: []string{"ALERTS_KEEP_FIRING=0s"}, exporters: []*exporter{watched(having(reports...))}, firing: alerts}
	}(),
	{
		name: "an open alert keeps its team, and the next one has the new team", minutes: 22,
		exporters: []*exporter{watched(having(hang(1, 4).ofTeam("payments"), hang(4, 10).ofTeam("finance"), hang(20, forever).ofTeam("finance")))},
		firing: []firing{
			{"KafkaTransactionHanging", owned(orders0(), "payments"), 1, 14}, {"KafkaTransactionHanging", owned(orders0(), "finance"), 20, 22},
		},
	},
	{
		name: "a new entry does not change an open alert", minutes: 18,
		exporters: []*exporter{watched(having(stop(0, 8), stop(8, forever).ofTeam("payments").with(func(r *report) { r.dueAfter = 0 })))},
		firing:    []firing{{"KafkaGroupStopped", billing(), 5, 18}},
	},
	{
		name: "the team comes from any exporter that has the entry", minutes: 3,
		exporters: []*exporter{
			watched(having(hang(1, forever).ofTeam("payments"))),
			{of: having(hang(1, forever).with(func(r *report) { r.writes = true })), instance: "billing-0", workload: "shop/billing"},
		},
		firing: []firing{{"KafkaTransactionHanging", owned(of("topic", "orders", "partition", "0", "namespace", "shop"), "payments"), 1, 3}},
	},
	{
		name: "the label team of a target is not the team of an alert", minutes: 6,
		exporters: []*exporter{watched(having(hang(1, forever).ofTeam("payments"), stop(0, forever))).with(func(e *exporter) {
			e.targetLabels = map[string]string{"team": "platform"}
		})},
		firing: []firing{{"KafkaTransactionHanging", owned(orders0(), "payments"), 1, 6}, {"KafkaGroupStopped", billing(), 5, 6}},
	},
	func() story {
		reports, alerts := stopping("app-", massStop, 0, forever, 0, 7, massLabel, "true", "application", "billing", "team", "payments")
		for i, r := range reports {
			reports[i] = r.ofTeam("payments")
		}
		return story{
			name: "the stops of a mass stop have their team", minutes: 7,
			exporters: []*exporter{watched(having(reports...))}, firing: append(alerts, firing{"KafkaGroupMassStop", of(), 5, 7}),
		}
	}(),
	{
		name: "a stop stands for a stall that began with it, and that another exporter reports", minutes: 13,
		exporters: []*exporter{watched(having(stop(2, forever).ofTeam("payments"))), {of: having(stall(1, forever)), instance: "b:10308"}},
		firing:    []firing{{"KafkaGroupStopped", owned(billing(), "payments"), 7, 13}},
	},
	{
		name: "an old stop does not hide a new stall of its application", minutes: 18,
		exporters: []*exporter{watched(having(stop(0, forever).ofTeam("payments"), stall(6, forever).ofTeam("payments")))},
		firing:    []firing{{"KafkaGroupStopped", owned(billing(), "payments"), 5, 18}, {"KafkaLSOStalled", owned(orders0(), "payments"), 16, 18}},
	},
}
