package alerting

import (
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// forever is a minute after the end of every scenario.
const forever = 100_000

var (
	partition0    = condition.OfPartition("orders", 0)
	billingOrders = condition.Subject{Group: "billing", Topic: "orders"}

	ofBilling    = condition.Cause{Application: "billing", TransactionalID: "billing-7", Verdict: lag.OngoingTransaction}
	unidentified = condition.Cause{Verdict: lag.Unknown}
)

// having returns the cluster blue with some alerts.
func having(reports ...report) *cluster { return &cluster{name: blue, partitions: 1, reports: reports} }

// stall is a transaction of the application billing on orders-0, whose coordinator gives its age.
func stall(from, to float64) report {
	return report{kind: condition.Stalled, Subject: partition0, from: from, to: to, dueAfter: 10, episode: "1200", dated: true, cause: ofBilling}
}

// unknownStall is a stall that nobody has identified.
func unknownStall(from, to float64) report {
	return stall(from, to).with(func(r *report) { r.cause, r.dated = unidentified, false })
}

func hang(from, to float64) report {
	return stall(from, to).with(func(r *report) { r.kind, r.dueAfter, r.cause.Verdict = condition.Hanging, 0, lag.Hanging })
}

// stop is the group billing, whose commit on orders is late.
func stop(from, to float64) report {
	return report{kind: condition.Stopped, Subject: billingOrders, from: from, to: to, dueAfter: 5, episode: "0@10"}
}

// with changes a report.
func (r report) with(change func(*report)) report {
	change(&r)
	return r
}

// everyAlert has each alert that an exporter decides, from minute 1 to 3. Each has a subject of its own.
func everyAlert() (reports []report, alerts []firing) {
	labelsOf := map[condition.Level][]string{
		condition.Partition: {"topic", "partition"}, condition.GroupTopic: {"group", "topic"}, condition.GroupPartition: {"group", "topic", "partition"},
		condition.Application: {"application"}, condition.Broker: {"broker"},
	}
	listed := make(map[string]bool)
	for _, k := range condition.Kinds() {
		if listed[k.Alert] {
			continue
		}
		listed[k.Alert] = true
		l := of()
		for _, name := range labelsOf[k.Level] {
			l[name] = k.Name
		}
		subject := condition.Subject{Group: l["group"], Topic: l["topic"], Partition: l["partition"], Application: l["application"], Broker: l["broker"]}
		reports = append(reports, report{kind: k, Subject: subject, from: 1, to: 3, cause: ofBilling})
		if k.OfTransaction {
			l["application"] = "billing"
		}
		if isLag(k) {
			l["objective"] = ".* 100000 10m"
		}
		alerts = append(alerts, firing{k.Alert, l, 1, 2})
	}
	return reports, alerts
}

// forwardStories cover how the rules turn an exporter's report into an alert.
var forwardStories = []story{
	func() story {
		reports, alerts := everyAlert()
		return story{name: "every alert is forwarded", minutes: 4, settings: []string{"ALERTS_KEEP_FIRING=0s"}, exporters: []*exporter{watched(having(reports...))}, firing: alerts}
	}(),
	{
		name: "an alert fires when it is due, and keeps firing for five minutes", minutes: 30,
		exporters: []*exporter{watched(having(stall(2, 20), stop(3, 7.5)))},
		firing:    []firing{{"KafkaLSOStalled", stalledPartitionLabels(), 12, 24}},
	},
	{
		name: "an alert that an exporter cannot decide does not fire", minutes: 30,
		exporters: []*exporter{watched(having(stop(0, forever).with(func(r *report) { r.dueAfter, r.unlearned = undecided, "group/billing" })))},
	},
	{
		name: "a changed text does not start a new alert", minutes: 16,
		exporters: []*exporter{watched(having(stall(0, forever).with(func(r *report) { r.ticking = true })))},
		firing:    []firing{{"KafkaLSOStalled", stalledPartitionLabels(), 10, 16}},
	},
	{
		name: "the application is learned while the alert fires", minutes: 22,
		exporters: []*exporter{watched(having(unknownStall(2, 15), stall(15, forever)))},
		firing:    []firing{{"KafkaLSOStalled", orders0(), 12, 22}},
	},
	{
		name: "the application is learned before the alert fires", minutes: 14,
		exporters: []*exporter{watched(having(unknownStall(2, 9), stall(9, forever)))},
		firing:    []firing{{"KafkaLSOStalled", stalledPartitionLabels(), 12, 14}},
	},
	{
		name: "of two exporters, the one that knows the transaction gives the labels", minutes: 14,
		exporters: []*exporter{watched(having(unknownStall(2, forever))), {of: having(stall(2, forever)), instance: "b:10308"}},
		firing:    []firing{{"KafkaLSOStalled", stalledPartitionLabels(), 12, 14}},
	},
	{
		name: "one exporter's page on a hang replaces another's on the stall", minutes: 14,
		exporters: []*exporter{watched(having(unknownStall(2, forever))), {of: having(hang(2, forever)), instance: "b:10308"}},
		firing:    []firing{{"KafkaTransactionHanging", stalledPartitionLabels(), 2, 14}},
	},
	{
		name: "a stall that has paged continues beside the page on a hang", minutes: 22,
		exporters: []*exporter{watched(having(stall(2, forever), hang(14, forever)))},
		firing:    []firing{{"KafkaLSOStalled", stalledPartitionLabels(), 12, 22}, {"KafkaTransactionHanging", stalledPartitionLabels(), 14, 22}},
	},
	{
		name: "the alert of one application does not raise that of another", minutes: 8,
		exporters: []*exporter{watched(having(
			report{kind: condition.Fencing, Subject: condition.Subject{Application: "billing"}, to: forever, dueAfter: 2},
			report{kind: condition.Fencing, Subject: condition.Subject{Application: "search"}, to: forever, dueAfter: 6}))},
		firing: []firing{{"KafkaProducersFencing", of("application", "billing"), 2, 8}, {"KafkaProducersFencing", of("application", "search"), 6, 8}},
	},
	{
		name: "two clusters, and rules for one of them", minutes: 4, settings: []string{"CLUSTER=blue"},
		exporters: []*exporter{watched(having(hang(2, forever))), {of: &cluster{name: green, partitions: 1, reports: []report{hang(0, forever)}}, instance: "g:10308"}},
		firing:    []firing{{"KafkaTransactionHanging", stalledPartitionLabels(), 2, 4}},
	},
	{
		name: "a cluster without a name", minutes: 3,
		exporters: []*exporter{watched(&cluster{partitions: 1, reports: []report{hang(2, forever)}})},
		firing:    []firing{{"KafkaTransactionHanging", map[string]string{"topic": "orders", "partition": "0", "application": "billing"}, 2, 3}},
	},
	{
		name: "a label limit drops the series with the text", minutes: 14,
		exporters: []*exporter{watched(having(hang(2, 8))).with(func(e *exporter) { e.labelLimit = true })},
		firing:    []firing{{"LSOExporterAlertsDropped", of(), 4, 12}},
	},
	{
		name: "a job that drops the alerts pages before an incident", minutes: 4,
		exporters: []*exporter{watched(readable(blue)).with(func(e *exporter) { e.without = []string{"kafka_alert_seconds"} })},
		firing:    []firing{{"LSOExporterAlertsDropped", of(), 2, 4}},
	},
	{
		name: "another exporter does not hide that a sidecar loses its alerts", minutes: 4,
		exporters: []*exporter{watched(readable(blue)), {of: readable(blue), instance: "billing-0", workload: "shop/billing", without: []string{"kafka_"}}},
		firing:    []firing{{"LSOExporterAlertsDropped", of(), 2, 4}},
	},

	// A loss pages once.
	{
		name: "a skip does not repeat the page on a loss", minutes: 24,
		exporters: []*exporter{watched(having(belowLogStart(0, 8), repeatedSkip(8, undecided)))},
		firing:    []firing{{"KafkaGroupCommitsLost", billing(), 5, 12}},
	},
	{
		name: "a skip does not repeat the page of an earlier exporter", minutes: 24,
		exporters: []*exporter{watched(having(belowLogStart(0, 10), repeatedSkip(10, 0))).with(func(e *exporter) { e.starts = []float64{8} })},
		firing:    []firing{{"KafkaGroupCommitsLost", billing(), 5, 14}},
	},
	{
		name: "a skip pages if the loss ended between two evaluations", minutes: 10,
		exporters: []*exporter{watched(having(belowLogStart(0.25, 5.75), repeatedSkip(5.75, undecided)))},
		firing:    []firing{{"KafkaGroupSkippedRecords", billing(), 6, 10}},
	},
	{
		name: "a further skip pages after the page on a loss", minutes: 10,
		exporters: []*exporter{watched(having(belowLogStart(0, 8), repeatedSkip(8, 0).with(func(r *report) { r.unlearned = "" })))},
		firing:    []firing{{"KafkaGroupCommitsLost", billing(), 5, 10}, {"KafkaGroupSkippedRecords", billing(), 8, 10}},
	},

	// Slow scrapes.
	{
		name: "with scrapes every two minutes, a page resolves", minutes: 30, scrape: 2 * time.Minute,
		exporters: []*exporter{watched(having(hang(10, 20)))},
		firing:    []firing{{"KafkaTransactionHanging", stalledPartitionLabels(), 10, 24}},
	},
	{
		name: "with scrapes every four minutes, only a problem that was seen due pages", minutes: 32, scrape: 4 * time.Minute,
		exporters: []*exporter{watched(having(hang(8, 20), stop(0, 4.5)))},
		firing:    []firing{{"KafkaTransactionHanging", stalledPartitionLabels(), 8, 24}},
	},
	{
		name: "with scrapes every four minutes, a lasting error alerts", minutes: 24, scrape: 4 * time.Minute,
		exporters: []*exporter{refused("authentication", from(4))},
		firing:    []firing{{"LSOExporterAuthenticationFailed", exporterA(), 9, 24}, {"LSOExporterIncomplete", exporterA(), 19, 24}},
	},

	// Exporters that cannot tell whether a problem has ended.
	{
		name: "a page lasts while the only exporter's pod is gone", minutes: 40,
		exporters: []*exporter{
			{of: having(hang(2, forever)), instance: "a:10308", up: between(0, 10), removed: true},
			{of: having(), instance: "b:10308", up: from(30), removed: true},
		},
		firing: []firing{{"KafkaTransactionHanging", stalledPartitionLabels(), 2, 34}, {"LSOExporterDown", of(), 15, 29}},
	},
	{
		name: "a page lasts while its shard is gone", minutes: 20,
		exporters: []*exporter{
			shardOf("0", "2", always),
			shardOf("1", "2", always).with(func(e *exporter) { e.of, e.up, e.removed = having(hang(2, forever)), between(0, 5), true }),
		},
		firing: []firing{{"KafkaTransactionHanging", stalledPartitionLabels(), 2, 20}, {"LSOExporterShardMissing", of("shard", "1", "shards", "2"), 10, 20}},
	},
}

// belowLogStart is the loss of billing.
func belowLogStart(from, to float64) report {
	return report{kind: condition.Lost, Subject: condition.Subject{Group: "billing", Topic: "orders"}, from: from, to: to, dueAfter: 5, episode: "0@100"}
}

// repeatedSkip is the commit that ends such a loss.
func repeatedSkip(at, dueAfter float64) report {
	to := at + condition.EventLasts.Minutes()
	return report{kind: condition.Skipped, Subject: condition.Subject{Group: "billing", Topic: "orders"}, from: at, to: to, dueAfter: dueAfter, unlearned: "repeat"}
}
