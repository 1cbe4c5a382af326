package alerts

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/dashboards"
	"github.com/lso-exporter/lso-exporter/test/internal/promapi"
	"github.com/lso-exporter/lso-exporter/test/internal/promserver"
)

// crowd is a Prometheus configuration that scrapes the demo's exporter as three
// targets: two with the same cluster name, and one without a cluster name.
const crowd = `
global: {scrape_interval: 1s}
scrape_configs:
  - {job_name: one, honor_labels: true, static_configs: [{targets: [%[1]q], labels: {instance: one}}]}
  - {job_name: two, honor_labels: true, static_configs: [{targets: [%[1]q], labels: {instance: two}}]}
  - job_name: nameless
    honor_labels: true
    static_configs: [{targets: [%[1]q], labels: {instance: nameless}}]
    metric_relabel_configs: [{action: labeldrop, regex: cluster}]
`

// deployments lists further exporters of the demo's cluster, by their cluster label.
var deployments = map[string][]string{
	"shards": {"--shard.count=2 --shard.index=0 --collector.txnlog", "--shard.count=2 --shard.index=1 --collector.txnlog"},
	// Compact shows a young transaction only after alerts.stalled. The panels are checked at the time of
	// the page on that stall, so this threshold is half of the page's: it leaves time for a sweep and a scrape.
	"compact": {"--granularity=compact --collector.txnlog --alerts.stalled=6s"},
	"sidecars": {
		"--scope.kind=assigned --scope.host=127.0.0.1 --groups.include=dispatch", "--scope.kind=assigned --scope.host=127.0.0.1 --groups.exclude=dispatch",
		"--scope.kind=auto --groups.include=dispatch|bookkeeping", // it duplicates their partitions
	},
	"compact-sidecars": {
		"--granularity=compact --scope.kind=assigned --scope.host=127.0.0.1",
		"--granularity=compact --scope.kind=auto --groups.include=dispatch|bookkeeping --alerts.stalled=12s",
	},
}

// excuses holds the note with which a panel may be empty in a deployment.
var excuses = map[string]string{"sidecars": needsStandalone, "compact-sidecars": needsStandalone}

const needsStandalone = "Needs a standalone exporter"

// startCrowd starts those exporters and that Prometheus, and returns its address.
func (s *site) startCrowd(t *testing.T, folder, program string) string {
	t.Helper()
	scrapes := fmt.Sprintf(crowd, s.exporter)
	for cluster, exporters := range deployments {
		for i, flags := range exporters {
			flags += " --web.listen-address=127.0.0.1:0 --sweep.interval=2s --kafka.request-timeout=1s --transactions.look-up-after=4s --groups.still-after=15s --groups.member-lag"
			exporter := start(t, program, append(strings.Fields(flags), "--cluster="+cluster, "--bootstrap-server="+s.brokers[0])...)
			scrapes += fmt.Sprintf("  - {job_name: %s%d, honor_labels: true, static_configs: [{targets: [%q]}]}\n", cluster, i, exporter.Address())
		}
	}
	return promserver.Server{Dir: folder, Config: scrapes}.Start(t)
}

// startNative starts a Prometheus that scrapes the demo's exporter with native histograms, and returns its address.
func (s *site) startNative(t *testing.T) string {
	t.Helper()
	const scrapes = "scrape_configs: [{job_name: native, scrape_interval: 1s, honor_labels: true, static_configs: [{targets: [%q]}]}]"
	server := promserver.Server{Dir: t.TempDir(), Config: fmt.Sprintf(scrapes, s.exporter), Flags: []string{"--enable-feature=native-histograms"}}
	return server.Start(t)
}

// A panel holds the data-related fields of a dashboard panel. A collapsed row
// is a panel with nested panels.
type panel struct {
	Title, Description string
	Panels             []panel
	Targets            []struct {
		Expr, LegendFormat, RefID string
		Instant                   bool
	}
}

// A series is one result of a Prometheus query.
type series struct {
	Metric map[string]string
	Value  sample
	Values []sample
}

// A sample is a time and a value.
type sample [2]any

// last is the last value.
func (s series) last(t *testing.T) float64 {
	t.Helper()
	at := s.Value
	if len(s.Values) > 0 {
		at = s.Values[len(s.Values)-1]
	}
	v, err := strconv.ParseFloat(at[1].(string), 64)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// picks are variable values as Grafana substitutes them into queries.
type picks map[string]string

// filled substitutes variable values into an expression.
func (p picks) filled(expression string) string {
	values := []string{"$__rate_interval", "10s", "$__range", "1m"}
	for _, name := range []string{"cluster", "topic", "partition", "application", "group"} {
		value, picked := p[name]
		if !picked {
			value = ".*"
		}
		values = append(values, "$"+name, value)
	}
	return strings.NewReplacer(values...).Replace(expression)
}

// evaluate runs a range query, or an instant query at the end time.
func evaluate(t *testing.T, prometheus, expression string, instant bool, from, to time.Time) []series {
	t.Helper()
	path, values := "query_range", url.Values{"query": {expression}, "step": {"1"}}
	seconds := func(at time.Time) string { return strconv.FormatFloat(float64(at.UnixMilli())/1000, 'f', 3, 64) }
	values.Set("start", seconds(from))
	values.Set("end", seconds(to))
	if instant {
		path = "query"
		values.Set("time", seconds(to))
	}
	return promapi.Get[struct{ Result []series }](t, prometheus, path, values).Result
}

var inLegend = regexp.MustCompile(`\{\{([a-z_]+)\}\}`)

// A board holds the data-related fields of a dashboard.
type board struct {
	Panels     []panel
	Templating struct {
		List []struct{ Name, Type, Query string }
	}
}

// allDashboards returns the distinct panels of all dashboards, and their shared variables.
func allDashboards(t *testing.T) (all board) {
	files, _ := fs.Glob(dashboards.Files, "*.json") // the pattern is valid
	for _, file := range files {
		var b board
		content, err := dashboards.Files.ReadFile(file)
		if err = errors.Join(err, json.Unmarshal(content, &b)); err != nil {
			t.Fatal(err)
		}
		for _, p := range b.Panels {
			for _, p := range append(p.Panels, p) {
				if len(p.Targets) > 0 && all.query(p.Title) == "" {
					all.Panels = append(all.Panels, p)
				}
			}
		}
		all.Templating = b.Templating
	}
	if len(all.Panels) < 45 {
		t.Fatalf("only %d panels", len(all.Panels))
	}
	return all
}

// query returns the first query of a panel.
func (b board) query(title string) string {
	if i := slices.IndexFunc(b.Panels, func(p panel) bool { return p.Title == title }); i >= 0 {
		return b.Panels[i].Targets[0].Expr
	}
	return ""
}

// dashboardHasData checks every deployment at a time when ledger and shipments are blocked.
func (s *site) dashboardHasData(t *testing.T, begun, held time.Time) {
	b := allDashboards(t)
	hasData := func(t *testing.T, prometheus, cluster string) {
		b.checkPanels(t, cluster, func(expression string, instant bool) []series {
			expression = picks{"cluster": cluster}.filled(expression)
			if reply := evaluate(t, prometheus, expression, instant, begun, held); len(reply) > 0 {
				return reply
			}
			// Transactional IDs are counted once a minute. The first count fails if a
			// coordinator is still loading.
			return evaluate(t, prometheus, expression, false, begun, time.Now())
		})
	}
	for _, cluster := range slices.AppendSeq([]string{".*", "demo", ""}, maps.Keys(deployments)) {
		t.Run("cluster="+cluster, func(t *testing.T) {
			hasData(t, s.crowd, cluster)
			s.checkVariables(t, b, cluster)
			if cluster != ".*" {
				b.checkValues(t, func(expression string, instant bool) []series {
					return evaluate(t, s.crowd, picks{"cluster": cluster}.filled(expression), instant, begun, held)
				})
			}
		})
	}
	t.Run("native histograms", func(t *testing.T) {
		if len(evaluate(t, s.native, "kafka_transaction_duration_seconds_bucket", false, begun, held)) > 0 {
			t.Error("Prometheus has classic buckets")
		}
		hasData(t, s.native, "demo")
	})
	// Exporters with granularity group have no series per topic.
	for _, title := range []string{"Group state and lag", "LSO lag", "HWM lag", "LSO lag in time", "HWM lag in time"} {
		expression := strings.ReplaceAll(picks{"cluster": "demo"}.filled(b.query(title)), "kafka_group_topic_", "absent_")
		if len(evaluate(t, s.crowd, expression, true, begun, held)) == 0 {
			t.Errorf("%s has no data at granularity group", title)
		}
	}
}

// checkPanels requires data from every query, unless its panel documents a
// prerequisite.
func (b board) checkPanels(t *testing.T, cluster string, query func(string, bool) []series) {
	for _, p := range b.Panels {
		for _, target := range p.Targets {
			excuse := excuses[cluster]
			if excuse == needsStandalone && strings.Contains(target.Expr, "kafka_group_members") {
				excuse = "members is empty"
			}
			if cluster == "compact" && strings.Contains(target.Expr, "kafka_group_partition_lso_lag_seconds") && p.Title == "Lag by partition" {
				excuse = "no time lag"
			}
			if isDemo := cluster == "demo" || cluster == ""; isDemo && strings.Contains(target.Expr, "kafka_group_member_") {
				excuse = "groups.member_lag"
			}
			if strings.Contains(target.Expr, "kafka_group_objective_seconds_total") {
				excuse = "alerts.group_lag" // no deployment has an entry of its own
			}
			reply := query(target.Expr, target.Instant)
			// The demo takes minutes to show a recovering group, and a producer that commits nothing.
			late := strings.Contains(target.Expr, "catch_up_seconds") || strings.Contains(target.Expr, "NotCommitting")
			if len(reply) == 0 && !late && (excuse == "" || !strings.Contains(p.Description, excuse)) {
				t.Errorf("%s, query %s: no data", p.Title, target.RefID)
			}
			for _, label := range inLegend.FindAllStringSubmatch(target.LegendFormat, -1) {
				if label[1] != "cluster" && slices.ContainsFunc(reply, func(s series) bool { return s.Metric[label[1]] == "" }) {
					t.Errorf("%s, query %s: a series lacks the legend's label %s", p.Title, target.RefID, label[1])
				}
			}
		}
	}
}

// checkValues requires the same incident, counted once, in every deployment.
func (b board) checkValues(t *testing.T, query func(string, bool) []series) {
	for title, want := range map[string]float64{"Stalled partitions": 2, "Hanging transactions": 1, "Groups blocked": 2, "Groups stopped or lost": 0} {
		if reply := query(b.query(title), true); len(reply) != 1 || reply[0].last(t) != want {
			t.Errorf("%s is %v, want %v", title, reply, want)
		}
	}
	hangs := slices.DeleteFunc(query(b.query("Due alerts"), true), func(s series) bool { return !strings.HasPrefix(s.Metric["id"], "KafkaTransactionHanging") })
	if len(hangs) != 1 || hangs[0].Metric["severity"] != "critical" || hangs[0].Metric["summary"] == "" || hangs[0].Metric["next_step"] == "" {
		t.Errorf("Due alerts has %v, want the hanging transaction once, with its text", hangs)
	}
	for title, want := range map[string]string{
		"Blocking transactions": "ledger 0 ledger-import hanging, shipments 0 carrier-sync ongoing",
		"Stuck groups":          "bookkeeping ledger 0 ledger-import blocked, dispatch shipments 0 carrier-sync blocked",
		"Group state and lag":   "bookkeeping ledger blocked, dispatch shipments blocked",
	} {
		var rows []string
		for _, row := range query(b.query(title), true) {
			if m := row.Metric; m["group"] == "" || m["topic"] == "ledger" || m["topic"] == "shipments" {
				rows = append(rows, strings.Join(strings.Fields(fmt.Sprintln(m["group"], m["topic"], m["partition"], m["transactional_id"], m["verdict"], m["state"])), " "))
			}
		}
		slices.Sort(rows)
		if strings.Join(rows, ", ") != want {
			t.Errorf("%s has the rows %q, want %s", title, rows, want)
		}
	}
}

func (s *site) checkVariables(t *testing.T, b board, cluster string) {
	for _, v := range b.Templating.List {
		// No application is declared here, and sidecars count no transactional IDs.
		if v.Type != "query" || v.Name == "application" && strings.Contains(cluster, "sidecars") {
			continue
		}
		if expr, ok := strings.CutPrefix(v.Query, "query_result("); ok {
			expr = picks{"cluster": cluster}.filled(strings.ReplaceAll(strings.TrimSuffix(expr, ")"), "$__range", "1h"))
			want := `{"` + v.Name + `":"` + map[string]string{"topic": "shipments", "application": "carrier-sync", "group": "dispatch"}[v.Name] + `"}`
			if got := string(get(t, "http://"+s.crowd+"/api/v1/query?query="+url.QueryEscape(expr))); !strings.Contains(got, want) {
				t.Errorf("variable %s lacks %s: %s", v.Name, want, got)
			}
			continue
		}
		selector, label, found := strings.Cut(strings.TrimSuffix(strings.TrimPrefix(v.Query, "label_values("), ")"), "}, ")
		if found {
			selector += "}"
		} else {
			selector, label, _ = strings.Cut(selector, ", ")
		}
		var values struct{ Data []string }
		address := "http://" + s.crowd + "/api/v1/label/" + label + "/values?" + url.Values{"match[]": {picks{"cluster": cluster}.filled(selector)}}.Encode()
		if err := json.Unmarshal(get(t, address), &values); err != nil {
			t.Fatal(err)
		}
		want := map[string]string{"cluster": "demo", "topic": "shipments", "partition": "0", "group": "dispatch"}[v.Name]
		if want == "" || !slices.Contains(values.Data, want) {
			t.Errorf("variable %s offers %q by %s, and %q is not among them", v.Name, values.Data, v.Query, want)
		}
	}
}
