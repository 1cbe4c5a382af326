package alertoracle

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/monitor"
)

type dueBy = map[string]time.Duration

// pagesAt wants one page within nine minutes of each time.
func pagesAt(times ...time.Duration) wanted {
	return wanted{fmt.Sprint("a page after each of ", times), func(s seen) bool {
		return slices.EqualFunc(s.pages, times, func(n notification, at time.Duration) bool { return n.at > at && n.at <= at+9*minute })
	}}
}

// openUntil wants some page to be open from the first one until a time, and none at the end.
func openUntil(end time.Duration) wanted {
	return wanted{fmt.Sprint("an open page until ", end), func(s seen) bool {
		for resolved, n := range s.resolutions {
			if n.at < end && (len(s.pages) <= resolved+1 || s.pages[resolved+1].at > n.at) {
				return false
			}
		}
		return len(s.pages) > 0 && len(s.resolutions) == len(s.pages)
	}}
}

// cascade loses two brokers and then the third, which returns long before the others.
func cascade(w *world) {
	w.replicated("orders").fed().readBy("ok-shop", always)
	w.down(breaks, 45*minute, 2, 3)
	w.down(breaks+minute, 28*minute, 1)
	w.swept = func(p *monitor.Pipeline) {
		if missing := p.View().Outages.MissingBrokers(); w.now == 25*minute && !slices.Equal(missing, allBrokers) {
			w.t.Errorf("only the brokers %v are missing", missing)
		}
	}
}

// avoidsOfflinePartition returns a topic whose partition 1 goes offline, and whose writers use only partition 0.
func (w *world) avoidsOfflinePartition() *stream {
	scores := w.placed("scores", []int32{1}, []int32{3})
	scores.end = scores.end[:1]
	w.down(breaks, never, 3)
	return scores
}

// shops adds one group for each coordinator, and lets the exporter reach only broker 1 from breaks on.
func (w *world) shops(runs func() bool) {
	w.placed("orders", allBrokers).fed().readBy("shop-a", runs).readBy("shop-b", runs).readBy("shop-c", runs)
	w.once(breaks, func() { w.cut = []int32{2, 3} })
}

// leadersInOrder lets broker 1 coordinate shop-c, whatever Kafka would assign.
var leadersInOrder = layout{brokers: 3, properties: threeReplicas.properties, coordinators: [][]int32{{1, 2, 3}, {2, 3, 1}, {3, 1, 2}}}

// secondFault restarts a broker, and later stops it again until some time. The exporter is being replaced
// when that second fault begins.
func secondFault(until time.Duration) func(*world) {
	return func(w *world) {
		w.placed("legacy", []int32{3}).fed().readBy("archive", always)
		w.down(breaks, breaks+2*minute, 3)
		w.down(22*minute, until, 3)
		w.absent = func() bool { return w.within(22*minute, 23*minute) }
	}
}

var evidenceStories = []*story{{
	name: "brokers fail one after another", cluster: threeReplicas, length: 64 * minute,
	setup: func(w *world) {
		w.placed("legacy", []int32{3}).fed().readBy("ok-archive", always)
		w.replicated("orders").fed().readBy("ok-shop", always)
		w.down(breaks, 50*minute, 3)
		w.down(26*minute, 50*minute, 2)
		w.down(38*minute, 50*minute, 1)
	},
	paged:  dueBy{"cluster": breaks + 6*minute},
	wanted: map[string]wanted{"cluster": allOf(pagesAt(breaks, 26*minute, 38*minute), openUntil(50*minute)), "ok-.*": nothing},
}, {
	name: "the last broker returns first", cluster: threeReplicas, length: 58 * minute, setup: cascade,
	paged:  dueBy{"cluster": 34 * minute},
	wanted: map[string]wanted{"cluster": openUntil(45 * minute), "ok-.*": nothing},
}, {
	name: "the coordinators return before a partition", cluster: threeReplicas, length: 48 * minute, settings: []string{"ALERTS_KEEP_FIRING=0s"},
	setup: func(w *world) {
		w.placed("legacy", []int32{3}).fed().readBy("ok-archive", always)
		w.down(breaks, 40*minute, 3)
		w.down(breaks, 27*minute, 2)
	},
	paged:  dueBy{"cluster": breaks + 6*minute},
	wanted: map[string]wanted{"cluster": allOf(pages(2, 2), openUntil(40*minute))},
}, {
	name: "the reader of an offline partition is idle, and the exporter restarts", cluster: spareBrokers, length: 36 * minute,
	setup: func(w *world) {
		(&topic{world: w, name: w.placed("idle", []int32{3}).name, end: []int64{0}}).group().serves(plenty, always)
		w.down(breaks, never, 3)
		w.restarts = func() bool { return w.now == 20*minute }
	},
	// The new exporter cannot tell that the group is idle.
	paged: dueBy{"cluster": 26 * minute}, wanted: map[string]wanted{"cluster": onePage(25*minute, 28*minute), "idle": nothing},
}, {
	name: "the exporter restarts during a rolling restart", cluster: spareBrokers, length: 28 * minute,
	setup: func(w *world) {
		w.placed("legacy", []int32{2}, []int32{3}).fed().readBy("archive", always)
		w.down(breaks, breaks+2*minute, 2)
		w.down(22*minute, 24*minute, 3)
		w.restarts = func() bool { return w.now == 23*minute }
	},
	wanted: map[string]wanted{".*": nothing},
}, {
	name: "the exporter restarts during a broker's second restart", cluster: spareBrokers, length: 28 * minute,
	setup: secondFault(24 * minute), wanted: map[string]wanted{".*": nothing},
}, {
	name: "a sidecar restarts during a broker's second restart", cluster: spareBrokers, length: 28 * minute, exporters: [][]string{nil},
	setup: secondFault(24 * minute), wanted: map[string]wanted{".*": nothing},
}, {
	name: "the exporter restarts after a broker has failed again", cluster: spareBrokers, length: 34 * minute,
	setup: secondFault(never), wanted: map[string]wanted{"cluster": onePage(27*minute, 29*minute)},
}, {
	name: "a sidecar keeps restarting during a fault", cluster: spareBrokers, length: 30 * minute, exporters: [][]string{nil},
	setup: func(w *world) {
		w.placed("legacy", []int32{3}).fed().readBy("archive", always)
		w.down(breaks, never, 3)
		w.restarts = func() bool { return w.now > breaks && w.every(2*minute) }
	},
	wanted: map[string]wanted{"cluster": {"a page on the fault and one on the crash loop, which both stay", func(s seen) bool {
		return len(s.pages) == 2 && len(s.resolutions) == 0 &&
			firesFrom("KafkaCoordinatorOrPartitionDown", breaks+7*minute).holds(s) && firesFrom("LSOExporterRestarting", breaks+10*minute).holds(s)
	}}},
}, {
	name: "the exporter restarts before a fault has paged", cluster: spareBrokers, length: 42 * minute, exporters: [][]string{nil},
	setup: func(w *world) {
		w.placed("legacy", []int32{3}).fed().readBy("archive", always)
		w.down(breaks, never, 3)
		w.restarts = func() bool { return w.now == breaks+2*minute }
	},
	wanted: map[string]wanted{"cluster": onePage(breaks, breaks+8*minute)},
}, {
	name: "the only waiting group is deleted", cluster: spareBrokers, length: 38 * minute,
	setup: func(w *world) {
		w.placed("legacy", []int32{3}).fed().readBy("archive", w.except(breaks, never))
		w.down(breaks, never, 3)
		w.once(24*minute, (&group{world: w, name: "archive"}).delete)
		w.swept = func(p *monitor.Pipeline) {
			if f := p.View().Outages.Reported(); f != nil && w.now > 26*minute {
				w.t.Fatalf("at %v, %v still wait", w.now, f.Groups)
			}
		}
	},
	paged: dueBy{"cluster": breaks + 6*minute}, wanted: map[string]wanted{"cluster": resolvedBy(38 * minute)},
}, {
	name: "applications work beside an offline partition of their topic, and then fail", cluster: spareBrokers, length: 34 * minute,
	setup: func(w *world) {
		events, scores := w.placed("events", []int32{1}).fed(), w.avoidsOfflinePartition()
		sparse("scorer", events, scores, w.except(breaks+3*minute, never))
		noInput := &stream{world: w}
		flink("sink", noInput, scores, w.except(breaks+5*minute, never))
	},
	paged:  dueBy{"scorer": breaks + 10*minute, "sink": breaks + 15*minute},
	says:   map[string][]string{"scorer": {"No leader: scores-1", "!leave the applications"}},
	wanted: map[string]wanted{"scorer": pages(1, 1), "sink": pages(1, 1), "cluster": noPage},
}, {
	name: "the exporter cannot reach two healthy brokers, and a group hangs later", cluster: leadersInOrder, length: 32 * minute,
	setup:  func(w *world) { w.shops(w.except(22*minute, never)) },
	paged:  dueBy{"shop-c": 29 * minute},
	says:   map[string][]string{"shop-c": {"unreachable for the exporter", "!are down"}},
	wanted: map[string]wanted{"shop-c": pages(1, 1), "cluster": noPage},
}, {
	name: "neither the exporter nor the groups reach two brokers, which accept writes", cluster: leadersInOrder, length: 24 * minute,
	setup:  func(w *world) { w.shops(w.except(breaks, never)) },
	paged:  dueBy{"cluster": breaks + 7*minute, "shop-c": breaks + 7*minute},
	says:   map[string][]string{"cluster": {"may be unable", "brokers 2 and 3", "controller quorum", "!leave the applications"}},
	wanted: map[string]wanted{"cluster": pages(1, 1)},
}, {
	name: "groups commit although a fault is suspected", cluster: spareBrokers, length: 42 * minute,
	setup: func(w *world) {
		w.losesZone(breaks)
		events := w.busy("events", 1)
		events.consumer("slow", w.unless(at(plenty), at(3), breaks, never))
		events.consumer("dead", w.lives(0, 24*minute))
	},
	paged:  dueBy{"dead": 31 * minute},
	wanted: map[string]wanted{"slow": ticketBy(40 * minute), "dead": pages(1, 1), "cluster": noPage},
}, {
	name: "a fault hides a stopped group from a new exporter", cluster: spareBrokers, length: 56 * minute,
	setup: func(w *world) {
		w.placed("legacy", []int32{3}).fed().readBy("hidden", w.except(breaks, never))
		w.busy("events", 1).consumer("redeployed", w.unless(at(plenty), at(gone), breaks, 30*minute))
		w.down(24*minute, never, 3)
		w.restarts = func() bool { return w.now == 30*minute }
	},
	wanted: map[string]wanted{"hidden": stays(breaks), "cluster": stays(24 * minute), "redeployed": resolvedBy(52 * minute)},
}, {
	name: "a commit stays in PrepareCommit", length: 30 * minute,
	setup: func(w *world) {
		w.busy("bids", 1).consumer("pricer", w.lives(0, breaks))
		w.losesMarkers("pricer-0", breaks, never)
	},
	paged:  dueBy{"pricer": breaks + 7*minute},
	says:   map[string][]string{"pricer": {"lacks its marker on output-0", "All replicas are in sync", "!start it again", "!deadline"}},
	wanted: map[string]wanted{"pricer": pages(1, 1)},
}, {
	name: "jobs freeze with an open transaction", length: breaks + 8*minute,
	setup: func(w *world) {
		events := w.busy("events", 1)
		for group, id := range map[string]string{"billing": "billing-sink-0-7", "ranking": "ranking_sink-0-7", "pricing": "pricing.sink-0-7", "bill": "export-0-7"} {
			events.consumer(group, w.unless(at(plenty), at(frozen), breaks, never))
			w.stalls(id, group+"-out", breaks, never)
		}
	},
	paged: dueBy{"billing": breaks + 7*minute, "ranking": breaks + 7*minute, "pricing": breaks + 7*minute, "bill": breaks + 7*minute},
	says: map[string][]string{
		"billing": {"two-phase", "times out at"}, "ranking": {"two-phase", "times out at"}, "pricing": {"two-phase", "times out at"}, "bill": {"!two-phase"},
	},
}, {
	name: "an unnamed producer is slow, and another one gets stuck", length: 24 * minute,
	setup: func(w *world) {
		w.stalls("s3-export", "exports", minute, 10*minute+30*time.Second)
		w.stalls("orders-v2-writer", "orders", 11*minute, never)
	},
	paged: dueBy{"other": 22 * minute},
	says:  map[string][]string{"other": {`transaction of "orders-v2-writer"`}},
}, {
	name: "a duration is declared for a former name", length: 12 * minute, settings: []string{"TRANSACTIONS_DURATIONS=ledger-3fa85f64 20m"},
	setup: func(w *world) {
		w.stalls("ledger-3fa85f64-1", "ledger", minute, never)
		w.stalls("checkout-1", "checkout", minute, never)
	},
	paged: dueBy{"checkout": 12 * minute},
}, {
	name: "a reader that was seen caught up freezes before one record", length: 22 * minute,
	setup: func(w *world) {
		refunds := w.topic("refunds", 1).fed(w.trickle(breaks, never, never))
		refunds.consumer("payout", w.unless(at(plenty), at(frozen), breaks+minute, never))
		w.once(breaks+minute, func() { refunds.write(1) })
	},
	paged: dueBy{"payout": 22 * minute},
	says:  map[string][]string{"payout": {"its consumer does not commit", "!commits_last_record"}},
}}

func TestWhatIsSeenDecidesThePage(t *testing.T) {
	for _, s := range matrix.Sample(evidenceStories, 3) {
		t.Run(s.name, s.check)
	}
}
