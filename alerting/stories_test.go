package alerting

import (
	"math"
	"slices"
)

// The clusters and label sets that most scenarios use.
const (
	blue  = "blue"
	green = "green"
)

// of returns the labels of an alert in cluster blue.
func of(pairs ...string) map[string]string {
	l := map[string]string{"cluster": blue}
	for i := 0; i < len(pairs); i += 2 {
		l[pairs[i]] = pairs[i+1]
	}
	return l
}

// in moves an alert's labels to another cluster.
func in(cluster string, l map[string]string) map[string]string {
	l["cluster"] = cluster
	return l
}

var (
	orders0        = func() map[string]string { return of("topic", "orders", "partition", "0") }
	held0          = func() map[string]string { return of("topic", "orders", "partition", "0", "application", "billing") }
	blockedBilling = func() map[string]string { return of("group", "billing", "topic", "orders", "application", "billing") }
	billing        = func() map[string]string { return of("group", "billing", "topic", "orders") }
	exporterA      = func() map[string]string { return of("job", "lso-exporter", "instance", "a:10308") }
)

// watched returns one exporter that monitors a cluster.
func watched(c *cluster) *exporter { return &exporter{of: c, instance: "a:10308"} }

func clusterOf(name string, partitions []partition, groups ...group) *cluster {
	return &cluster{name: name, partitions: partitions, groups: groups}
}

// completingFrom returns the age of a transaction that is stuck completing from
// the given minute, as seen by one ID count per minute. It is negative before
// that minute.
func completingFrom(minute float64) course {
	return steady(-1).until(minute, func(m float64) float64 { return math.Floor(m-minute) * 60 })
}

// pinned is a partition whose LSO stalls at minute 2 for the given time while
// writes continue. Before and after, the LSO equals the HWM.
func pinned(minutes float64, holder *blocker) partition {
	hwm := growing(1000, 100)
	end := 2 + minutes
	return partition{
		topic: "orders", number: 0, hwm: hwm,
		lso: hwm.until(2, steady(1200).until(end, hwm)),
		blocker: func(m float64) *blocker {
			if holder == nil || m < 2.25 || m >= end {
				return nil
			}
			return holder
		},
	}
}

func ongoing() *blocker { return &blocker{id: "billing-7", verdict: "ongoing", began: 2} }

// busy is a partition with back-to-back transactions of just over a minute
// each. The LSO is always below the HWM and keeps advancing.
func busy(number int) partition {
	step := func(m float64) float64 { return math.Floor(m/1.25) * 1000 }
	return partition{
		topic: "busy", number: number, lso: step,
		hwm: func(m float64) float64 { return step(m) + 50 + math.Floor(m*10) },
		blocker: func(m float64) *blocker {
			return &blocker{id: "sink", verdict: "ongoing", began: math.Floor(m/1.25) * 1.25}
		},
	}
}

// idle is a partition without writes.
func idle(topic string, number int) partition {
	return partition{topic: topic, number: number, lso: steady(20), hwm: steady(20)}
}

// reading is a group that keeps up with partition 0 of a topic.
func reading(name, topic string) group {
	return group{name: name, topic: topic, members: steady(2), state: inState("consuming"), rows: []row{
		{partition: 0, committed: growing(0, 90), lag: steady(40), seconds: steady(3)},
	}}
}

// markers are group rows for partitions that end in a transaction marker. A
// consumer that commits "last record + 1" keeps a lag of 1 there. If the marker
// cannot be fetched, the time lag grows.
func markers(n int, readable course) []row {
	rows := make([]row, n)
	for i := range rows {
		rows[i] = row{partition: i, committed: steady(19), lag: steady(1), readable: readable}
		if readable == nil {
			rows[i].seconds = growing(3600, 60)
		}
	}
	return rows
}

var stories = slices.Concat(basicStories, gapStories, applicationStories, forecastStories, settingStories, sidecarStories)

var basicStories = []story{
	{
		name: "busy healthy transactions", minutes: 40,
		exporters: []*exporter{watched(clusterOf(blue, []partition{busy(0), busy(1)}, reading("a", "busy")))},
	},
	{
		name: "transactions of eight minutes, with a threshold above them", minutes: 60,
		exporters: []*exporter{watched(clusterOf(blue, []partition{{
			topic: "sink", lso: func(m float64) float64 { return math.Floor(m/8) * 800 }, hwm: growing(1, 100),
		}}))},
	},
	{
		name: "idle partitions", minutes: 30,
		exporters: []*exporter{watched(clusterOf(blue, []partition{idle("a", 0), idle("a", 1), idle("__consumer_offsets", 3)},
			group{name: "g", topic: "a", members: steady(1), state: inState("caught_up"), rows: []row{{committed: steady(20), lag: steady(0), seconds: steady(0)}}}))},
	},
	{
		name: "60 partitions that end in a marker", minutes: 20,
		settings: []string{"ALERTS_GROUP_LAG=.* 50 10m"},
		exporters: []*exporter{watched(clusterOf(blue, []partition{idle("a", 0)},
			group{name: "g", topic: "a", members: steady(1), state: inState("caught_up"), rows: markers(60, steady(0))}))},
	},
	{
		name: "60 partitions end in a marker that cannot be fetched", minutes: 20,
		settings: []string{"ALERTS_GROUP_LAG=.* 50 10m"},
		exporters: []*exporter{watched(clusterOf(blue, []partition{idle("a", 0)},
			group{name: "g", topic: "a", members: steady(1), state: inState("undetermined"), rows: markers(60, nil)},
			group{name: "h", topic: "a", members: steady(1).until(5, steady(0)), state: inState("inactive"), rows: markers(60, nil)}))},
	},
	{
		name: "a tail of aborted records", minutes: 30,
		settings: []string{"ALERTS_GROUP_LAG=.* 5 1m"},
		exporters: []*exporter{watched(clusterOf(blue, []partition{idle("a", 0)},
			group{name: "g", topic: "a", members: steady(1), state: inState("caught_up"),
				rows: []row{{committed: steady(0), lag: steady(21), readable: steady(0)}}}))},
	},

	// The last stable offset.
	{
		name: "a transaction that does not end", minutes: 30,
		exporters: []*exporter{watched(clusterOf(blue, []partition{pinned(18, ongoing()), busy(0)}))},
		firing:    []firing{{"KafkaLSOStalled", held0(), 13, 24}},
	},
	{
		name: "one about which nothing is known", minutes: 30,
		exporters: []*exporter{watched(clusterOf(blue, []partition{pinned(18, nil)}))},
		firing:    []firing{{"KafkaLSOStalled", orders0(), 13, 24}},
	},
	{
		name: "one of an internal topic", minutes: 20,
		exporters: []*exporter{watched(clusterOf(blue, []partition{{
			topic: "__consumer_offsets", number: 12, lso: steady(700), hwm: steady(900),
		}}))},
		firing: []firing{{"KafkaLSOStalled", of("topic", "__consumer_offsets", "partition", "12"), 11, 20}},
	},
	{
		name: "a transaction that ends in time", minutes: 30,
		exporters: []*exporter{watched(clusterOf(blue, []partition{pinned(9, ongoing())}))},
	},
	{
		name: "a verdict that changes in the middle", minutes: 30,
		exporters: []*exporter{watched(clusterOf(blue, []partition{func() partition {
			p := pinned(18, nil)
			p.blocker = func(m float64) *blocker {
				switch {
				case m < 3:
					return nil
				case m < 8:
					return &blocker{verdict: "unknown", reason: "coordinator_loading", source: "observed", began: 2}
				case m < 15:
					return ongoing()
				case m < 20:
					return &blocker{id: "billing-7", verdict: "completing", began: 2}
				}
				return nil
			}
			return p
		}()}))},
		firing: []firing{
			{"KafkaLSOStalled", held0(), 13, 24},
			{"KafkaTransactionCompleting", held0(), 17, 24},
		},
	},
	{
		name: "an exporter that restarts in the middle, as another instance", minutes: 40,
		exporters: func() []*exporter {
			c := clusterOf(blue, []partition{pinned(28, nil)})
			return []*exporter{
				{of: c, instance: "a:10308", up: between(0, 15)},
				{of: c, instance: "b:10308", up: from(16), removed: true},
			}
		}(),
		firing: []firing{
			{"KafkaLSOStalled", orders0(), 13, 34},
			{"LSOExporterTargetDown", exporterA(), 20, 40},
		},
	},
	{
		name: "an exporter that restarts in the middle, at a time that the history looks back to later", minutes: 40,
		settings: []string{"ALERTS_KEEP_FIRING=0s"},
		exporters: func() []*exporter {
			e := watched(clusterOf(blue, []partition{pinned(28, nil)}))
			e.up, e.starts = between(14, 17).not(), []float64{17}
			return []*exporter{e}
		}(),
		firing: []firing{{"KafkaLSOStalled", orders0(), 13, 13}, {"KafkaLSOStalled", orders0(), 18, 29}},
	},
	{
		name: "an exporter that restarts again and again, and remembers nothing for long", minutes: 40,
		exporters: func() []*exporter {
			e := watched(clusterOf(blue, []partition{pinned(28, nil)}))
			for m := 3.0; m < 40; m += 3 {
				e.starts = append(e.starts, m)
			}
			return []*exporter{e}
		}(),
		firing: []firing{{"KafkaLSOStalled", orders0(), 14, 34}},
	},
	{
		name: "an exporter that starts in the middle, under a Prometheus without history", minutes: 10,
		exporters: []*exporter{watched(clusterOf(blue, []partition{{
			topic: "orders", lso: steady(144), hwm: steady(200),
			blocker: func(float64) *blocker { return &blocker{id: "billing-7", verdict: "ongoing", began: -60} },
		}}))},
		firing: []firing{{"KafkaLSOStalled", held0(), 0, 10}},
	},
	{
		name: "the same, with producer timestamps only, which may be those of a backfill", minutes: 12,
		exporters: []*exporter{watched(clusterOf(blue, []partition{{
			topic: "orders", lso: steady(1193596434), hwm: steady(1193599999),
			blocker: func(float64) *blocker {
				return &blocker{verdict: "unknown", reason: "no_describe_on_transaction_state", source: "producer_timestamp", began: -32825}
			},
		}}))},
		firing: []firing{
			{"KafkaLSOStalled", orders0(), 11, 12},
			{"LSOExporterUnauthorized", exporterA(), 5, 12},
		},
	},
	{
		name: "transactions of half a minute that write records of six years ago", minutes: 30,
		exporters: []*exporter{watched(clusterOf(blue, []partition{{
			topic: "backfill", lso: func(m float64) float64 { return math.Floor(m*2) * 100 }, hwm: func(m float64) float64 { return math.Floor(m*2)*100 + 99 },
			blocker: func(float64) *blocker {
				return &blocker{verdict: "unknown", reason: "coordinator_unavailable", source: "producer_timestamp", began: -3_000_000}
			},
		}}))},
	},
	{
		name: "retention under an open transaction", minutes: 30,
		exporters: []*exporter{watched(clusterOf(blue, []partition{func() partition {
			p := pinned(18, ongoing())
			lso := p.lso
			p.lso = lso.until(9, steady(1250).until(20, p.hwm)) // what had been read is removed, up to the middle of the transaction
			return p
		}()}))},
		firing: []firing{{"KafkaLSOStalled", held0(), 13, 24}},
	},
	{
		name: "a log that is truncated and written again", minutes: 40,
		exporters: []*exporter{watched(clusterOf(blue, []partition{{
			topic: "orders", number: 0,
			lso: growing(5000, 100).until(12, growing(900, 10)),
			hwm: growing(5050, 100).until(12, growing(940, 10)),
		}}))},
	},
	{
		name: "a recreated topic", minutes: 40,
		exporters: []*exporter{watched(clusterOf(blue, []partition{{
			topic: "orders", number: 0,
			lso: growing(5000, 100).until(12, steady(0).until(16, growing(0, 5))),
			hwm: growing(5050, 100).until(12, steady(10).until(16, growing(10, 5))),
		}}))},
	},
	{
		name: "a frozen exporter, that shows a partition as it was in a transaction", minutes: 60,
		exporters: func() []*exporter {
			e := watched(clusterOf(blue, []partition{busy(0), pinned(3, ongoing())}))
			e.frozen = from(4)
			return []*exporter{e}
		}(),
		firing: []firing{{"LSOExporterStale", exporterA(), 8, 60}},
	},
	{
		name: "a frozen exporter, that shows a stall", minutes: 60,
		exporters: func() []*exporter {
			e := watched(clusterOf(blue, []partition{pinned(50, &blocker{id: "billing-7", verdict: "hanging", began: 2})},
				group{name: "billing", topic: "orders", members: steady(1), state: inState("blocked")}))
			e.frozen = from(20)
			return []*exporter{e}
		}(),
		firing: []firing{
			{"KafkaLSOStalled", held0(), 13, 60}, // nothing shows that they have ended
			{"KafkaTransactionHanging", held0(), 3, 60},
			{"KafkaGroupBlockedByTransaction", blockedBilling(), 8, 60},
			{"LSOExporterStale", exporterA(), 24, 60},
		},
	},
	{
		name: "two exporters of one cluster, of which one knows less", minutes: 30,
		exporters: func() []*exporter {
			p := pinned(18, nil)
			less := p
			p.blocker = func(m float64) *blocker {
				if m < 3 || m >= 20 {
					return nil
				}
				return &blocker{id: "billing-7", verdict: "hanging", began: 2}
			}
			less.blocker = func(m float64) *blocker {
				if m < 3 || m >= 20 {
					return nil
				}
				return &blocker{verdict: "unknown", reason: "coordinator_unreachable", source: "observed", began: 2}
			}
			return []*exporter{
				{of: clusterOf(blue, []partition{less, busy(0)}), instance: "b:10308", starts: []float64{12}},
				{of: clusterOf(blue, []partition{p, busy(0)}), instance: "a:10308"},
			}
		}(),
		firing: []firing{
			{"KafkaLSOStalled", held0(), 13, 24},
			{"KafkaTransactionHanging", held0(), 3, 24},
		},
	},
	{
		name: "two clusters, of which one has a stall", minutes: 30,
		exporters: []*exporter{
			watched(clusterOf(blue, []partition{{topic: "orders", number: 0, lso: growing(1000, 100), hwm: growing(1050, 100)}})),
			{of: clusterOf(green, []partition{pinned(18, ongoing())}), instance: "g:10308"},
		},
		firing: []firing{{"KafkaLSOStalled", in(green, held0()), 13, 24}},
	},
	{
		name: "two clusters, and rules for one of them", minutes: 30,
		settings: []string{"CLUSTER=blue"},
		exporters: []*exporter{
			watched(clusterOf(blue, []partition{busy(0)})),
			{of: clusterOf(green, []partition{pinned(18, &blocker{id: "x", verdict: "hanging", began: 2})}), instance: "g:10308", up: between(0, 28)},
		},
	},
	{
		name: "a cluster without a name", minutes: 30,
		exporters: []*exporter{watched(clusterOf("", []partition{pinned(18, nil), busy(0)}))},
		firing:    []firing{{"KafkaLSOStalled", map[string]string{"topic": "orders", "partition": "0"}, 13, 24}},
	},

	// Verdicts.
	{
		name: "a hanging transaction", minutes: 9,
		exporters: []*exporter{watched(clusterOf(blue, []partition{pinned(18, &blocker{id: "billing-7", verdict: "hanging", began: 2})}))},
		firing:    []firing{{"KafkaTransactionHanging", held0(), 3, 9}},
	},
	{
		name: "a transaction that nobody knows", minutes: 9,
		exporters: []*exporter{watched(clusterOf(blue, []partition{pinned(18, &blocker{verdict: "ownerless", began: 2})}))},
		firing:    []firing{{"KafkaTransactionOwnerless", orders0(), 3, 9}},
	},
	{
		name: "a suspicion that is not confirmed", minutes: 9,
		exporters: []*exporter{watched(clusterOf(blue, []partition{pinned(4, &blocker{id: "billing-7", verdict: "unknown", reason: "not_yet_confirmed", began: 2})}))},
	},
	{
		name: "an exporter that restarts and has to prove a hanging transaction again", minutes: 20,
		settings: []string{"ALERTS_STALLED=1h"},
		exporters: func() []*exporter {
			p := pinned(30, nil)
			p.blocker = func(m float64) *blocker {
				if m < 3 || m >= 10 && m < 11 {
					return &blocker{id: "billing-7", verdict: "unknown", reason: "not_yet_confirmed", began: 2}
				}
				return &blocker{id: "billing-7", verdict: "hanging", began: 2}
			}
			e := watched(clusterOf(blue, []partition{p}))
			e.up, e.starts = between(8, 10).not(), []float64{10}
			return []*exporter{e}
		}(),
		firing: []firing{{"KafkaTransactionHanging", held0(), 3, 20}},
	},
	{
		name: "an overdue transaction", minutes: 9,
		exporters: []*exporter{watched(clusterOf(blue, []partition{pinned(18, &blocker{id: "billing-7", verdict: "overdue", began: 2})}))},
		firing:    []firing{{"KafkaTransactionOverdue", held0(), 4, 9}},
	},
	{
		name: "a transaction that is aborted late, and no more", minutes: 9,
		exporters: []*exporter{watched(clusterOf(blue, []partition{pinned(0.75, &blocker{id: "billing-7", verdict: "overdue", began: 2})}))},
	},
	{
		name: "an end marker that does not arrive", minutes: 9,
		exporters: []*exporter{watched(clusterOf(blue, []partition{pinned(18, &blocker{id: "billing-7", verdict: "completing", began: 2})}))},
		firing:    []firing{{"KafkaTransactionCompleting", held0(), 4, 9}},
	},
	{
		name: "briefly delayed transaction markers", minutes: 9,
		exporters: []*exporter{watched(clusterOf(blue, []partition{pinned(0.75, &blocker{id: "billing-7", verdict: "completing", began: 2})}))},
	},

	// Coordinators.
	{
		name: "a stuck coordinator although no partition is blocked", minutes: 20,
		exporters: []*exporter{watched(&cluster{name: blue, completing: completingFrom(2).until(12, steady(-1))})},
		firing:    []firing{{"KafkaCoordinatorCompleting", of("broker", "2"), 8, 16}},
	},
	{
		name: "a coordinator with a transaction that completes in each census, another one each time", minutes: 20,
		exporters: []*exporter{watched(&cluster{name: blue, completing: steady(0)})},
	},

	// Groups.
	{
		name: "a group behind an open transaction, and others on the same topic", minutes: 20,
		settings: []string{"ALERTS_GROUP_LAG=.* 100 1m"},
		exporters: []*exporter{watched(clusterOf(blue, []partition{pinned(30, ongoing()), busy(0)},
			group{name: "billing", topic: "orders", members: steady(1),
				state: func(m float64) string {
					if m < 2.5 {
						return "consuming"
					}
					return "blocked"
				},
				rows: []row{{committed: growing(1000, 100).until(2, steady(1200)), lag: steady(0)}}},
			group{name: "dirty-reader", topic: "orders", members: steady(1), state: inState("consuming"),
				rows: []row{{committed: growing(1000, 100), lag: steady(0)}}},
			reading("other", "busy")))},
		firing: []firing{
			{"KafkaGroupBlockedByTransaction", blockedBilling(), 8, 20},
			{"KafkaLSOStalled", held0(), 13, 20},
		},
	},
	{
		name: "a group that is blocked for a moment, again and again", minutes: 30,
		exporters: []*exporter{watched(clusterOf(blue, []partition{busy(0)},
			group{name: "billing", topic: "busy", members: steady(1), state: inState("blocked")}))},
	},
	{
		name: "a blocked group and an exporter that restarts", minutes: 25,
		settings: []string{"ALERTS_STALLED=1h"},
		exporters: func() []*exporter {
			e := watched(clusterOf(blue, []partition{pinned(30, nil)},
				group{name: "billing", topic: "orders", members: steady(1), state: func(m float64) string {
					if m < 3 || m >= 12 && m < 13 {
						return "undetermined"
					}
					return "blocked"
				}}))
			e.up, e.starts = between(10, 12).not(), []float64{12}
			return []*exporter{e}
		}(),
		firing: []firing{{"KafkaGroupBlockedByTransaction", billing(), 8, 25}},
	},
	{
		name: "a group that is slow", minutes: 40,
		settings: []string{"ALERTS_GROUP_LAG=batch-.* - -,.* 1000 10m"},
		exporters: []*exporter{watched(clusterOf(blue, []partition{{topic: "orders", lso: growing(0, 200), hwm: growing(0, 200)}},
			group{name: "billing", topic: "orders", members: steady(1), state: inState("consuming"), rows: []row{
				{partition: 0, committed: growing(0, 100), lag: growing(0, 100), seconds: growing(0, 30)},
				{partition: 1, committed: steady(9), lag: steady(1), seconds: growing(100_000, 60)}, // a marker
			}},
			group{name: "batch-1", topic: "orders", members: steady(1), state: inState("consuming"), rows: []row{
				{committed: steady(0), lag: growing(0, 200), seconds: growing(0, 60)},
			}},
		))},
		firing: []firing{
			{"KafkaGroupLSOLagOffsets", objective(billing(), ".* 1000 10m"), 16, 40},
			{"KafkaGroupLSOLagSeconds", objective(billing(), ".* 1000 10m"), 26, 40},
		},
	},
	{
		name: "a group that is slow, seen by two exporters that show topics only", minutes: 30,
		settings: []string{"ALERTS_GROUP_LAG=.* 1500 10m"},
		exporters: func() []*exporter {
			c := clusterOf(blue, nil,
				group{name: "billing", topic: "orders", members: steady(1), state: inState("consuming"), rows: []row{
					{committed: growing(0, 100), lag: growing(0, 100), seconds: growing(0, 60)},
				}},
				group{name: "done", topic: "orders", members: steady(1), state: inState("caught_up"), rows: []row{
					{committed: growing(0, 100), lag: steady(2000), seconds: growing(0, 60)},
				}})
			return []*exporter{
				{of: c, instance: "a:10308", without: []string{"kafka_group_partition"}},
				{of: c, instance: "b:10308", without: []string{"kafka_group_partition"}},
			}
		}(),
		firing: []firing{
			{"KafkaGroupLSOLagOffsets", objective(billing(), ".* 1500 10m"), 21, 30},
			{"KafkaGroupLSOLagSeconds", objective(billing(), ".* 1500 10m"), 16, 30},
		},
	},
	{
		name: "a group in two clusters, 60 partitions each, seen by two exporters each", minutes: 15,
		settings: []string{"ALERTS_GROUP_LAG=.* 119 -"},
		exporters: func() []*exporter {
			rows := make([]row, 30)
			for i := range rows {
				rows[i] = row{partition: i, committed: steady(10), lag: steady(3)} // 90 a cluster
			}
			g := group{name: "billing", topic: "orders", members: steady(1), state: inState("consuming"), rows: rows}
			b, c := clusterOf(blue, nil, g), clusterOf(green, nil, g)
			return []*exporter{{of: b, instance: "a:1"}, {of: b, instance: "b:1"}, {of: c, instance: "c:1"}, {of: c, instance: "d:1"}}
		}(),
	},
	{
		name: "a group that has stopped", minutes: 20,
		exporters: []*exporter{watched(clusterOf(blue, nil,
			group{name: "billing", topic: "orders", members: steady(1), state: func(m float64) string {
				if m < 2 {
					return "consuming"
				}
				return "stopped"
			}, rows: []row{{committed: steady(10), lag: growing(1, 1), readable: growing(1, 1)}}}))},
		firing: []firing{{"KafkaGroupStopped", billing(), 7, 20}},
	},
	{
		name: "a group with one record to read", minutes: 20,
		settings: []string{"ALERTS_GROUP_LAG=.* - 3m"},
		exporters: []*exporter{watched(clusterOf(blue, nil,
			group{name: "billing", topic: "orders", members: steady(1), state: inState("stopped"),
				rows: []row{{committed: steady(10), lag: steady(1), readable: steady(1), seconds: growing(0, 60)}}}))},
		firing: []firing{
			{"KafkaGroupStopped", billing(), 5, 20},
			{"KafkaGroupLSOLagSeconds", objective(billing(), ".* - 3m"), 9, 20},
		},
	},
	{
		name: "a topic that a group has left, and one of which it has left a part", minutes: 20,
		settings: []string{"ALERTS_GROUP_LAG=.* 1000 1m"},
		exporters: []*exporter{watched(clusterOf(blue, nil,
			group{name: "g", topic: "old", members: steady(1), state: inState("stopped"), rows: []row{
				{partition: 0, committed: steady(5000), lag: growing(4000, 10), readable: growing(4000, 10), seconds: growing(600, 60), unassigned: always},
				{partition: 1, committed: steady(5000), lag: growing(4000, 10), readable: growing(4000, 10), seconds: growing(600, 60), unassigned: always},
			}},
			group{name: "billing", topic: "orders", members: steady(1), state: inState("stopped"), rows: []row{
				{partition: 0, committed: steady(5000), lag: growing(4000, 10), readable: growing(4000, 10), seconds: growing(600, 60), unassigned: always},
				{partition: 1, committed: growing(5000, 10), lag: steady(0), unassigned: never},
			}}))},
		firing: []firing{
			{"KafkaGroupStopped", billing(), 5, 20},
			{"KafkaGroupLSOLagOffsets", objective(billing(), ".* 1000 1m"), 5, 20},
			{"KafkaGroupLSOLagSeconds", objective(billing(), ".* 1000 1m"), 5, 20},
		},
	},
	{
		// Its backlog is exported as 0 until then, and afterwards only as the topic's total.
		name: "a group that returns to a topic is pending at once", minutes: 15,
		settings: []string{"ALERTS_GROUP_LAG=.* 1000 1m"},
		exporters: []*exporter{watched(clusterOf(blue, nil,
			group{name: "billing", topic: "orders", members: steady(1), state: inState("consuming"), rows: []row{
				{committed: growing(0, 10), lag: steady(4000), seconds: steady(600), unassigned: between(0, 4)},
			}}))},
		firing: []firing{
			{"KafkaGroupLSOLagOffsets", objective(billing(), ".* 1000 1m"), 9, 15},
			{"KafkaGroupLSOLagSeconds", objective(billing(), ".* 1000 1m"), 9, 15},
		},
	},
	{
		// A marker makes its backlog differ from the total until then.
		name: "a backlog that ends just before its alert", minutes: 10,
		settings: []string{"ALERTS_GROUP_LAG=.* 1000 1m"},
		exporters: []*exporter{watched(clusterOf(blue, nil,
			group{name: "billing", topic: "orders", members: steady(1), state: inState("consuming"), rows: []row{
				{partition: 0, committed: growing(0, 10), lag: steady(4000).until(4, steady(5)), seconds: steady(600).until(4, steady(2))},
				{partition: 1, committed: steady(9), lag: steady(1).until(4, steady(5)), seconds: steady(900).until(4, steady(2))},
			}}))},
	},
	{
		name: "groups without members: one whose application has gone, one that was abandoned, one with nothing to read", minutes: 90,
		exporters: []*exporter{watched(clusterOf(blue, nil,
			group{name: "billing", topic: "orders", members: steady(2).until(3, steady(0)), state: func(m float64) string {
				if m < 4 {
					return "consuming"
				}
				return "inactive"
			}, rows: []row{{committed: growing(0, 100).until(3, steady(300)), lag: growing(0, 10), seconds: growing(0, 60)}}},
			group{name: "abandoned", topic: "orders", members: steady(0), state: inState("inactive"),
				rows: []row{{committed: steady(300), lag: growing(0, 1000), readable: steady(9000), seconds: growing(0, 60)}}},
			group{name: "finished", topic: "orders", members: steady(2).until(3, steady(0)), state: inState("inactive"),
				rows: []row{{committed: steady(300), lag: steady(7), readable: steady(0)}}}))},
		firing: []firing{{"KafkaGroupStopped", billing(), 9, 90}, {"KafkaGroupLSOLagSeconds", objective(billing(), ".* 100000 10m"), 16, 90}},
	},
	{
		name: "a group that commits without members, and does no more", minutes: 100,
		exporters: []*exporter{watched(clusterOf(blue, nil,
			group{name: "billing", topic: "orders", members: steady(0), state: func(m float64) string {
				if m < 70 {
					return "consuming"
				}
				return "inactive"
			}, rows: []row{{committed: growing(0, 100).until(69, steady(6900)), lag: growing(0, 10), seconds: growing(0, 1)}}}))},
		firing: []firing{{"KafkaGroupStopped", billing(), 75, 100}},
	},
	{
		name: "an offset commit that is pending", minutes: 20,
		exporters: []*exporter{watched(clusterOf(blue, []partition{idle("orders", 0)},
			group{name: "billing", topic: "orders", members: steady(1), state: inState("caught_up"), rows: []row{
				{partition: 0, committed: steady(400), lag: steady(0), pended: between(2, 13)},
				{partition: 1, committed: steady(400), lag: steady(0), pended: between(2, 6)},
			}}))},
		firing: []firing{{"KafkaGroupOffsetCommitPending", of("group", "billing", "topic", "orders", "partition", "0"), 8, 17}},
	},
	{
		name: "commits above the high watermark", minutes: 20,
		exporters: []*exporter{watched(clusterOf(blue, nil,
			group{name: "billing", topic: "orders", members: steady(0), state: func(m float64) string {
				if m >= 2 {
					return "ahead"
				}
				return "caught_up"
			}},
			group{name: "racing", topic: "orders", members: steady(1), state: func(m float64) string {
				if m >= 2 && m < 5 {
					return "ahead"
				}
				return "caught_up"
			}}))},
		firing: []firing{{"KafkaGroupCommitsAhead", billing(), 8, 20}},
	},
	{
		name: "committed offsets below the log start, of a group in use and of an abandoned one", minutes: 20,
		exporters: []*exporter{watched(clusterOf(blue, nil,
			group{name: "billing", topic: "orders", members: steady(1), state: inState("lost"), rows: []row{{committed: steady(1000), lag: steady(0)}}},
			group{name: "abandoned", topic: "orders", members: steady(0), state: inState("lost"), rows: []row{{committed: steady(1000), lag: steady(0)}}}))},
		firing: []firing{{"KafkaGroupCommitsLost", billing(), 6, 20}},
	},

	// The exporter.
	{
		name: "an exporter that shows no cluster, as its view has expired", minutes: 30,
		exporters: func() []*exporter {
			e := watched(clusterOf(blue, []partition{pinned(18, ongoing())}, reading("billing", "orders")))
			e.without = []string{"kafka_"}
			return []*exporter{e}
		}(),
	},
	{
		name: "an exporter that shows partitions only", minutes: 30,
		exporters: func() []*exporter {
			e := watched(clusterOf(blue, []partition{pinned(18, ongoing())}, reading("billing", "orders")))
			e.without = []string{"kafka_group", "kafka_partition_blocking"}
			return []*exporter{e}
		}(),
		firing: []firing{{"KafkaLSOStalled", held0(), 13, 24}},
	},
	{
		name: "the cluster's only exporter disappears", minutes: 30,
		exporters: []*exporter{
			{of: clusterOf(blue, []partition{busy(0)}), instance: "a:10308", up: between(0, 10)},
			{of: clusterOf(green, []partition{busy(0)}), instance: "g:10308"},
		},
		firing: []firing{
			{"LSOExporterDown", of(), 15, 30},
			{"LSOExporterTargetDown", exporterA(), 15, 30},
		},
	},
	{
		name: "the last exporter disappears", minutes: 30,
		exporters: []*exporter{{of: clusterOf(blue, []partition{busy(0)}), instance: "a:10308", up: between(0, 10)}},
		firing: []firing{
			{"LSOExporterDown", of(), 15, 30},
			{"LSOExporterTargetDown", exporterA(), 15, 30},
		},
	},
	{
		name: "the last exporter disappears, in an unnamed cluster", minutes: 30,
		exporters: []*exporter{{of: clusterOf("", []partition{busy(0)}), instance: "a:10308", up: between(0, 10)}},
		firing: []firing{
			{"LSOExporterDown", map[string]string{}, 15, 30},
			{"LSOExporterTargetDown", map[string]string{"job": "lso-exporter", "instance": "a:10308"}, 15, 30},
		},
	},
	{
		name: "the last exporter disappears, with rules for its cluster", minutes: 30,
		settings:  []string{"CLUSTER=blue"},
		exporters: []*exporter{{of: clusterOf(blue, []partition{busy(0)}), instance: "a:10308", up: between(0, 10)}},
		firing: []firing{
			{"LSOExporterDown", of(), 15, 30},
			{"LSOExporterTargetDown", exporterA(), 15, 30},
		},
	},
	{
		name: "one of two exporters disappears", minutes: 30,
		exporters: func() []*exporter {
			c := clusterOf(blue, []partition{busy(0)})
			return []*exporter{{of: c, instance: "a:10308", up: between(0, 10)}, {of: c, instance: "b:10308"}}
		}(),
		firing: []firing{{"LSOExporterTargetDown", exporterA(), 15, 30}},
	},
	{
		name: "an exporter that restarts", minutes: 30,
		exporters: func() []*exporter {
			e := watched(clusterOf(blue, []partition{busy(0)}))
			e.up, e.starts = between(10, 14).not(), []float64{14}
			return []*exporter{e}
		}(),
	},
	{
		name: "there was never an exporter", minutes: 62,
		exporters: nil,
		firing:    []firing{{"LSOExporterAbsent", map[string]string{}, 60, 62}},
	},
	{
		name: "there was never an exporter of the one cluster", minutes: 62,
		settings:  []string{"CLUSTER=blue"},
		exporters: []*exporter{{of: clusterOf(green, nil), instance: "g:10308"}},
		firing:    []firing{{"LSOExporterAbsent", of(), 60, 62}},
	},
	{
		name: "an exporter whose first sweep does not end", minutes: 10,
		exporters: func() []*exporter {
			e := watched(clusterOf(blue, nil))
			e.sweepless = true
			return []*exporter{e}
		}(),
		firing: []firing{{"LSOExporterStale", exporterA(), 1, 10}},
	},
	{
		name: "an exporter that cannot read everything for a while, then for good", minutes: 60,
		exporters: func() []*exporter {
			e := watched(clusterOf(blue, []partition{busy(0)}))
			e.incomplete = func(m float64) bool { return m >= 5 && m < 15 || m >= 30 }
			return []*exporter{e}
		}(),
		firing: []firing{{"LSOExporterIncomplete", exporterA(), 45, 60}},
	},
	{
		name: "a cluster that cannot be reached for a while", minutes: 30,
		exporters: []*exporter{{of: clusterOf(blue, nil), instance: "a:10308", incomplete: between(2, 11)}},
		firing:    []firing{{"LSOExporterBlind", of(), 7, 10}},
	},
	{
		name: "a cluster without topics", minutes: 10,
		exporters: []*exporter{watched(clusterOf(blue, nil))},
	},
	{
		name: "two exporters of one cluster, of which one can read nothing", minutes: 12,
		exporters: []*exporter{
			{of: clusterOf(blue, nil), instance: "a:10308", incomplete: from(2)},
			{of: clusterOf(blue, []partition{busy(0)}), instance: "b:10308", incomplete: from(2)},
		},
		firing: []firing{{"LSOExporterTargetBlind", exporterA(), 7, 12}},
	},
	{
		name: "an exporter that can read nothing, and is frozen", minutes: 20,
		exporters: []*exporter{{of: clusterOf(blue, nil), instance: "a:10308", incomplete: from(2), frozen: from(10)}},
		firing: []firing{
			{"LSOExporterBlind", of(), 7, 12},
			{"LSOExporterStale", exporterA(), 14, 20},
			{"LSOExporterIncomplete", exporterA(), 17, 20},
		},
	},
	{
		name: "an exporter that lacks an ACL", minutes: 20,
		exporters: func() []*exporter {
			e := watched(clusterOf(blue, []partition{busy(0)}))
			e.incomplete, e.kind = from(2), "unauthorized"
			return []*exporter{e}
		}(),
		firing: []firing{
			{"LSOExporterUnauthorized", exporterA(), 7, 20},
			{"LSOExporterIncomplete", exporterA(), 17, 20},
		},
	},

	// Authentication and TLS.
	{
		name: "an exporter whose password has changed", minutes: 30,
		exporters: []*exporter{refused("authentication", between(2, 21))},
		firing: []firing{
			{"LSOExporterAuthenticationFailed", exporterA(), 7, 20},
			{"LSOExporterIncomplete", exporterA(), 17, 20},
		},
	},
	{
		name: "one broker's certificate that has expired", minutes: 12,
		exporters: []*exporter{refused("tls", from(2))},
		firing:    []firing{{"LSOExporterAuthenticationFailed", exporterA(), 7, 12}},
	},
	{
		name: "a password that is changed at the brokers four minutes before it is at the exporter", minutes: 20,
		exporters: []*exporter{refused("authentication", between(2, 6))},
	},
	{
		name: "authentication still fails after a restart", minutes: 20,
		exporters: func() []*exporter {
			e := refused("authentication", from(2))
			e.starts = []float64{4, 10}
			return []*exporter{e}
		}(),
		firing: []firing{
			{"LSOExporterAuthenticationFailed", exporterA(), 7, 20},
			{"LSOExporterIncomplete", exporterA(), 17, 20},
		},
	},
	{
		name: "authentication fails until a restart with the correct password", minutes: 20,
		exporters: func() []*exporter {
			e := refused("authentication", between(2, 5))
			e.up, e.starts = between(5, 6).not(), []float64{6}
			return []*exporter{e}
		}(),
	},
	{
		name: "authentication failures without error metrics", minutes: 15,
		exporters: func() []*exporter {
			e := refused("authentication", from(2))
			e.without = []string{"lso_exporter_errors_total"}
			return []*exporter{e}
		}(),
	},
	{
		name: "two exporters of one cluster, of which one has the old password", minutes: 15,
		exporters: []*exporter{
			{of: clusterOf(blue, []partition{busy(0)}), instance: "b:10308"},
			refused("authentication", from(2)),
		},
		firing: []firing{{"LSOExporterAuthenticationFailed", exporterA(), 7, 15}},
	},
	{
		name: "two exporters of one cluster, and neither gets TLS", minutes: 15,
		exporters: []*exporter{
			{of: clusterOf(blue, nil), instance: "b:10308", incomplete: from(4), kind: "tls"},
			refused("tls", from(2)),
		},
		firing: []firing{
			{"LSOExporterAuthenticationFailed", exporterA(), 7, 15},
			{"LSOExporterAuthenticationFailed", of("job", "lso-exporter", "instance", "b:10308"), 9, 15},
			{"LSOExporterTargetBlind", of("job", "lso-exporter", "instance", "b:10308"), 9, 15},
		},
	},
	{
		name: "authentication fails in one of two clusters", minutes: 15,
		exporters: []*exporter{
			watched(clusterOf(blue, []partition{busy(0)})),
			{of: clusterOf(green, nil), instance: "g:10308", incomplete: from(2), kind: "authentication"},
		},
		firing: []firing{
			{"LSOExporterAuthenticationFailed", in(green, of("job", "lso-exporter", "instance", "g:10308")), 7, 15},
			{"LSOExporterBlind", in(green, of()), 7, 15},
		},
	},
	{
		name: "authentication fails in one of two clusters, with rules for the other", minutes: 15,
		settings: []string{"CLUSTER=blue"},
		exporters: []*exporter{
			watched(clusterOf(blue, []partition{busy(0)})),
			{of: clusterOf(green, nil), instance: "g:10308", incomplete: from(2), kind: "authentication"},
		},
	},

	// Configurations.
	{
		name: "a configuration that cannot be reloaded, and is corrected", minutes: 30,
		exporters: []*exporter{misread(blue, "a:10308", between(2, 21))},
		firing:    []firing{{"LSOExporterReloadFailed", exporterA(), 12, 20}},
	},
	{
		name: "a shard that disappears", minutes: 15,
		exporters: []*exporter{shardOf("0", "2", always), shardOf("1", "2", between(2, 12).not())},
		firing:    []firing{{"LSOExporterShardMissing", of("shard", "1", "shards", "2"), 7, 11}},
	},
	{
		name: "a shard that never starts", minutes: 8,
		exporters: []*exporter{shardOf("0", "3", always), shardOf("2", "3", always)},
		firing:    []firing{{"LSOExporterShardMissing", of("shards", "3"), 5, 8}},
	},
	{
		name: "a shard count that is reduced", minutes: 12,
		exporters: []*exporter{
			shardOf("0", "3", between(0, 4)), shardOf("1", "3", between(0, 3)), shardOf("2", "3", between(0, 2)),
			shardOf("0", "2", from(4)), shardOf("1", "2", from(3)),
		},
	},
	{
		name: "a sidecar without a valid configuration", minutes: 15,
		exporters: withRejectedSidecar(),
		firing:    []firing{{"LSOExporterConfigRejected", map[string]string{"job": "lso-exporter", "instance": "a:10308"}, 7, 11}},
	},
	{
		name: "a configuration that is corrected in time", minutes: 30,
		exporters: []*exporter{misread(blue, "a:10308", between(2, 11))},
	},
	{
		name: "a threshold for reloads", minutes: 8,
		settings:  []string{"ALERTS_EXPORTER_RELOAD=2m"},
		exporters: []*exporter{misread(blue, "a:10308", from(2))},
		firing:    []firing{{"LSOExporterReloadFailed", exporterA(), 4, 8}},
	},
	{
		name: "a bad configuration, and an exporter that restarts with a good one", minutes: 30,
		exporters: func() []*exporter {
			e := misread(blue, "a:10308", between(2, 11))
			e.up, e.starts = between(11, 12).not(), []float64{12}
			return []*exporter{e}
		}(),
	},
	{
		name: "a bad configuration, and an exporter that does not start again with it", minutes: 30,
		exporters: func() []*exporter {
			e := misread(blue, "a:10308", from(2))
			e.up = between(0, 15)
			return []*exporter{e, {of: e.of, instance: "b:10308"}}
		}(),
		firing: []firing{
			{"LSOExporterReloadFailed", exporterA(), 12, 17},
			{"LSOExporterTargetDown", exporterA(), 20, 30},
		},
	},
	{
		name: "an invalid configuration without reload metrics", minutes: 20,
		exporters: func() []*exporter {
			e := misread(blue, "a:10308", from(2))
			e.without = []string{reloadSuccessful}
			return []*exporter{e}
		}(),
	},
	{
		name: "a bad configuration of a cluster that cannot be read", minutes: 16,
		exporters: func() []*exporter {
			e := misread(blue, "a:10308", from(2))
			e.incomplete = from(2)
			return []*exporter{e}
		}(),
		firing: []firing{{"LSOExporterReloadFailed", exporterA(), 12, 16}},
	},
	{
		name: "two exporters of one cluster, of which one reads a bad configuration", minutes: 20,
		exporters: []*exporter{misread(blue, "b:10308", never), misread(blue, "a:10308", from(2))},
		firing:    []firing{{"LSOExporterReloadFailed", exporterA(), 12, 20}},
	},
	{
		name: "two clusters, with a bad configuration for one", minutes: 20,
		exporters: []*exporter{misread(blue, "a:10308", never), misread(green, "g:10308", from(2))},
		firing:    []firing{{"LSOExporterReloadFailed", in(green, of("job", "lso-exporter", "instance", "g:10308")), 12, 20}},
	},
	{
		name: "two clusters, with bad configurations, and rules for one", minutes: 20,
		settings:  []string{"CLUSTER=blue"},
		exporters: []*exporter{misread(blue, "a:10308", from(5)), misread(green, "g:10308", from(2))},
		firing:    []firing{{"LSOExporterReloadFailed", exporterA(), 15, 20}},
	},
	{
		name: "a bad configuration, in a cluster without a name", minutes: 15,
		exporters: []*exporter{misread("", "a:10308", from(2))},
		firing:    []firing{{"LSOExporterReloadFailed", map[string]string{"job": "lso-exporter", "instance": "a:10308"}, 12, 15}},
	},
}

// refused is an exporter whose TLS or SASL handshake with a broker fails at the
// given times.
func refused(kind string, when present) *exporter {
	e := watched(clusterOf(blue, []partition{busy(0)}))
	e.incomplete, e.kind = when, kind
	return e
}

// misread is an exporter whose configuration is invalid at the given times.
func misread(name, instance string, when present) *exporter {
	return &exporter{of: clusterOf(name, []partition{busy(0)}), instance: instance, misread: when}
}

// objective adds the label of an objective.
func objective(l map[string]string, text string) map[string]string {
	l["objective"] = text
	return l
}

// withRejectedSidecar has one sidecar without a configuration from minute 2 to 12.
func withRejectedSidecar() []*exporter {
	return []*exporter{misread(blue, "b:10308", never), {of: &cluster{}, instance: "a:10308", misread: between(2, 12), without: []string{alive, lastSweep, partitionsRead}}}
}

// shardOf returns an exporter that runs as the given shard at the given times.
func shardOf(shard, shards string, running present) *exporter {
	return &exporter{of: &cluster{name: blue}, instance: shard + "-of-" + shards, shard: []string{"shard", shard, "shards", shards}, sharded: running}
}
