package alertoracle

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/internal/promapi"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

const (
	overviewUID     = "lso-exporter"
	groupsUID       = "lso-exporter-groups"
	transactionsUID = "lso-exporter-transactions"
	healthUID       = "lso-exporter-health"

	calmTile, unknownTile = "0 green", "unknown purple"

	// lastSeen is the last scrape of the incident. By then it has lasted for 690 s, and 70 ticks have
	// written ten records to each partition. Both partitions of orders also have the open record.
	lastSeen                = incidentUntil - scrapeInterval
	incidentSeconds         = 690
	refundsLag, billingsLag = 700, 2 * 701
	// A group counts as stopped after groups.still_after.
	stoppedSeconds = incidentSeconds - 60
)

// TestDashboards compares the dashboards with what nightWorkload did.
func TestDashboards(t *testing.T) {
	promtool.Require(t)
	t.Parallel()
	n := recordNight(t)
	for name, check := range map[string]func(*testing.T, string){
		"a healthy cluster is calm":            n.checkCalm,
		"the tables list what the tiles count": n.checkIncident,
		"a time range shows its incidents":     n.checkHistory,
		"a group has only its own topics":      n.checkGroup,
		"a topic has its mean share":           n.checkShare,
	} {
		for _, cluster := range []string{"default", "compact", "topics", "shards", "replicas", "sidecars", "pods"} {
			t.Run(name+"/"+cluster, func(t *testing.T) { check(t, cluster) })
		}
	}
	t.Run("a group with only totals counts once", n.checkFlink)
	t.Run("the totals of a starting pod hide nothing", n.checkBriefTotals)
	t.Run("a total decides the rate", n.checkBriefPartitions)
	t.Run("omitted series give no green tile", n.checkSampleLimit)
	t.Run("green means watched", n.checkExporters)
	t.Run("no tile is green without data", n.checkNoData)
	t.Run("unidentified and hanging transactions count", n.checkOtherStalls)
	t.Run("the graphs of incidents have the worst 20", n.checkManyIncidents)
	t.Run("replicas give one row", n.checkReplicas)
	t.Run("each application has its share of aborts", n.checkAborts)
}

func shows(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s: got %q, want %q", what, got, want)
	}
}

// The second period follows a rollout and a scale-down, and includes a pod that ends without a sweep.
func (n night) checkCalm(t *testing.T, cluster string) {
	v := n.open(t, overviewUID, cluster, 0)
	for from, until := range map[time.Duration]time.Duration{nightLearned: incidentFrom, incidentUntil + minute: troubleFrom} {
		for at := from; at < until; at += scrapeInterval {
			v.End = n.start.Add(at)
			shows(t, fmt.Sprint("tiles at ", at), v.Tiles(), slices.Repeat([]string{calmTile}, 6)...)
		}
		shows(t, "transactions", v.Table("Blocking transactions", "topic"))
		shows(t, "groups", v.Table("Stuck groups", "group"))
		shows(t, "exporters", v.Table("Exporter status", "problem"), "none")
	}
}

func (n night) checkIncident(t *testing.T, cluster string) {
	v := n.open(t, overviewUID, cluster, lastSeen)
	if cluster == "replicas" {
		v.Topic = "orders|returns" // the new replica has not learned the sinks
	}
	shows(t, "tiles", v.Tiles(), "2 orange", "690 red", calmTile, "1 orange", "1 red", calmTile)
	shows(t, "transactions", v.Table("Blocking transactions", "topic", "partition", "transactional ID", "verdict", "age", "stalled for", "unstable offsets", "coordinator"),
		"orders 0 payments-7 ongoing 690 690 701 1", "orders 1 payments-7 ongoing 690 690 701 1")
	blocked := []string{"billing 0 blocked 690 701 payments-7", "billing 1 blocked 690 701 payments-7"}
	if cluster == "topics" {
		blocked = []string{"billing - blocked 690 1402 -"}
	}
	shows(t, "groups", v.Table("Stuck groups", "group", "partition", "state", "stuck for", "HWM lag", "transactional ID"),
		append(blocked, "refunds - stopped 630 700 -")...)

	// No alert is due yet, and granularity compact has no series of the partitions.
	v.End = n.start.Add(incidentFrom + minute)
	v.Group = "billing"
	shows(t, "groups blocked after a minute", v.Tiles()[3:4], "1 orange")
	shows(t, "groups after a minute", slices.Compact(v.Table("Stuck groups", "group", "state")), "billing blocked")
}

func (n night) checkHistory(t *testing.T, cluster string) {
	lines := []struct {
		graph, legend string
		peak          float64
	}{
		{"HWM lag", "billing on orders", billingsLag},
		{"LSO lag", "refunds on returns", refundsLag},
		{"Lag by cause", "isolation: unstable orders-0", billingsLag / 2},
		{"Stall duration", "payments-7 ongoing on orders", incidentSeconds},
		{"Stopped and blocked groups", "billing blocked on orders", incidentSeconds},
		{"Stopped and blocked groups", "refunds stopped on returns", stoppedSeconds},
	}
	// The longer ranges end in the future. The steps of the week fall on the start of the incident, into it and after it.
	for _, r := range []struct{ end, length, step time.Duration }{
		{troubleFrom, hour, scrapeInterval}, {8 * hour, day, 2 * minute},
		{day, 7 * day, 15 * minute}, {day, 7 * day, 20 * minute}, {day, 7 * day, 30 * minute},
	} {
		v := n.open(t, overviewUID, cluster, r.end)
		v.Range, v.Step = r.length, r.step
		for _, line := range lines {
			v.Partition = ""
			if line.graph == "Lag by cause" {
				v.Partition = "0" // both partitions stalled equally long
			}
			got := v.Peaks(line.graph)[line.legend+" "+cluster]
			if late := got.At.Sub(n.start) - lastSeen; math.Round(got.Value) != line.peak || late < 0 || late > r.step {
				t.Errorf("%s, %v until %v: %s peaks at %v, %v late; want %v", line.graph, r.length, r.end, line.legend, got.Value, late, line.peak)
			}
		}
	}
}

func (n night) checkGroup(t *testing.T, cluster string) {
	for group, topic := range map[string]string{"refunds": "returns", "billing": "orders"} {
		for _, at := range []time.Duration{lastSeen, nightEnds} {
			v := n.open(t, groupsUID, cluster, at)
			v.Group = group
			for _, graph := range []string{"Produce rate", "Partition offsets", "Lag by cause"} {
				legends := slices.Sorted(maps.Keys(v.Peaks(graph)))
				if len(legends) == 0 || slices.ContainsFunc(legends, func(l string) bool { return !strings.Contains(l, topic) }) {
					t.Errorf("%s of %s at %v has %q, want only %s", graph, group, at, legends, topic)
				}
			}
		}
	}
}

func (n night) checkShare(t *testing.T, cluster string) {
	v := n.open(t, transactionsUID, cluster, nightEnds)
	v.Range = nightEnds
	// A replica that runs for a few minutes counts those minutes twice.
	const tolerance = 0.06
	bars := v.Bars("Time with LSO below HWM, by topic")
	for topic, want := range map[string]float64{"orders": 12.0 / 42, "visits": 5.0 / 6, "returns": 0} {
		if got, shown := bars[topic+" "+cluster]; !shown || math.Abs(got-want) > tolerance {
			t.Errorf("want %.2f for %s, got %v", want, topic, bars)
		}
	}
}

func (n night) checkExporters(t *testing.T) {
	const incomplete, soon = "no complete sweep for 2m", troubleFrom + 3*minute
	unknown, calm := slices.Repeat([]string{unknownTile}, 5), slices.Repeat([]string{calmTile}, 5)
	for _, c := range []struct {
		cluster         string
		at              time.Duration
		tiles, problems []string
	}{
		{"blind", soon, unknown, []string{"only " + incomplete}},
		{"blind", nightEnds, unknown, []string{"- LSOExporterBlind", "only " + incomplete}},
		{"partial", soon, slices.Concat(calm[:3], unknown[3:]), []string{"only " + incomplete}},
		{"sidecars", soon, calm, []string{"walled " + incomplete}},
		{"vanished", nightEnds, unknown, []string{"- LSOExporterDown"}},
	} {
		t.Run(c.cluster, func(t *testing.T) {
			v := n.open(t, overviewUID, c.cluster, c.at)
			shows(t, "tiles", v.Tiles(), append(slices.Clone(c.tiles), "1 red")...)
			shows(t, "exporters", v.Table("Exporter status", "exporter", "problem"), c.problems...)
		})
	}
}

func (n night) checkNoData(t *testing.T) {
	for _, uid := range []string{overviewUID, healthUID} {
		shows(t, uid, slices.Compact(n.open(t, uid, "", day).Tiles()), unknownTile)
	}
}

func (n night) checkOtherStalls(t *testing.T) {
	v := n.open(t, overviewUID, "unidentified", lastSeen)
	shows(t, "tiles", v.Tiles()[:2], "2 orange", "690 red")
	shows(t, "transactions", v.Table("Blocking transactions", "topic", "partition", "verdict"), "orders 0 unknown", "orders 1 unknown")

	v = n.open(t, overviewUID, "compact", nightEnds)
	shows(t, "tiles", v.Tiles()[:3], "2 orange", "480 yellow", "2 red")
	shows(t, "transactions", v.Table("Blocking transactions", "topic", "partition", "verdict"), "ledger 0 hanging", "ledger 1 hanging")
}

// A replica that has just started gives many groups another state.
func (n night) checkReplicas(t *testing.T) {
	const groups = slowReaders + 5
	for at := podsReplaced; at < incidentUntil; at += scrapeInterval {
		v := n.open(t, overviewUID, "replicas", at)
		if rows := v.Table("Group state and lag", "group", "state"); len(rows) != groups {
			t.Errorf("at %v: want %d rows, got %q", at, groups, rows)
		}
		v.Topic = "orders"
		shows(t, "transactions", v.Table("Blocking transactions", "partition", "verdict"), "0 ongoing", "1 ongoing")
	}
}

func (n night) checkAborts(t *testing.T) {
	v := n.open(t, transactionsUID, "default", troubleFrom)
	v.Range = 20 * minute
	peaks := v.Peaks("Share of aborts, by application")
	for application, want := range map[string]float64{"pricing": 1.0 / 3, "visits": 0} {
		if got, shown := peaks[application]; !shown || math.Abs(got.Value-want) > 0.001 {
			t.Errorf("want %.2f for %s, got %v", want, application, peaks)
		}
	}
}

// Incident i lasts for i minutes and stalls i partitions, so the longest alone has over 20.
func (n night) checkManyIncidents(t *testing.T) {
	const incidents, shown = 25, 20
	db := &database{step: scrapeInterval, length: nightEnds, series: make(map[string][]float64)}
	var stalls, stops []string
	for i := 1; i <= incidents; i++ {
		name, at := fmt.Sprintf("app-%02d", i), time.Duration(i)*minute
		subject := fmt.Sprintf(`cluster="many",topic=%q`, name)
		for p := range i {
			const stall = `kafka_condition_seconds{%s,condition="stalled",partition="%d",episode="0",transactional_id=%q,verdict="ongoing"}`
			db.add(fmt.Sprintf(stall, subject, p, name), at, at.Seconds())
		}
		db.add(fmt.Sprintf(`kafka_condition_seconds{%s,condition="stopped",group=%q}`, subject, name), at, at.Seconds())
		db.add(fmt.Sprintf(`kafka_group_topic_state{%s,state="stopped",group=%q}`, subject, name), at, 1)
		if i > incidents-shown {
			stalls, stops = append(stalls, name+" ongoing on "+name+" many"), append(stops, name+" stopped on "+name+" many")
		}
	}
	promapi.Write(t, n.prometheus, n.start, db.step, n.seriesOf(t, db))
	v := n.open(t, overviewUID, "many", nightEnds)
	shows(t, "stalls", slices.Sorted(maps.Keys(v.Peaks("Stall duration"))), stalls...)
	shows(t, "groups", slices.Sorted(maps.Keys(v.Peaks("Stopped and blocked groups"))), stops...)
}

// Two compact sidecars show a group without members, and its output, as a standalone exporter does.
func (n night) checkFlink(t *testing.T) {
	overview := n.open(t, overviewUID, "flink", lastSeen)
	shows(t, "tiles", slices.Compact(overview.Tiles()), calmTile)
	shows(t, "topics", overview.Choices(overviewUID, "topic"), "events", "visits")

	v, standalone := n.open(t, groupsUID, "flink", lastSeen), n.open(t, groupsUID, "compact", lastSeen)
	v.Range = 10 * minute // after the checkpoint interval is learned
	standalone.Range, standalone.Group = v.Range, "flink"
	shows(t, "groups", v.Choices(groupsUID, "group"), "flink")
	columns := []string{"group", "topic", "state", "LSO lag", "HWM lag"}
	shows(t, "rows", v.Table("Group state and lag", columns...), standalone.Table("Group state and lag", columns...)...)
	for graph, legend := range map[string]string{"LSO lag": "flink on events", "Consume rate": "flink on events", "Produce rate": "events"} {
		if got, want := v.Peaks(graph)[legend+" flink"].Value, standalone.Peaks(graph)[legend+" compact"].Value; got != want || got == 0 {
			t.Errorf("%s peaks at %v, want %v", graph, got, want)
		}
	}
	if len(v.Peaks("Lost, ahead and pending commits")) == 0 {
		t.Error("the invalid commits are unknown")
	}
}

// A compact sidecar has totals until its member joins. Those of billing are 0, and its partition
// then exceeds all other groups.
func (n night) checkBriefTotals(t *testing.T) {
	const joined, subject = minute, `cluster="starting",topic="orders"`
	const total, part = subject + `,instance="new"`, subject + `,instance="old",partition="0"`
	db := &database{step: scrapeInterval, length: nightEnds, series: make(map[string][]float64)}
	for at := time.Duration(0); at <= db.length; at += db.step {
		for _, name := range []string{"lso_lag", "committed_offset"} {
			db.add(`kafka_group_partition_`+name+`{group="billing",`+part+"}", at, at.Seconds())
			for i := range slowReaders {
				db.add(fmt.Sprintf(`kafka_group_partition_%s{group="slow-%d",%s}`, name, i, part), at, at.Minutes())
			}
		}
		db.add(`kafka_group_partition_state{group="billing",state="stopped",`+part+"}", at, 1)
		db.add("kafka_partition_observed_seconds_total{"+part+"}", at, at.Seconds())
		db.add("kafka_partition_lso_below_hwm_seconds_total{"+part+"}", at, at.Seconds())
	}
	for at := time.Duration(0); at <= joined; at += db.step {
		db.add(`kafka_group_topic_lso_lag{group="billing",`+total+"}", at, 0)
		db.add(`kafka_group_topic_committed_offsets{group="billing",`+total+"}", at, 0)
		db.add(`kafka_group_topic_state{group="billing",state="undetermined",`+total+"}", at, 1)
		db.add("kafka_topic_observed_seconds_total{"+total+"}", at, at.Seconds())
		db.add("kafka_topic_lso_below_hwm_seconds_total{"+total+"}", at, 0)
		db.add("kafka_topic_max_lso_stalled_seconds{"+total+"}", at, 0)
	}
	promapi.Write(t, n.prometheus, n.start, db.step, n.seriesOf(t, db))

	v := n.open(t, overviewUID, "starting", joined)
	v.Group = "billing"
	shows(t, "state", v.Table("Group state and lag", "state"), "stopped")
	for _, graph := range []string{"LSO lag", "Consume rate"} {
		if n.open(t, overviewUID, "starting", nightEnds).Peaks(graph)["billing on orders starting"].Value == 0 {
			t.Errorf("%s lacks billing", graph)
		}
	}
	if bars := n.open(t, transactionsUID, "starting", nightEnds).Bars("Time with LSO below HWM, by topic"); bars["orders starting"] != 1 {
		t.Errorf("want the share 1 for orders, got %v", bars)
	}
}

// With compact, a partition has series only during an incident, so its slope can cover a part of a step.
func (n night) checkBriefPartitions(t *testing.T) {
	const subject = `cluster="burst",instance="a",topic="orders"`
	db := &database{step: scrapeInterval, length: nightEnds, series: make(map[string][]float64)}
	for at := time.Duration(0); at <= db.length; at += db.step {
		db.add("kafka_topic_high_watermark_offsets{"+subject+"}", at, at.Seconds())
		if at <= minute {
			db.add(`kafka_partition_high_watermark{partition="0",`+subject+"}", at, 2*at.Seconds())
		}
	}
	promapi.Write(t, n.prometheus, n.start, db.step, n.seriesOf(t, db))
	v := n.open(t, overviewUID, "burst", nightEnds)
	if rate := v.Peaks("Produce rate")["orders burst"].Value; math.Round(rate) != 1 {
		t.Errorf("the rate peaks at %v, want 1", rate)
	}
}

func (n night) checkSampleLimit(t *testing.T) {
	const omitted = "detail omitted by a limit"
	unknown, calm := slices.Repeat([]string{unknownTile}, 5), slices.Repeat([]string{calmTile}, 5)
	incident := []string{"2 orange", "690 red", calmTile, "1 orange", "1 red"}
	for _, c := range []struct {
		cluster, topic string
		at             time.Duration
		tiles          []string
	}{
		{"limited", "", nightLearned, calm},
		{"limited", "", lastSeen, incident},
		{"full", "orders", nightLearned, calm},
		{"full", "", lastSeen, slices.Concat(unknown[:3], incident[3:])},
		{"full", "", troubleFrom, calm},
		{"full-producer", "", nightLearned, slices.Concat(calm[:3], unknown[3:])},
		{"full-producer", "unwatched", nightLearned, unknown},
		{"full-producer", "", incidentFrom + minute, unknown},
		{"full-pod", "", lastSeen, unknown},
	} {
		t.Run(fmt.Sprint(c.cluster, "/", c.at), func(t *testing.T) {
			v := n.open(t, overviewUID, c.cluster, c.at)
			v.Topic = c.topic
			shows(t, "tiles", v.Tiles(), append(slices.Clone(c.tiles), calmTile)...)
			shows(t, "exporters", v.Table("Exporter status", "problem"), omitted)
		})
	}
	shows(t, "tiles without offsets or a limit", n.open(t, overviewUID, "no-offsets", minute).Tiles()[:3], unknown[:3]...)
	shows(t, "the first scrape", n.open(t, overviewUID, "full", 0).Table("Exporter status", "problem"), omitted)
}
