package alertoracle

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// A response holds the value of each series of a scrape.
type response map[string]string

func responseOf(exporter http.Handler) response {
	recorder, r := httptest.NewRecorder(), make(response)
	exporter.ServeHTTP(recorder, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	for line := range strings.Lines(recorder.Body.String()) {
		if space := strings.LastIndexByte(line, ' '); line[0] != '#' {
			r[line[:space]] = strings.TrimSpace(line[space:])
		}
	}
	return r
}

// having returns the series that contain all of some texts.
func (r response) having(texts ...string) response {
	found := maps.Clone(r)
	for _, text := range texts {
		maps.DeleteFunc(found, func(series, _ string) bool { return !strings.Contains(series, text) })
	}
	return found
}

func (r response) mustHave(t *testing.T, want response) {
	t.Helper()
	for series, value := range want {
		if r[series] != value {
			t.Fatalf("%s is %q, want %s", series, r[series], value)
		}
	}
}

func (r response) mustLack(t *testing.T, texts ...string) {
	t.Helper()
	for series := range r.having(texts...) {
		t.Fatalf("unexpected series %s", series)
	}
}

// writesEverywhere keeps a transaction open on every partition of a topic, and commits it at an interval.
func (t *topic) writesEverywhere(id string, interval time.Duration) {
	p := t.initProducerFor(id, 15*minute)
	t.each(func() {
		if !t.every(interval) {
			return
		}
		if t.now > 0 {
			p.end(true)
		}
		for n := range t.end {
			p.send(p.session.AddPartitions(t.name, int32(n)))
			p.writeTo(t.name, n)
		}
	})
}

// compareSidecars runs a sidecar at both granularities, and calls check after each sweep. It returns the
// last response of the compact one.
func (w *world) compareSidecars(length time.Duration, variables string, check func(full, compact response)) (last response) {
	start := func(granularity string) *monitor.Pipeline {
		return monitor.NewSerialPipeline(w, settings(w.t, strings.Fields(variables+" SCOPE_KIND=auto GRANULARITY="+granularity)...), w.sim.Now)
	}
	full, compact := start("partition"), start("compact")
	for range w.ticks(length) {
		full.Runner.Sweep(w.t.Context())
		compact.Runner.Sweep(w.t.Context())
		all := responseOf(full.Exposition())
		last = responseOf(compact.Exposition())
		last.mustHave(w.t, all.having("kafka_alert_"))
		for _, ofWholeGroup := range []string{"kafka_group_topic_backlog", "kafka_group_lso_lag", "kafka_group_max_", "kafka_group_members", "kafka_group_info"} {
			last.mustLack(w.t, ofWholeGroup)
		}
		check(all, last)
	}
	return last
}

const (
	manyPartitions = 300
	// sidecarSeries is the budget of a healthy sidecar with compact, so that 100 pods have at most 50,000.
	sidecarSeries = 500
)

func (w *world) mustBeSmall(r response) {
	if len(r) > sidecarSeries {
		w.t.Fatalf("%v: %d series, %d of them alerts", w.now, len(r), len(r.having("kafka_alert_")))
	}
}

func TestCompactSidecarKeepsItsMembersPartitions(t *testing.T) {
	w := newWorld(t, layout{}, sweepInterval)
	w.service("billing", classicProtocol, 4, w.busy("orders", 12))
	w.topic("invoices", manyPartitions).writesEverywhere("billing-0", 30*time.Second)
	last := w.compareSidecars(3*minute, "GROUPS_INCLUDE=billing TOPICS_INCLUDE=orders|invoices SCOPE_CLIENT_ID="+pod(0), func(full, compact response) {
		w.mustBeSmall(compact)
		compact.mustHave(t, full.having(`topic="orders"`))
		full.mustHave(t, compact.having(`topic="orders"`))
		compact.mustLack(t, "kafka_partition_", `topic="invoices"`)
	})
	// Each partition has six records with their markers, and an open one.
	last.mustHave(t, response{`kafka_topic_high_watermark_offsets{topic="invoices"}`: "3900", `kafka_topic_unstable_offsets{topic="invoices"}`: "300"})
	if n := len(last.having("kafka_group_partition_lso_lag_seconds")); n != 3 {
		t.Errorf("%d partitions have a time lag, want 3", n)
	}
}

func TestCompactSidecarOfFlink(t *testing.T) {
	w := newWorld(t, layout{}, sweepInterval)
	w.busy("clicks", manyPartitions).groupNamed("sessions").checkpoints(minute)
	w.topic("visits", manyPartitions).writesEverywhere("sessions-0-0", minute)
	last := w.compareSidecars(4*minute+w.tick, "GROUPS_INCLUDE=sessions TOPICS_INCLUDE=clicks|visits", func(_, compact response) { w.mustBeSmall(compact) })
	last.mustHave(t, response{
		`kafka_group_topic_lso_lag{group="sessions",topic="clicks"}`:                 "3000",
		`kafka_group_unread_offsets{group="sessions",partition="",topic="clicks"}`:   "3000",
		`kafka_group_topic_state{group="sessions",state="consuming",topic="clicks"}`: "1",
	})
}

// Only one of two groups on a topic is seen as a whole. A third has offsets on a part of another topic.
func TestCompactSidecarHasNoPartialTotal(t *testing.T) {
	w := newWorld(t, layout{}, sweepInterval)
	orders := w.busy("orders", 4)
	w.service("billing", classicProtocol, 2, orders)
	orders.groupNamed("archive").checkpoints(w.tick)
	w.topic("refunds", 4).groupNamed("audit").seek(0, 0)
	const variables = "GROUPS_INCLUDE=billing|archive|audit COMPATIBILITY_KAFKA_EXPORTER=true SCOPE_CLIENT_ID="
	last := w.compareSidecars(minute, variables+pod(0), func(full, compact response) {
		full.mustHave(t, compact.having(`group="billing"`))
		compact.mustHave(t, full.having("kafka_consumergroup_"))
		compact.mustHave(t, full.having("kafka_topic_partition_"))
		compact.mustHave(t, full.having("kafka_partition_", `topic="refunds"`))
		compact.mustLack(t, "kafka_topic_high_watermark_offsets", `topic="refunds"`)
	})
	last.mustHave(t, response{`kafka_group_topic_lso_lag{group="archive",topic="orders"}`: "0", `kafka_topic_high_watermark_offsets{topic="orders"}`: "280"})
	if n := len(last.having("kafka_partition_high_watermark", `topic="orders"`)); n != 2 {
		t.Errorf("%d partitions of orders have series, want the member's 2", n)
	}
}

// Every pod watches a topic that has lost its last member.
func TestCompactSidecarHasTotalsOfAnUnassignedTopic(t *testing.T) {
	w := newWorld(t, layout{}, sweepInterval)
	w.busy("refunds", 4).groupNamed("billing").seekAll(0)
	w.service("billing", classicProtocol, 2, w.busy("orders", 4))
	last := w.compareSidecars(minute, "GROUPS_INCLUDE=billing SCOPE_CLIENT_ID="+pod(0), func(_, compact response) {
		compact.mustLack(t, "kafka_group_topic_lso_lag", `topic="orders"`)
	})
	last.mustHave(t, response{`kafka_group_topic_lso_lag{group="billing",topic="refunds"}`: "280"})
}

func TestCompactSidecarShowsTrouble(t *testing.T) {
	w := newWorld(t, layout{}, sweepInterval)
	w.topic("invoices", 10).hang("zombie")
	last := w.compareSidecars(3*minute, "TOPICS_INCLUDE=invoices", func(_, compact response) { compact.mustLack(t, `partition="2"`) })
	last.mustHave(t, response{`kafka_partition_unstable_offsets{partition="1",topic="invoices"}`: "1"})
}

func TestCompactSidecarReportsAMissingACL(t *testing.T) {
	w := newWorld(t, layout{}, sweepInterval)
	w.describeOnly()
	w.topic("invoices", 10).writesEverywhere("billing-0", minute)
	const denied = `reason="no_read_on_topic"`
	reports := 0
	w.compareSidecars(3*minute, "TOPICS_INCLUDE=invoices", func(full, compact response) {
		want := min(1, len(full.having(denied)))
		if got := len(compact.having(denied)); got != want {
			t.Fatalf("%v: %d series name the ACL, want %d", w.now, got, want)
		}
		reports += want
	})
	if reports == 0 {
		t.Error("no lookup was denied")
	}
}

func TestCompactSidecarStaysSmallWhileABrokerRestarts(t *testing.T) {
	w := newWorld(t, spareBrokers, sweepInterval)
	kit.Client{T: t, Cluster: w.sim}.Create(kit.Placed("invoices", []int32{1, 2}, []int32{2, 3}))
	w.down(w.tick, never, 2, 3)
	last := w.compareSidecars(minute, "TOPICS_INCLUDE=invoices", func(_, compact response) { compact.mustLack(t, `partition="0"`) })
	last.mustHave(t, response{`kafka_partition_replicas{partition="1",topic="invoices"}`: "2"}) // it has no leader
	last.mustLack(t, "kafka_topic_high_watermark_offsets")
}
