package alerting

import (
	"fmt"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// replacedAt returns an exporter, and the one in another pod that replaces it a minute later.
func replacedAt(minute float64, before, after *cluster) []*exporter {
	return []*exporter{
		{of: before, instance: "a:10308", up: between(0, minute), removed: true},
		{of: after, instance: "b:10308", up: from(minute + 1), removed: true},
	}
}

// knowing returns a cluster whose exporter has a limit for the group billing.
func knowing(limit float64, declared bool) *cluster {
	c := having()
	c.limits = []knownLimit{{"members/billing", handover.Limit{DueAfter: minutes(limit), Group: "billing", Declared: declared}}}
	return c
}

// with adds a report to a cluster.
func (c *cluster) with(r report) *cluster {
	c.reports = append(c.reports, r)
	return c
}

// unlearnedStop is a stop of a group that its exporter has not seen working.
func unlearnedStop(from, dueAfter float64) report {
	return stop(from, forever).with(func(r *report) { r.dueAfter, r.unlearned = dueAfter, "members/billing" })
}

const billingPause = "pause/members/orders/billing"

// knowingPause returns a cluster whose exporter started in some hour, and has a limit on the pause of billing.
func knowingPause(limit float64, hour int64) *cluster {
	c := knowing(5, false)
	c.limits = append(c.limits, knownLimit{billingPause, handover.Limit{DueAfter: minutes(limit), Group: "billing", Started: time.Unix(hour*3600, 0)}})
	return c
}

// afterPause returns three exporters in a row. The first allows billing a pause of 15 minutes. The third finds
// the group prompt, and sees it stop at minute 8.
func afterPause(second *cluster) []*exporter {
	return []*exporter{
		{of: knowingPause(15, 1), instance: "a:10308", up: between(0, 3), removed: true},
		{of: second, instance: "b:10308", up: between(3, 6), removed: true},
		{of: knowing(5, false).with(stop(8, forever).with(func(r *report) { r.pause = billingPause })), instance: "c:10308", up: from(6), removed: true},
	}
}

// memoryStories cover what the rules add for a new exporter.
var memoryStories = []story{
	{
		name: "a shorter pause does not replace a remembered one", minutes: 24,
		exporters: afterPause(knowingPause(10, 2)),
		firing:    []firing{{"KafkaGroupStopped", billing(), 23, 24}},
	},
	{
		name: "an exporter withdraws its own pause", minutes: 14,
		exporters: afterPause(knowingPause(0, 1)),
		firing:    []firing{{"KafkaGroupStopped", billing(), 13, 14}},
	},
	{
		name: "a mature exporter ends a remembered pause", minutes: 14,
		exporters: func() []*exporter {
			c := knowing(5, false)
			c.limits[0].Mature = true
			return afterPause(c)
		}(),
		firing: []firing{{"KafkaGroupStopped", billing(), 13, 14}},
	},
	{
		name: "a wait continues through a restart", minutes: 14,
		exporters: replacedAt(4, having(unknownStall(2, forever), stop(2, forever)), having(unknownStall(2, forever), stop(2, forever))),
		firing:    []firing{{"KafkaLSOStalled", orders0(), 12, 14}, {"KafkaGroupStopped", billing(), 7, 14}},
	},
	{
		name: "a pod that is replaced every three minutes pages", minutes: 12,
		exporters: rollouts("billing", func(e *exporter, running present) { e.of, e.up = having(stop(1, forever)), running }),
		firing:    []firing{{"KafkaGroupStopped", inShop(billing()), 6, 12}},
	},
	{
		name: "a wait at another offset starts again", minutes: 12,
		exporters: replacedAt(4, having(stop(2, forever)), having(stop(2, forever).with(func(r *report) { r.episode = "0@11" }))),
		firing:    []firing{{"KafkaGroupStopped", billing(), 10, 12}},
	},
	{
		name: "a firing alert continues although the new exporter cannot decide it", minutes: 30,
		exporters: replacedAt(8, having(stop(0, forever)), having(stop(11, 20).with(func(r *report) { r.dueAfter, r.episode = undecided, "" }))),
		firing:    []firing{{"KafkaGroupStopped", billing(), 5, 24}},
	},
	{
		name: "a slow group's usual wait does not continue its alert", minutes: 33,
		exporters: replacedAt(22, knowing(20, false).with(stop(0, forever).with(func(r *report) { r.dueAfter = 20 })),
			having(unlearnedStop(24, 94).with(func(r *report) { r.episode = "0@11" }))),
		firing: []firing{{"KafkaGroupStopped", billing(), 20, 27}},
	},
	{
		name: "the alert of an application continues through a restart", minutes: 20,
		exporters: func() []*exporter {
			c := having(report{kind: condition.Fencing, Subject: condition.Subject{Application: "billing"}, to: forever, dueAfter: 9})
			return replacedAt(10, c, c)
		}(),
		firing: []firing{{"KafkaProducersFencing", of("application", "billing"), 9, 20}},
	},
	{
		name: "a remembered limit is shorter than the new exporter's", minutes: 14,
		exporters: replacedAt(3, knowing(5, false), having(unlearnedStop(6, 94))),
		firing:    []firing{{"KafkaGroupStopped", billing(), 11, 14}},
	},
	{
		name: "a remembered limit is longer than the new exporter's", minutes: 22,
		exporters: replacedAt(3, knowing(15, false), having(unlearnedStop(6, 5))),
		firing:    []firing{{"KafkaGroupStopped", billing(), 21, 22}},
	},
	{
		name: "a remembered limit decides what the new exporter cannot", minutes: 14,
		exporters: replacedAt(3, knowing(5, false), having(unlearnedStop(6, undecided))),
		firing:    []firing{{"KafkaGroupStopped", billing(), 11, 14}},
	},
	{
		name: "an exporter that has learned the group takes precedence", minutes: 14,
		exporters: replacedAt(3, knowing(65, false), having(stop(6, forever))),
		firing:    []firing{{"KafkaGroupStopped", billing(), 11, 14}},
	},
	{
		name: "a newer limit replaces a remembered one", minutes: 16,
		exporters: []*exporter{
			{of: knowing(65, false), instance: "a:10308", up: between(0, 3), removed: true},
			{of: knowing(5, false), instance: "b:10308", up: between(3, 6), removed: true},
			{of: having(unlearnedStop(8, 94)), instance: "c:10308", up: from(6), removed: true},
		},
		firing: []firing{{"KafkaGroupStopped", billing(), 13, 16}},
	},
	{
		name: "an interval that one exporter declares decides for a sidecar without it", minutes: 8,
		exporters: []*exporter{watched(knowing(5, true)), sidecarOf("billing", "billing-0", having(unlearnedStop(1, 94)))},
		firing:    []firing{{"KafkaGroupStopped", inShop(billing()), 6, 8}},
	},
	{
		name: "a new exporter finds a slow application's transaction due at once", minutes: 16,
		exporters: func() []*exporter {
			before := having()
			before.limits = []knownLimit{{"stalled/billing", handover.Limit{DueAfter: 15 * time.Minute, Application: "billing"}}}
			return replacedAt(11, before, having(stall(0, forever).with(func(r *report) { r.unlearned = "stalled/billing" })))
		}(),
		firing: []firing{{"KafkaLSOStalled", stalledPartitionLabels(), 15, 16}},
	},
	{
		name: "a withdrawn limit leaves the verdict to the new exporter", minutes: 14,
		exporters: replacedAt(3, knowing(handover.Withdrawn.Minutes(), false), having(unlearnedStop(6, 5))),
		firing:    []firing{{"KafkaGroupStopped", billing(), 11, 14}},
	},
	{
		name: "a report without an episode interrupts a wait", minutes: 14,
		exporters: replacedAt(7, having(stop(0, 3), stop(3, forever).with(func(r *report) { r.episode = "" })), having(stop(0, forever))),
		firing:    []firing{{"KafkaGroupStopped", billing(), 13, 14}},
	},
	{
		name: "without an episode, one exporter's age does not meet another's threshold", minutes: 12,
		exporters: []*exporter{
			watched(having(stop(0, forever).with(func(r *report) { r.episode, r.dueAfter = "", 20 }))),
			{of: having(stop(6, forever).with(func(r *report) { r.episode = "" })), instance: "b:10308"},
		},
		firing: []firing{{"KafkaGroupStopped", billing(), 11, 12}},
	},
	{
		name: "a declared interval ends with its exporter", minutes: 14,
		exporters: replacedAt(3, knowing(1440, true), having(unlearnedStop(6, 5))),
		firing:    []firing{{"KafkaGroupStopped", billing(), 11, 14}},
	},
}

// A cluster's only exporter has a page and three limits, and is then removed for good. Another exporter
// of that job has the group of one limit.
func TestWhatIsRememberedExpires(t *testing.T) {
	promtool.Require(t)
	const step = 4 * time.Minute
	before := having(hang(0, forever))
	for _, group := range []string{"deleted", "dormant"} {
		before.limits = append(before.limits, knownLimit{handover.WithoutMembers.Of(group), handover.Limit{DueAfter: time.Minute, Group: group}})
	}
	before.limits = append(before.limits, knownLimit{"stalled/billing", handover.Limit{DueAfter: time.Hour, Application: "billing"}})
	after := &cluster{name: blue, extra: []extra{{metric: "kafka_group_dormant", labels: []string{"group", "dormant"}, value: 1}}}
	s := story{minutes: 50 * 60, scrape: step, exporters: []*exporter{
		{of: before, instance: "a:10308", up: between(0, 8), removed: true},
		{of: after, instance: "b:10308", up: from(8), removed: true, incomplete: always},
	}}
	input := s.input(t, PrometheusRules(All("", defaults(t))))
	input.Evaluation = step
	const remembered = `ALERTS{alertname="KafkaTransactionHanging"} or last_over_time(lso_exporter:limit{group!=""}[1d]) or lso_exporter:limit`
	hours := make(map[string]float64)
	for _, sample := range input.Query(t, fmt.Sprintf("max_over_time((time() / 3600 * group by(alertname,subject) (%s))[50h:1h])", remembered), 50*time.Hour) {
		hours[sample.Labels["alertname"]+sample.Labels["subject"]] = sample.Value
	}
	if got, want := fmt.Sprint(hours), "map[KafkaTransactionHanging:24 group/deleted:24 group/dormant:50 stalled/billing:24]"; got != want {
		t.Errorf("remembered until the hours %s, want %s", got, want)
	}
}

// Prometheus can stop after it has ended a pause in limit_seen, and before it has updated the limit.
func TestAPauseThatEndedBeforeAnOutageDelaysNoPage(t *testing.T) {
	promtool.Require(t)
	groups := All("", defaults(t))
	input := promtool.Input{Rules: [][]byte{PrometheusRules(groups[len(groups)-1:])}, Scrape: time.Minute, Evaluation: time.Hour, Series: map[string]string{
		`lso_exporter:limit{subject="pause/a",pause="pause/a",started="1"}`: "_x10 900x10 stale",
		`lso_exporter:limit_seen{subject="pause/a",started="1"}`:            "_x10 600x10 -Inf stale",
	}}
	if last := input.Query(t, `last_over_time(lso_exporter:limit[2h])`, time.Hour); len(last) != 1 || last[0].Value != 0 {
		t.Errorf("the pause's last value is %v, want 0", last)
	}
}

// Only the first exporter knows a pause and a cleared offset. Its successors never become mature, as with daily
// deployments. The query looks back for the pause as far as the rules on pages do.
func TestWhatOneExporterKnewEndsAfterEightDays(t *testing.T) {
	promtool.Require(t)
	const step, hours = 4 * time.Minute, 9 * 24
	first := knowingPause(900, 1)
	first.extra = []extra{{metric: "kafka_alert_cleared_offset", labels: []string{"subject", "cleared/orders", "group", "billing"}, value: 7}}
	s := story{minutes: hours * 60, scrape: step, exporters: replacedAt(8, first, knowing(5, false))}
	groups := All("", defaults(t))
	input := s.input(t, PrometheusRules(groups[len(groups)-1:])) // the history
	input.Evaluation = step
	const remembered = `last_over_time(lso_exporter:limit{pause!=""}[2h]) == 54000 or lso_exporter:limit{subject="cleared/orders"} == 7`
	lastHours := input.Query(t, fmt.Sprintf("max_over_time((time() / 3600 * group by(subject) (%s))[9d:1h])", remembered), hours*time.Hour)
	if len(lastHours) != 2 || lastHours[0].Value != 8*24 || lastHours[1].Value != 8*24 {
		t.Errorf("remembered until %v, want hour 192 for both", lastHours)
	}
}
