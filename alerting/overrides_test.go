package alerting

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// behind returns a cluster in which a group has a backlog on orders from minute 2.
func behind(group string, offsets, seconds float64, reports ...report) *cluster {
	c, labels := having(reports...), []string{"group", group, "topic", "orders"}
	c.extra = []extra{
		{metric: "kafka_group_topic_lso_lag", labels: labels, value: offsets, when: from(2)},
		{metric: "kafka_group_topic_max_lso_lag_seconds", labels: labels, value: seconds, when: from(2)},
	}
	return c
}

// lagging is the alert of an exporter that has the default objective.
func lagging(group string) report {
	return report{kind: condition.LagSeconds, Subject: condition.Subject{Group: group, Topic: "orders"}, from: 2, to: forever, dueAfter: 5}
}

// ordinaryTransaction is a cluster whose exporter has the condition of a stall, but no alert.
func ordinaryTransaction() *cluster {
	c := having()
	c.extra = []extra{{"kafka_condition_seconds", []string{
		"condition", "stalled", "topic", "orders", "partition", "0", "application", "billing", "verdict", "ongoing",
		"group", "", "broker", "", "episode", "", "transactional_id", "", "deadline", "", "detail", "", "topic_id", "",
	}, 200, from(3)}}
	return c
}

// slowStop is a stop from minute 0. Its group's cadence adds three minutes to the default threshold.
var slowStop = stop(0, forever).with(func(r *report) { r.dueAfter = 8 })

// overrideStories give settings only to the rules. The exporters have the defaults. Times are minutes.
var overrideStories = []story{
	{
		name: "the rules lower thresholds", minutes: 8, settings: []string{"ALERTS_STALLED=3m", "ALERTS_GROUP_STOPPED=1m"},
		exporters: []*exporter{watched(having(stall(2, forever), slowStop))},
		firing:    []firing{{"KafkaLSOStalled", stalledPartitionLabels(), 6, 8}, {"KafkaGroupStopped", billing(), 4, 8}},
	},
	{
		name: "a lowered threshold applies to a transaction that the exporter finds ordinary", minutes: 6, settings: []string{"ALERTS_STALLED=3m"},
		exporters: []*exporter{watched(ordinaryTransaction())},
		firing:    []firing{{"KafkaLSOStalled", stalledPartitionLabels(), 3, 6}},
	},
	{
		name: "the rules raise thresholds", minutes: 18, settings: []string{"ALERTS_STALLED=15m", "ALERTS_GROUP_STOPPED=10m"},
		exporters: []*exporter{watched(having(stall(2, forever), slowStop))},
		firing:    []firing{{"KafkaLSOStalled", stalledPartitionLabels(), 17, 18}, {"KafkaGroupStopped", billing(), 13, 18}},
	},
	{
		name: "the first objective that matches applies", minutes: 10, settings: []string{"ALERTS_GROUP_LAG=batch-.* - -,bill.*$ 1000 1h,.* 10 1m"},
		exporters: []*exporter{
			watched(behind("billing", 2000, 900, lagging("billing"))),
			{of: behind("batch-1", 2000, 900, lagging("batch-1")), instance: "b:10308"},
		},
		firing: []firing{{"KafkaGroupLSOLagOffsets", objectiveOf(billing(), "bill.*$ 1000 1h"), 7, 10}},
	},
	{
		name: "the default objective stays with the exporter", minutes: 10, settings: []string{"ALERTS_GROUP_LAG=other 10 1m,.* 100000 10m"},
		exporters: []*exporter{watched(behind("billing", 2000, 900, lagging("billing"))), {of: behind("hourly", 2000, 900), instance: "b:10308"}},
		firing:    []firing{{"KafkaGroupLSOLagSeconds", objectiveOf(billing(), ".* 100000 10m"), 7, 10}},
	},
	{
		name: "a group that matches no entry has the default objective", minutes: 10, settings: []string{"ALERTS_GROUP_LAG=other 10 1m"},
		exporters: []*exporter{watched(behind("billing", 2000, 900, lagging("billing")))},
		firing:    []firing{{"KafkaGroupLSOLagSeconds", objectiveOf(billing(), ".* 100000 10m"), 7, 10}},
	},
	{
		name: "an entry for all groups turns the default objective off", minutes: 10, settings: []string{"ALERTS_GROUP_LAG=other 10 1m,.* - -"},
		exporters: []*exporter{watched(behind("billing", 2000, 900, lagging("billing")))},
	},
	{
		name: "an empty list of objectives turns the lag alerts off", minutes: 10, settings: []string{"ALERTS_GROUP_LAG="},
		exporters: []*exporter{watched(behind("billing", 2000, 900, lagging("billing")))},
	},
}

// kubectl apply stores a resource in an annotation of at most 256 KiB. A quarter of that is left for JSON's escapes.
func TestAnObjectiveAddsOneLine(t *testing.T) {
	rules := func(objectives int) string {
		var list []string
		for i := range objectives {
			list = append(list, fmt.Sprintf("team-%d-.* 1000 5m", i))
		}
		return string(PrometheusRules(All("", (&story{settings: []string{"ALERTS_GROUP_LAG=" + strings.Join(list, ",")}}).config(t).Alerts)))
	}
	one, many := rules(1), rules(201)
	if added := strings.Count(many, "\n") - strings.Count(one, "\n"); added != 200 || len(many) > 192<<10 {
		t.Errorf("200 objectives add %d lines, and the file has %d bytes", added, len(many))
	}
}
