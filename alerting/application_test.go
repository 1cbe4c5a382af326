package alerting

// application is a cluster with the txnlog counters of one application.
func application(commits, aborts, timeouts, takeovers course) *cluster {
	completed := func(result string, n course) extra {
		return extra{"kafka_transactions_completed_total", []string{"application", "billing", "result", result}, n}
	}
	return &cluster{name: blue, extra: []extra{
		completed("committed", commits), completed("aborted", aborts), completed("timed_out", timeouts),
		{"kafka_transactional_id_takeovers_total", []string{"application", "billing"}, takeovers},
	}}
}

// sink is a cluster whose partition is blocked from minute 2 by a transaction
// with a 15-minute timeout. The application's transactions usually take a few
// minutes.
func sink(application string, usual float64) *cluster {
	c := clusterOf(blue, []partition{pinned(15, &blocker{id: "billing-0-7", verdict: "ongoing", began: 2, timeout: 15})})
	c.extra = []extra{{"kafka_partition_usual_transaction_seconds", []string{"topic", "orders", "partition", "0", "application", application}, steady(usual * 60)}}
	return c
}

var applicationStories = []story{
	{
		name: "a sink with checkpoints of 10 minutes dies", minutes: 16,
		exporters: []*exporter{watched(sink("billing", 10))},
		firing:    []firing{{"KafkaTransactionNearTimeout", orders0(), 14, 16}, {"KafkaLSOStalled", orders0(), 14, 16}},
	},
	{
		name: "the cadence of one application does not excuse another", minutes: 16,
		exporters: []*exporter{watched(sink("sessions", 10))},
		firing:    []firing{{"KafkaTransactionNearTimeout", orders0(), 12, 16}, {"KafkaLSOStalled", orders0(), 13, 16}},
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
