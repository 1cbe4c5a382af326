package alerting

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// application is a cluster with the transaction log of one application. Each course counts
// the events so far.
func application(commits, aborts, timeouts, takeovers course) *cluster {
	return &cluster{name: blue, log: func(from, to float64) *lag.TransactionLog {
		events := func(c course) int { return int(c(to) - c(max(from, 0))) }
		log := &lag.TransactionLog{TakenOver: slices.Repeat([]string{"billing"}, events(takeovers))}
		for result, c := range map[lag.TransactionResult]course{lag.Committed: commits, lag.Aborted: aborts, lag.TimedOut: timeouts} {
			log.Ended = append(log.Ended, slices.Repeat([]lag.EndedTransaction{{Application: "billing", Result: result}}, events(c))...)
		}
		return log
	}}
}

// sink is a cluster whose partition is blocked from minute 2 by a transaction of the
// application billing. Some application's transactions usually take a few minutes.
func sink(application string, usual course, timeout float64) *cluster {
	p := pinned(timeout, &blocker{id: "billing-0-7", verdict: "ongoing", began: 2, timeout: timeout})
	p.application, p.usual = application, usual
	return clusterOf(blue, []partition{p})
}

// identified is a cluster with a lasting stall whose transaction is known at times.
func identified(when present) *cluster {
	p := pinned(100, nil)
	p.blocker = func(m float64) *blocker {
		if m > 2 && when(m) {
			return ongoing()
		}
		return nil
	}
	return clusterOf(blue, []partition{p})
}

// replacedAt returns an exporter, and the one in another pod that replaces it a minute later.
func replacedAt(minute float64, c *cluster) []*exporter {
	return []*exporter{
		{of: c, instance: "a:10308", up: between(0, minute), removed: true},
		{of: c, instance: "b:10308", up: from(minute + 1), starts: []float64{minute + 1}, removed: true},
	}
}

var applicationStories = []story{
	{
		name: "a sink with checkpoints of 10 minutes dies", minutes: 16,
		exporters: []*exporter{watched(sink("billing", steady(10), 15))},
		firing:    []firing{{"KafkaTransactionNearTimeout", held0(), 14, 16}, {"KafkaLSOStalled", held0(), 14, 16}},
	},
	{
		name: "the cadence of one application does not excuse another", minutes: 16,
		exporters: []*exporter{watched(sink("sessions", steady(10), 15))},
		firing:    []firing{{"KafkaTransactionNearTimeout", held0(), 12, 16}, {"KafkaLSOStalled", held0(), 13, 16}},
	},
	{
		name: "a new exporter has not learned the cadence", minutes: 16,
		exporters: replacedAt(5, sink("billing", steady(10).until(5, steady(0)), 15)),
		firing:    []firing{{"KafkaTransactionNearTimeout", held0(), 14, 16}, {"KafkaLSOStalled", held0(), 14, 16}},
	},
	{
		name: "a threshold that only the rules know is absolute", minutes: 8, settings: []string{"ALERTS_STALLED=3m"},
		exporters: []*exporter{watched(sink("billing", steady(10), 15))},
		firing:    []firing{{"KafkaLSOStalled", held0(), 6, 8}},
	},
	{
		name: "a timeout that leaves no time to act", minutes: 8,
		exporters: []*exporter{watched(sink("billing", steady(0), 2))},
	},
	{
		name: "the shortest timeout that pages leaves three minutes", minutes: 7,
		exporters: []*exporter{watched(sink("billing", steady(0), 6))},
		firing:    []firing{{"KafkaTransactionNearTimeout", held0(), 6, 7}},
	},
	{
		name: "the application is learned while the alert fires", minutes: 60,
		exporters: []*exporter{watched(identified(from(15)))},
		firing:    []firing{{"KafkaLSOStalled", orders0(), 13, 60}},
	},
	{
		name: "the application is learned by the next exporter", minutes: 60,
		exporters: replacedAt(20, identified(from(20))),
		firing:    []firing{{"KafkaLSOStalled", orders0(), 13, 60}},
	},
	{
		name: "the application is learned before the alert fires", minutes: 20,
		exporters: []*exporter{watched(identified(from(9)))},
		firing:    []firing{{"KafkaLSOStalled", held0(), 13, 20}},
	},
	{
		name: "the next exporter knows neither the application nor the start time", minutes: 60,
		exporters: replacedAt(20, identified(between(0, 20))),
		firing:    []firing{{"KafkaLSOStalled", held0(), 13, 60}},
	},
	{
		name: "the first timeout of an application", minutes: 20,
		exporters: []*exporter{watched(application(steady(0), steady(0), steady(0).until(1.5, steady(1)), steady(0)))},
		firing:    []firing{{"KafkaTransactionTimedOut", of("application", "billing"), 2, 16}},
	},
	{
		name: "aborts without commits", minutes: 8,
		exporters: []*exporter{watched(application(steady(7), growing(0, 38), steady(0), steady(0)))},
		firing:    []firing{{"KafkaTransactionsAborting", of("application", "billing"), 6, 8}},
	},
	{
		name: "one restart of a parallel job with rare commits", minutes: 12,
		exporters: []*exporter{watched(application(steady(7), steady(0).until(2, steady(40)), steady(0), steady(0).until(2, steady(40))))},
	},
	{
		name: "two producers with one ID, which still commit at times", minutes: 8,
		exporters: []*exporter{watched(application(growing(0, 44), growing(0, 10), steady(0), growing(0, 39)))},
		firing:    []firing{{"KafkaProducersFencing", of("application", "billing"), 6, 8}},
	},
}
