package alerting

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

var update = flag.Bool("update", false, "rewrite golden files and docs/reference/alerts.md")

// golden compares got with the file, or writes it there with -update.
func golden(t *testing.T, file, got string) {
	t.Helper()
	if *update {
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got == string(want) {
		return
	}
	t.Errorf("%s differs; run go test ./alerting -update and read the difference", file)
	for line := range strings.Lines(got) {
		if !strings.Contains(string(want), line) {
			t.Log("new line: ", line)
		}
	}
}

// annotated lists the scenarios whose final alerts are rendered.
var annotated = []story{
	{name: "retention nears a stopped group", minutes: 11, settings: lenient, exporters: forecastStories[0].exporters},
	{name: "a group skips records", minutes: 4, settings: lenient, exporters: forecastStories[2].exporters},
	{name: "a group falls behind", minutes: 22, settings: lenient, exporters: forecastStories[3].exporters},
	{name: "committed offsets expire", minutes: 4, exporters: []*exporter{watched(losingOffsets())}},
	{name: "a group omits a partition", minutes: 8, exporters: []*exporter{watched(omitting())}},
	{name: "ten groups stop together", minutes: 8, exporters: []*exporter{watched(massStopAtTwo())}},
	{name: "an old exporter", minutes: 6, exporters: []*exporter{{of: clusterOf(blue, nil), instance: "a:10308", without: []string{"lso_exporter_conditions_info"}}}},
	{name: "no exporter", minutes: 61},
	{name: "only sidecars remain", minutes: 64, exporters: []*exporter{
		healthySidecar(), {of: clusterOf(blue, nil), instance: "a:10308", up: between(0, 3), removed: true},
	}},
	{name: "one cluster under two names, and two under one", minutes: 6, exporters: conflicting()},
	{name: "sidecars", minutes: 14, exporters: slices.Concat(besideStandalone(), unreachableSidecars())},
	{name: "a missing shard", minutes: 8, exporters: []*exporter{shardOf("0", "2", always), shardOf("1", "2", between(0, 2))}},
	{name: "a sidecar without a valid configuration", minutes: 8, exporters: withRejectedSidecar()},
	{
		name: "a transaction near its timeout, with a line break in its ID", minutes: 12,
		exporters: []*exporter{watched(clusterOf(blue, []partition{pinned(18, &blocker{id: "billing\n7", verdict: "ongoing", began: 2, timeout: 15})}))},
	},
	{
		name: "failing producers", minutes: 9,
		exporters: []*exporter{watched(application(steady(0), steady(0), growing(0, 1), growing(0, 40)))},
	},
	{
		name: "a filter that selects nothing", minutes: 6,
		exporters: []*exporter{{of: clusterOf(blue, nil), instance: "a:10308", selectsNo: "topics"}},
	},
	{
		name: "a stall, and groups behind it", minutes: 14,
		exporters: []*exporter{watched(clusterOf(blue, []partition{pinned(18, ongoing())},
			group{name: "billing", topic: "orders", state: inState("blocked"), rows: []row{{committed: steady(1200)}}},
			group{name: `say "a\b"`, topic: "orders", state: inState("blocked"), rows: []row{{committed: steady(1200)}}}))},
	},
	{
		name: "a stall of which nothing is known, in a cluster without a name", minutes: 14,
		exporters: []*exporter{watched(clusterOf("", []partition{pinned(18, nil)}))},
	},
	{
		name: "a stall that only Prometheus remembers, and a group that shows no partitions", minutes: 17,
		exporters: func() []*exporter {
			e := watched(clusterOf(blue, []partition{pinned(18, &blocker{verdict: "unknown", reason: "no_read_on_topic", source: "observed", began: 14})},
				group{name: "billing", topic: "orders", state: inState("blocked")}))
			e.starts = []float64{14}
			return []*exporter{e}
		}(),
	},
	{
		name: "a hanging transaction, and an exporter that does not know yet", minutes: 9,
		exporters: func() []*exporter {
			p := pinned(18, &blocker{id: "billing-7", verdict: "hanging", began: 2})
			less := pinned(18, &blocker{verdict: "unknown", reason: "not_yet_confirmed", began: 2})
			return []*exporter{
				{of: clusterOf(blue, []partition{less}), instance: "0:10308"},
				{of: clusterOf(blue, []partition{p}), instance: "a:10308"},
			}
		}(),
	},
	{
		name: "a transaction that nobody knows", minutes: 9,
		exporters: []*exporter{watched(clusterOf(blue, []partition{pinned(18, &blocker{verdict: "ownerless", began: 2})}))},
	},
	{
		name: "an overdue transaction", minutes: 9,
		exporters: []*exporter{watched(clusterOf(blue, []partition{pinned(18, &blocker{id: "billing-7", verdict: "overdue", began: 2})}))},
	},
	{
		name: "an end marker that does not arrive", minutes: 9,
		exporters: []*exporter{watched(clusterOf(blue, []partition{pinned(18, &blocker{id: "billing-7", verdict: "completing", began: 2})}))},
	},
	{
		name: "a coordinator that is stuck, and no partition is held", minutes: 9,
		exporters: []*exporter{watched(&cluster{name: blue, completing: completingFrom(2)})},
	},
	{
		name: "a slow group, one that has stopped, one that is gone", minutes: 30, settings: []string{"ALERTS_GROUP_LAG=slow 1000 10m"},
		exporters: []*exporter{watched(clusterOf(blue, nil,
			group{name: "slow", topic: "orders", members: steady(1), state: inState("consuming"),
				rows: []row{{committed: growing(0, 100), lag: growing(0, 100), seconds: growing(0, 30)}}},
			group{name: "billing", topic: "orders", members: steady(3), state: inState("stopped")},
			group{name: "gone", topic: "orders", members: steady(1).until(2, steady(0)), state: inState("inactive"),
				rows: []row{{committed: steady(10), lag: steady(99)}}})).with(func(e *exporter) {
			// Only the rules know the limit on the age.
			e.policy.Objective = func(string) condition.Objective { return condition.Objective{Offsets: 1000} }
		})},
	},
	{
		name: "commits", minutes: 9,
		exporters: []*exporter{watched(clusterOf(blue, nil,
			group{name: "billing", topic: "orders", members: steady(1), state: inState("lost"), rows: []row{{partition: 3, committed: steady(10), pended: always}}},
			group{name: "mirrored", topic: "orders", members: steady(0), state: inState("ahead")}))},
	},
	{
		name: "exporters", minutes: 30,
		exporters: func() []*exporter {
			gone := &exporter{of: clusterOf(blue, nil), instance: "a:10308", up: between(0, 10)}
			frozen := &exporter{of: clusterOf(green, nil), instance: "b:10308", frozen: from(10)}
			refused := &exporter{of: clusterOf(green, nil), instance: "c:10308", incomplete: always, kind: "unauthorized"}
			return []*exporter{gone, frozen, refused}
		}(),
	},
	{
		name: "an exporter with an old password, one whose authorities are not the brokers', and one that does not count requests", minutes: 9,
		exporters: func() []*exporter {
			other := refused("tls", always)
			other.instance, other.of = "b:10308", clusterOf("", nil)
			silent := refused("tls", always)
			silent.instance, silent.without = "c:10308", []string{"lso_exporter_requests_total"}
			return []*exporter{refused("authentication", always), other, silent}
		}(),
	},
	{
		name: "bad configurations", minutes: 12,
		exporters: []*exporter{misread(blue, "a:10308", always), misread("", "b:10308", always)},
	},
}

// Matches the alerts that promtool reports as unexpected.
var (
	gotAlert    = regexp.MustCompile(`Labels:(\{.*\})\s*\n\s*Annotations:(\{.*\})`)
	quotedLabel = regexp.MustCompile(`([a-z_]+)=("(?:[^"\\]|\\.)*")`)
)

// The annotations of every alert match the rendered text in testdata.
func TestAnnotations(t *testing.T) {
	if !*update {
		promtool.Require(t)
	}
	var page strings.Builder
	said := make(map[string]bool)
	for i := range annotated {
		s := &annotated[i]
		c := s.config(t)
		groups := All(c.Cluster, c.Alerts)
		var alerts []promtool.Firing
		for _, g := range groups {
			for _, a := range g.Alerts {
				if !slices.ContainsFunc(alerts, func(before promtool.Firing) bool { return before.Name == a.Name }) {
					alerts = append(alerts, promtool.Firing{At: model.Duration(minutes(float64(s.minutes))), Name: a.Name})
				}
			}
		}
		output := s.input(t, PrometheusRules(groups)).Compare(t, alerts)
		if output == "" {
			t.Fatalf("%s: no alert fires", s.name)
		}
		fmt.Fprintf(&page, "== %s\n", s.name)
		got := gotAlert.FindAllStringSubmatch(output, -1)
		if got == nil {
			t.Fatalf("%s: promtool says\n%s", s.name, output)
		}
		for _, alert := range got {
			fmt.Fprintf(&page, "\n%s\n", alert[1])
			for _, name := range quotedLabel.FindAllStringSubmatch(alert[1], -1) {
				if name[1] == "alertname" {
					said[strings.Trim(name[2], `"`)] = true
				}
			}
			for _, annotation := range quotedLabel.FindAllStringSubmatch(alert[2], -1) {
				text, err := strconv.Unquote(annotation[2])
				if err != nil {
					t.Fatal(err)
				}
				if strings.Contains(text, "error expanding template") {
					t.Errorf("%s: %s", s.name, text)
				}
				fmt.Fprintf(&page, "  %s: %s\n", annotation[1], text)
			}
		}
		page.WriteString("\n")
	}
	golden(t, filepath.Join("testdata", "annotations.txt"), strings.TrimSpace(page.String())+"\n")
	for _, g := range All("", (&story{}).config(t).Alerts) {
		for _, a := range g.Alerts {
			if !said[a.Name] && !inWholeStories()[a.Name] {
				t.Errorf("what %s says is in no story", a.Name)
			}
		}
	}
}
