package alertoracle

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// withoutQuorum returns a cluster whose controller never fences a broker or shrinks an ISR.
func withoutQuorum() layout {
	cluster := leadersInOrder
	cluster.properties = map[string]string{"broker.session.timeout.ms": "86400000", "replica.lag.time.max.ms": "86400000"}
	maps.Copy(cluster.properties, leadersInOrder.properties)
	return cluster
}

// caughtUpShops adds one group for each coordinator. Each commits its records at once, while runs holds.
func (w *world) caughtUpShops(runs func() bool) {
	orders := w.placed("orders", allBrokers)
	w.each(func() {
		if !runs() {
			return
		}
		if end, code := orders.append(0); code == 0 {
			orders.end[0] = end
			for _, group := range []string{"shop-a", "shop-b", "shop-c"} {
				orders.commit(group, orders.end)
			}
		}
	})
}

// checkHiddenShop requires the report on the group of a silent coordinator to name that cause.
func checkHiddenShop(t *testing.T, p *monitor.Pipeline) {
	var reports reporter
	reports.follow(p)
	report := reports.watch.ReportOn(diagnose.Selection{Groups: []string{"shop-a", "shop-b", "shop-c"}})
	if text := fmt.Sprint(report.NotRead); !strings.Contains(text, "its coordinator is unavailable") {
		t.Error(text)
	}
}

// sidecarsOfShops has a sidecar for each of those groups.
var sidecarsOfShops = [][]string{
	{"SCOPE_KIND=auto", "GROUPS_INCLUDE=shop-a"}, {"SCOPE_KIND=auto", "GROUPS_INCLUDE=shop-b"}, {"SCOPE_KIND=auto", "GROUPS_INCLUDE=shop-c"},
}

var silentStories = []*story{{
	name: "one broker dies without a quorum, and the groups had caught up", cluster: withoutQuorum(), length: breaks + 20*minute,
	setup: func(w *world) {
		w.caughtUpShops(always)
		w.down(breaks, never, 3)
		w.swept = func(p *monitor.Pipeline) {
			if w.now == breaks+10*minute {
				checkHiddenShop(w.t, p)
			}
		}
	},
	paged:  dueBy{"cluster": breaks + 7*minute},
	says:   map[string][]string{"cluster": {"broker 3 is unreachable", "quorum may be lost", "path to them may be cut"}},
	wanted: map[string]wanted{"cluster": stays(breaks), "shop-.*": nothing},
}, {
	name: "one broker of an idle cluster dies without a quorum", cluster: withoutQuorum(), length: breaks + 10*minute,
	setup: func(w *world) {
		w.caughtUpShops(w.except(5*minute, never))
		w.down(breaks, never, 3)
	},
	paged: dueBy{},
}, {
	name: "the path to one broker is cut, and a sidecar cannot see its group", cluster: leadersInOrder, length: breaks + 10*minute, exporters: sidecarsOfShops,
	setup: func(w *world) {
		w.caughtUpShops(always)
		w.once(breaks, func() { w.cut = []int32{3} })
	},
	paged: dueBy{},
}, {
	name: "a consumer dies when the path to a broker without a coordinator is cut", cluster: spareBrokers, length: breaks + 10*minute,
	setup: func(w *world) {
		w.placed("orders", allBrokers).fed().readBy("dead", w.except(breaks, never)).readBy("ok-search", always)
		w.once(breaks, func() { w.cut = []int32{3} })
	},
	paged: dueBy{"dead": breaks + 6*minute + 20*time.Second},
}, {
	name: "the coordinator of an idle group fails, and only a topic that it has left has records", length: breaks + 10*minute,
	cluster: layout{brokers: 3, properties: map[string]string{"min.insync.replicas": "2"}, coordinators: [][]int32{allBrokers}},
	setup: func(w *world) {
		w.busy("legacy", 1)
		w.commit("migrated", noMember, "legacy", 0, 0)
		w.topic("orders", 1).consumer("migrated", at(plenty))
		w.down(breaks, never, 2, 3)
	},
	paged: dueBy{},
}, {
	name: "the exporter has a wrong password", length: breaks + 14*minute,
	setup: func(w *world) {
		orders := w.busy("orders", 1)
		orders.consumer("frozen", w.unless(at(plenty), at(frozen), breaks, never))
		orders.consumer("frozen-later", w.unless(at(plenty), at(frozen), breaks+minute, never))
		orders.consumer("ok-steady", at(plenty))
		orders.consumer("behind", w.unless(at(5), at(frozen), breaks+10*minute, breaks+13*minute))
		w.topic("rare", 1).fed(w.only(minute, 2*minute, breaks+8*minute)).consumer("ok-deployed", w.unless(at(plenty), at(gone), breaks+7*minute, breaks+11*minute))
		w.stalls("ledger-0", "ledger", breaks-minute, never)
		w.rejected = func() bool { return w.within(breaks, breaks+9*minute) }
		w.swept = func(p *monitor.Pipeline) {
			if outages := &p.View().Outages; outages.Recent() || outages.Fault != nil {
				w.t.Fatalf("an outage at %v", w.now)
			}
		}
	},
	paged:  dueBy{"frozen": breaks + 10*minute + 30*time.Second, "frozen-later": breaks + 10*minute + 30*time.Second, "ledger": breaks + 10*minute},
	says:   map[string][]string{"frozen": {"!Kafka had a fault"}},
	wanted: map[string]wanted{"cluster": notifiedBy("Blind", breaks+9*minute), "ok-.*": nothing},
}}

func TestASilentBrokerPagesOnlyIfCommitsStop(t *testing.T) {
	for _, s := range matrix.Sample(silentStories, 3) {
		t.Run(s.name, s.check)
	}
}
