package alertoracle

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/alerting"
	"github.com/lso-exporter/lso-exporter/dashboards"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/test/internal/grafana"
	"github.com/lso-exporter/lso-exporter/test/internal/promapi"
	"github.com/lso-exporter/lso-exporter/test/internal/promserver"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

const groupHistory = "Stopped and blocked groups"

// TestDashboardPages checks the overview while the rules know more than the running exporters.
func TestDashboardPages(t *testing.T) {
	promtool.Require(t)
	t.Parallel()
	server := promserver.Server{Dir: t.TempDir(), Flags: []string{"--web.enable-remote-write-receiver"}}
	n := night{server.Start(t), epoch}
	t.Run("pods are replaced and removed", n.checkLostPods)
	t.Run("every page needs no exporter", n.checkEveryPage)
	t.Run("other alerts do not show", n.checkOtherAlerts)
	t.Run("a subject counts once", n.checkCountedOnce)
	t.Run("the plain rules add no row", n.checkPlainPages)
	t.Run("a hang keeps its verdict", n.checkPagedVerdicts)
	t.Run("longer incidents hide no page", n.checkPageAmongIncidents)
	t.Run("the cluster label has another name", n.checkRenamedLabel)
	t.Run("a blind pod is one problem", n.checkBlindPod)
}

// A deployment replaces the pod of billing, which never joins again. The producer of a hang loses its last pod.
func (n night) checkLostPods(t *testing.T) {
	const deployed, removed, end = 12 * minute, 22 * minute, 25 * minute
	db := databaseOf(t, alerting.PrometheusRules(alerting.All("", settings(t).Alerts)), scrapeInterval, end)
	for _, m := range metrics.Catalogue() {
		db.queried[m.Name] = true
	}
	w := newWorld(t, layout{}, sweepInterval)
	w.busy("orders", 1).consumer("billing", w.lives(0, deployed))
	w.busy("returns", 1).consumer("refunds", at(plenty))
	ledger := w.topic("ledger", partitions)
	w.once(deployed, func() { ledger.hang("importer") })
	pods := map[string][]*watcher{
		"billing": {
			{instance: "old", settings: "SCOPE_KIND=auto GROUPS_INCLUDE=billing", until: deployed},
			{instance: "new", settings: "SCOPE_KIND=auto GROUPS_INCLUDE=billing", from: deployed + minute},
		},
		"importer": {{settings: "SCOPE_KIND=auto TOPICS_INCLUDE=ledger", until: removed}},
		"refunds":  {{settings: "SCOPE_KIND=auto GROUPS_INCLUDE=refunds"}},
	}
	for range w.ticks(end) {
		for workload, sidecars := range pods {
			for _, e := range sidecars {
				e.cluster, e.job = "shop", "shop/"+workload+"-lso-exporter"
				e.watch(w, db)
			}
		}
	}
	db.addAlerts(t)
	promapi.Write(t, n.prometheus, n.start, db.step, n.seriesOf(t, db))

	v := n.open(t, overviewUID, "shop", removed-minute)
	shows(t, "alerts with all pods", v.Table("Due alerts", "severity"), "critical", "critical", "critical")

	v = n.open(t, overviewUID, "shop", end)
	shows(t, "tiles", v.Tiles(), "2 orange", calmTile, "2 red", calmTile, "1 red", calmTile)
	shows(t, "groups", v.Table("Stuck groups", "group", "topic", "state"), "billing orders stopped")
	shows(t, "transactions", v.Table("Blocking transactions", "topic", "partition", "verdict"), "ledger 0 hanging", "ledger 1 hanging")
	if peak := v.Peaks(groupHistory)["billing stopped on orders shop"]; peak.Value < (10 * minute).Seconds() {
		t.Errorf("billing has the peak %v, want at least 10m", peak.Value)
	}

	v.Group, v.Topic = "refunds", "returns"
	shows(t, "tiles of another group", slices.Compact(v.Tiles()), calmTile)
	shows(t, "history of another group", groupLines(v))
	alerts := v.Table("Due alerts", "alert")
	if len(alerts) != 3 || !strings.HasPrefix(alerts[0], `Group "billing"`) {
		t.Fatalf("want the text on billing and two hangs, got %q", alerts)
	}
	shows(t, "hangs", alerts[1:], "KafkaTransactionHanging, topic ledger, partition 0",
		"KafkaTransactionHanging, topic ledger, partition 1")
}

// overviewOf shows some series in a cluster with the test's name. Durations are 60, and other values 1.
func (n night) overviewOf(t *testing.T, series ...string) grafana.View {
	db := &database{step: scrapeInterval, length: 5 * minute, series: make(map[string][]float64)}
	for _, s := range series {
		value := 1.0
		if strings.Contains(s, "_seconds{") {
			value = 60
		}
		for at := time.Duration(0); at <= db.length; at += db.step {
			db.add(strings.Replace(s, "{", fmt.Sprintf("{cluster=%q,", t.Name()), 1), at, value)
		}
	}
	promapi.Write(t, n.prometheus, n.start, db.step, n.seriesOf(t, db))
	return n.open(t, overviewUID, t.Name(), db.length)
}

func firingPage(name, labels string) string {
	return fmt.Sprintf(`ALERTS{alertstate="firing",severity="critical",alertname=%q,%s}`, name, labels)
}

func reportedPage(id, labels string) string {
	name, _, _ := strings.Cut(id, "/")
	return fmt.Sprintf(`kafka_alert_seconds{severity="critical",alertname=%q,id=%q,%s}`, name, id, labels)
}

// groupLines returns the legends of the history, without the cluster.
func groupLines(v grafana.View) (legends []string) {
	for _, legend := range slices.Sorted(maps.Keys(v.Peaks(groupHistory))) {
		legends = append(legends, strings.TrimSuffix(legend, " "+v.Cluster))
	}
	return legends
}

func (n night) checkEveryPage(t *testing.T) {
	var series, want []string
	for _, g := range alerting.All("", settings(t).Alerts) {
		for _, a := range g.Alerts {
			if a.Severity != alerting.Critical || strings.HasPrefix(a.Name, "LSOExporter") {
				continue
			}
			labels, text := "", a.Name
			for _, label := range a.Subject[1:] { // the first is the cluster
				labels += label + `="x",`
				text += ", " + label + " x"
			}
			series = append(series, firingPage(a.Name, labels+`replica="a"`), firingPage(a.Name, labels+`replica="b"`))
			want = append(want, text)
		}
	}
	slices.Sort(want)
	v := n.overviewOf(t, series...)
	shows(t, "alerts", v.Table("Due alerts", "alert"), want...)
	shows(t, "tiles", v.Tiles(), "1 orange", unknownTile, "1 red", unknownTile, "1 red", unknownTile)
	shows(t, "groups", v.Table("Stuck groups", "group", "state"), "x lost")
	shows(t, "history", groupLines(v), "x lost on x")

	v.Group, v.Partition = "other", "other"
	shows(t, "tiles of another selection", slices.Compact(v.Tiles()), unknownTile)
	v.Cluster = "other"
	shows(t, "alerts of another cluster", v.Table("Due alerts", "alert"))
}

func (n night) checkOtherAlerts(t *testing.T) {
	v := n.overviewOf(t, firingPage("KafkaBrokerDown", `id="1"`), firingPage("KafkaBrokerDown", `id="2"`),
		firingPage("KafkaGroupStoppedConsuming", `group="billing",topic="orders"`),
		`ALERTS{alertstate="pending",severity="critical",alertname="KafkaGroupStopped",group="billing",topic="orders"}`,
		`ALERTS{alertstate="firing",severity="warning",alertname="KafkaGroupMayBeStopped",group="billing",topic="orders"}`)
	shows(t, "alerts", v.Table("Due alerts", "alert"))
	shows(t, "tiles", slices.Compact(v.Tiles()), unknownTile)
	shows(t, "history", groupLines(v))
}

func (n night) checkCountedOnce(t *testing.T) {
	const billing, fault = `group="billing",topic="orders",`, `affects="coordinators",due="true",summary="fault"`
	v := n.overviewOf(t,
		firingPage("KafkaGroupStopped", billing+`namespace="shop",application="invoices"`),
		firingPage("KafkaGroupStopped", billing+`application="billing",mass_stop="true"`),
		reportedPage("KafkaGroupStopped/billing/orders///", billing+`due="false",summary="stop",pod="a"`),
		reportedPage("KafkaGroupStopped/billing/orders///", billing+`due="false",summary="stop",pod="b"`),
		`kafka_group_partition_state{`+billing+`partition="0",state="lost",pod="a"}`,

		firingPage("KafkaCoordinatorOrPartitionDown", `affects="coordinators"`),
		reportedPage("KafkaCoordinatorOrPartitionDown//////coordinators", fault),
		`kafka_alert_seconds{id="KafkaGroupStopped//////canary"}`,

		firingPage("KafkaProducersNotCommitting", `application="a"`),
		firingPage("KafkaProducersNotCommitting", `application="b"`),
		reportedPage("KafkaProducersNotCommitting//////a", `application="a",due="false",summary="timeouts"`))
	shows(t, "alerts", v.Table("Due alerts", "alert", "for"), "KafkaProducersNotCommitting, application b -", "fault 60", "stop 60", "timeouts 60")
	shows(t, "tile", v.Tiles()[4:5], "1 red")
	shows(t, "groups", v.Table("Stuck groups", "group", "state"), "billing lost")
	shows(t, "history", groupLines(v), "billing lost on orders")
}

func (n night) checkPlainPages(t *testing.T) {
	v := n.overviewOf(t,
		firingPage("KafkaLSOStalled", `topic="orders"`), firingPage("KafkaLSOStalled", `topic="returns"`),
		reportedPage("KafkaLSOStalled//orders/0//", `topic="orders",partition="0",due="true",summary="stall"`),
		firingPage("KafkaCoordinatorOrPartitionDown", ""),
		reportedPage("KafkaCoordinatorOrPartitionDown//////coordinators", `affects="coordinators",due="true",summary="fault"`))
	shows(t, "alerts", v.Table("Due alerts", "alert"), "KafkaLSOStalled, topic returns", "fault", "stall")
}

// A new exporter has no verdict yet. Any other verdict is newer than the page.
func (n night) checkPagedVerdicts(t *testing.T) {
	var series []string
	for p, verdict := range []string{"unknown", "ownerless", "ongoing"} {
		labels := fmt.Sprintf(`topic="ledger",partition="%d"`, p)
		series = append(series, firingPage("KafkaTransactionHanging", labels),
			fmt.Sprintf(`kafka_partition_blocking_transaction_info{%s,verdict=%q}`, labels, verdict),
			fmt.Sprintf(`kafka_condition_seconds{%s,condition="stalled",episode="0",verdict=%q}`, labels, verdict))
	}
	v := n.overviewOf(t, series...)
	shows(t, "tiles", v.Tiles()[:3], "3 orange", "60 yellow", "2 red")
	shows(t, "transactions", v.Table("Blocking transactions", "partition", "verdict", "stalled for"), "0 hanging 60", "1 ownerless 60", "2 ongoing 60")
}

func (n night) checkPageAmongIncidents(t *testing.T) {
	series := []string{firingPage("KafkaGroupStopped", `group="billing",topic="orders"`)}
	for i := range 25 {
		labels := fmt.Sprintf(`group="reader-%d",topic="orders"`, i)
		series = append(series, `kafka_group_topic_state{state="blocked",`+labels+"}", `kafka_condition_seconds{condition="blocked",`+labels+"}")
	}
	if lines := groupLines(n.overviewOf(t, series...)); !slices.Contains(lines, "billing stopped on orders") {
		t.Errorf("the history lacks billing: %q", lines)
	}
}

func (n night) checkRenamedLabel(t *testing.T) {
	const billing = `group="billing",topic="orders",`
	v := n.overviewOf(t, firingPage("KafkaGroupStopped", billing+`namespace="east"`),
		firingPage("KafkaGroupStopped", billing+`namespace="west"`), firingPage("KafkaGroupStopped", billing+`namespace="north"`))
	for _, p := range v.Panels {
		for i, target := range p.Targets {
			renamed := dashboards.WithClusterLabel([]byte(target.Expr), "namespace")
			p.Targets[i].Expr = strings.ReplaceAll(string(renamed), "$namespace", "east|west")
		}
	}
	shows(t, "alerts", v.Table("Due alerts", "severity"), "critical", "critical")
	shows(t, "tile", v.Tiles()[4:5], "2 red")
}

func (n night) checkBlindPod(t *testing.T) {
	const blind, down = `job="exporters",instance="a"`, `job="shop/billing-lso-exporter",instance="b"`
	v := n.overviewOf(t, firingPage("LSOExporterBlind", ""),
		firingPage("LSOExporterTargetBlind", blind), firingPage("LSOExporterIncomplete", blind),
		`lso_exporter_config_last_reload_successful{pod="exporter-0",`+blind+"}",
		firingPage("LSOExporterTargetDown", down), `up{pod="billing-0",`+down+"}")
	shows(t, "tile", v.Tiles()[5:], "2 red")
	shows(t, "exporters", v.Table("Exporter status", "pod", "problem"),
		"- LSOExporterBlind", "billing-0 LSOExporterTargetDown", "exporter-0 LSOExporterIncomplete", "exporter-0 LSOExporterTargetBlind")
}
