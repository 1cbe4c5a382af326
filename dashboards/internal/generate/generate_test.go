package generate

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/cog/plugins"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"

	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/objective"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
)

// The committed files are the generated ones.
func TestDashboardsAreGenerated(t *testing.T) {
	for _, l := range layouts() {
		golden.Check(t, "../../"+l.uid+".json", encoded(t, l))
	}
}

func encoded(t *testing.T, l layout) []byte {
	t.Helper()
	content, err := l.encode()
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func forEachDashboard(t *testing.T, check func(*testing.T, layout)) {
	for _, l := range layouts() {
		t.Run(l.uid, func(t *testing.T) { check(t, l) })
	}
}

// panels returns the panels of dashboards, including those in collapsed rows.
func panels(t *testing.T, of ...layout) (all []*dashboard.Panel) {
	t.Helper()
	for _, l := range of {
		d, err := l.build()
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range d.Panels {
			if p.Panel != nil {
				all = append(all, p.Panel)
				continue
			}
			for i := range p.RowPanel.Panels {
				all = append(all, &p.RowPanel.Panels[i])
			}
		}
	}
	if len(all) < 10*len(of) {
		t.Fatalf("only %d panels", len(all))
	}
	return all
}

// A query belongs to a panel.
type query struct{ panel, expr, legend string }

func queries(t *testing.T) []query {
	t.Helper()
	var all []query
	for _, p := range panels(t, layouts()...) {
		for _, target := range p.Targets {
			q := target.(prometheus.Dataquery)
			legend := ""
			if q.LegendFormat != nil {
				legend = *q.LegendFormat
			}
			all = append(all, query{*p.Title, q.Expr, legend})
		}
	}
	return all
}

var (
	selector = regexp.MustCompile(`\b((?:kafka|lso_exporter)_[a-z_]+)(\{[^}]*\})?`)
	matched  = regexp.MustCompile(`([a-z_]+)(=~|=|!~|!=)"((?:[^"\\]|\\.)*)"`)
	lists    = regexp.MustCompile(`\b(?:by|on|group_left) \(([^)]*)\)`)
	braces   = regexp.MustCompile(`\{\{([a-z_]+)\}\}`)
)

// Selectors, groupings and legends use only the catalogue's metrics, labels and label values.
func TestQueriesUseCatalogueMetrics(t *testing.T) {
	values := map[string][]string{
		"verdict":   textsOf(lag.Verdicts()),
		"state":     textsOf(lag.GroupStates()),
		"kind":      {string(lag.MissUnauthorized)},
		"result":    {"committed", "timed_out", "complete", "good", "weak", objective.Met.String(), objective.Unknown.String()},
		"condition": {condition.Stopped.Name, condition.Lost.Name, condition.Ahead.Name, condition.TimedOut.Name, condition.Blocked.Name, condition.Stalled.Name, condition.Completing.Name},
		"alertname": kafkaAlerts,
		"metric":    slices.Collect(maps.Keys(catalogue)),
		"due":       {"true"},
		"id":        {condition.Stopped.Alert + "//////.*"},
	}
	for _, q := range queries(t) {
		has := map[string]bool{"cluster": true, "instance": true, "le": true, "finding": true, "name": true, "job": true, "pod": true, "problem": true}
		found := selector.FindAllStringSubmatch(q.expr, -1)
		if len(found) == 0 {
			t.Errorf("%s selects no metric: %s", q.panel, q.expr)
		}
		for _, m := range found {
			name := m[1]
			metric, declared := catalogue[name]
			if !declared {
				name = strings.TrimSuffix(name, "_bucket")
				metric, declared = catalogue[name]
				if !declared || metric.Type != metrics.Histogram {
					t.Errorf("%s selects %s, which is not in the catalogue", q.panel, m[1])
					continue
				}
			}
			for _, label := range metric.Labels {
				has[label] = true
			}
			for _, matcher := range matched.FindAllStringSubmatch(m[2], -1) {
				label, value := matcher[1], matcher[3]
				if label == "application" && matcher[2] == "!~" && slices.Contains(groupLists, name) {
					continue // see ofApplication
				}
				onlyForAll := name == partitionsRead && label == "topic"
				if label != "cluster" && !onlyForAll && !slices.Contains(metric.Labels, label) {
					t.Errorf("%s selects %s by %s, a label that it lacks", q.panel, name, label)
				}
				if variable, ok := strings.CutPrefix(value, "$"); ok {
					if variable != label || !slices.Contains(variableLabels, label) || matcher[2] != "=~" {
						t.Errorf("%s selects %s with %s", q.panel, name, matcher[0])
					}
					continue
				}
				for alternative := range strings.SplitSeq(value, "|") {
					if alternative != "" && !slices.Contains(values[label], alternative) {
						t.Errorf("%s selects %s=%q, which is not among %v", q.panel, label, alternative, values[label])
					}
				}
			}
			for _, label := range variableLabels {
				if q.mayIgnore(label, m[0]) {
					continue
				}
				if (slices.Contains(metric.Labels, label) || label == "cluster" && metric.Cluster) && !strings.Contains(m[2], label+`=~"$`+label+`"`) {
					t.Errorf("%s selects %s regardless of the variable %s", q.panel, name, label)
				}
			}
		}
		for _, list := range lists.FindAllStringSubmatch(q.expr, -1) {
			for label := range strings.SplitSeq(list[1], ", ") {
				if label != "" && !has[label] {
					t.Errorf("%s groups by %s, which none of its metrics has: %s", q.panel, label, q.expr)
				}
			}
		}
		for _, label := range braces.FindAllStringSubmatch(q.legend, -1) {
			if !has[label[1]] {
				t.Errorf("%s names series by %s, which no metric of it has", q.panel, label[1])
			}
		}
	}
}

// mayIgnore reports whether a selector of the query has a reason to ignore a variable.
func (q query) mayIgnore(variable, selector string) bool {
	follows := func(operator string) bool {
		return strings.Contains(strings.ReplaceAll(q.expr, "max_over_time(", ""), operator+" "+selector)
	}
	switch {
	case strings.Contains(selector, unlessAll), strings.HasPrefix(selector, applicationInfo): // see ofApplication
		return variable != "cluster"
	case variable == "cluster":
		return follows("unless on (job, instance)") // the test for an exporter without any cluster
	case slices.Contains([]string{"Due alerts", "Transaction timeouts", "Kafka fault"}, q.panel):
		return true
	case variable == "application":
		return strings.HasPrefix(selector, conditionSeconds) // the label names the cause, and not the subject
	case variable == "topic":
		return follows("unless on (" + byGroup + ")") // the test for a group without topics
	case strings.Contains(selector, `condition=~"stalled`):
		return variable == "group"
	default:
		return variable == "partition" && strings.HasPrefix(selector, conditionSeconds) // of a group
	}
}

// Older versions of Mimir and Thanos evaluate it wrongly on a subquery.
func TestEndModifiesOnlySelectors(t *testing.T) {
	onSelector := regexp.MustCompile(`\}(\[\$__range\])? @ end\(\)`)
	for _, q := range queries(t) {
		if strings.Contains(onSelector.ReplaceAllString(q.expr, ""), "@") {
			t.Errorf("%s: %s", q.panel, q.expr)
		}
	}
}

// A shared link names its panel by ID.
func TestOverviewKeepsReleasedPanelIDs(t *testing.T) {
	ids := make(map[string]uint32)
	for _, p := range panels(t, layouts()[0]) {
		ids[*p.Title] = *p.Id
	}
	for title, want := range map[string]uint32{
		"Due alerts": 2, "Stalled partitions": 3, "Kafka fault": 12, "Stall duration": 13,
		"LSO lag": 16, "HWM lag": 17, "Consume rate": 23, "Partition offsets": 25, "Lag by cause": 26,
	} {
		if ids[title] != want {
			t.Errorf("%s has the ID %d, want %d", title, ids[title], want)
		}
	}
}

// The links of tables lead to the other dashboards, where the history must be open.
func TestOnlyTheOverviewCollapsesPartitionHistory(t *testing.T) {
	forEachDashboard(t, func(t *testing.T, l layout) {
		for _, r := range l.rows {
			if r.title == "Partition history" && r.closed != (l.uid == UID) {
				t.Errorf("%s: collapsed is %v", r.title, r.closed)
			}
		}
	})
}

// Every verdict and every state has a colour.
func TestEveryVerdictAndStateHasAColour(t *testing.T) {
	for _, verdict := range lag.Verdicts() {
		if verdictColours[string(verdict)] == "" {
			t.Errorf("the verdict %s has no colour", verdict)
		}
	}
	for _, state := range lag.GroupStates() {
		if stateColours[state.String()] == "" || !slices.Contains(statePrecedence, state) {
			t.Errorf("the state %s has no colour or precedence", state)
		}
	}
}

// Generation fails for a metric that is not in the catalogue.
func TestUnknownMetric(t *testing.T) {
	for name, send := range map[string]func(){
		"no metric":    func() { of("kafka_partition_lso_stalled") },
		"no alert":     func() { alertNamed("KafkaBrokerDown") },
		"no histogram": func() { buckets(stalled) },
	} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("%s: no panic", name)
				}
			}()
			send()
		}()
	}
}

// The file passes the strict decoder of Grafana's SDK.
func TestDashboardIsWellFormed(t *testing.T) { forEachDashboard(t, checkFormat) }

func checkFormat(t *testing.T, l layout) {
	plugins.RegisterDefaultPlugins()
	var d board
	err := d.UnmarshalJSONStrict(encoded(t, l))
	var faults cog.BuildErrors
	if err != nil && !(errors.As(err, &faults) && len(faults) == 0) {
		t.Error(err)
	}
	var raw map[string]any
	if err := json.Unmarshal(encoded(t, l), &raw); err != nil {
		t.Fatal(err)
	}
	if raw["__inputs"] != nil || raw["id"] != nil {
		t.Error("the file has inputs or an id: it cannot be provisioned")
	}
}

// A variable depends only on earlier variables, so that Grafana can resolve them in order.
func TestVariablesDependOnEarlierOnes(t *testing.T) {
	d, err := Dashboard()
	if err != nil {
		t.Fatal(err)
	}
	before := []string{"datasource"}
	for _, v := range d.Templating.List[1:] {
		for _, m := range regexp.MustCompile(`\$([a-z]+)`).FindAllStringSubmatch(*v.Query.String, -1) {
			if !slices.Contains(before, m[1]) {
				t.Errorf("variable %s depends on %s, which is not before it", v.Name, m[1])
			}
		}
		before = append(before, v.Name)
	}
	if len(before) != 6 {
		t.Errorf("the variables are %v", before)
	}
}

func TestDashboardsOpenOnTheDefaultDataSource(t *testing.T) {
	forEachDashboard(t, func(t *testing.T, l layout) {
		var d struct {
			Templating struct {
				List []struct{ Current struct{ Text, Value any } }
			}
		}
		if err := json.Unmarshal(encoded(t, l), &d); err != nil {
			t.Fatal(err)
		}
		if source := d.Templating.List[0].Current; source.Text != "default" || source.Value != "default" {
			t.Errorf("the data source is %+v", source)
		}
	})
}

// A rate over a step needs two scrapes. The other tests miss that for a query that falls back to 0.
func TestRatesHaveAMinimumStep(t *testing.T) {
	overStep := regexp.MustCompile(`\b(rate|increase|deriv)\([^[]*\[\$__rate_interval]`)
	for _, p := range panels(t, layouts()...) {
		for _, target := range p.Targets {
			if q := target.(prometheus.Dataquery); overStep.MatchString(q.Expr) && q.Interval == nil {
				t.Errorf("%s: use overRates for %s", *p.Title, q.Expr)
			}
		}
	}
}

// Panels leave no gaps, have descriptions, and link to existing pages.
func TestPanels(t *testing.T) { forEachDashboard(t, checkPanels) }

func checkPanels(t *testing.T, l layout) {
	ids, titles := map[uint32]bool{}, map[string]bool{}
	width := uint32(0)
	for _, p := range panels(t, l) {
		if ids[*p.Id] || titles[*p.Title] {
			t.Errorf("%s: duplicate ID or title", *p.Title)
		}
		ids[*p.Id], titles[*p.Title] = true, true
		if len(*p.Description) < 20 {
			t.Errorf("%s has no description", *p.Title)
		}
		if len(p.Links) == 0 {
			t.Errorf("%s has no link", *p.Title)
		}
		if p.GridPos.X != width {
			t.Errorf("%s begins at column %d, and the one before ends at %d", *p.Title, p.GridPos.X, width)
		}
		width = p.GridPos.X + p.GridPos.W
		if width == fullWidth {
			width = 0
		}
	}
	text := string(encoded(t, l))
	links := regexp.MustCompile(regexp.QuoteMeta(docs)+`([a-z./-]+\.md)(#[a-z-]+)?`).FindAllStringSubmatch(text, -1)
	if len(links) < len(ids) {
		t.Fatalf("only %d links", len(links))
	}
	for _, l := range links {
		page, err := os.ReadFile(filepath.Join("../../../docs", l[1]))
		if err != nil {
			t.Error(err)
			continue
		}
		heading := strings.ReplaceAll(strings.TrimPrefix(l[2], "#"), "-", " ")
		if l[2] != "" && !regexp.MustCompile(`(?mi)^#+ `+heading+`$`).Match(page) {
			t.Errorf("%s has no heading %q", l[1], heading)
		}
	}
	if !strings.HasPrefix(defaults.Alerts.Runbooks, docs) {
		t.Errorf("runbooks are at %s, and the dashboard looks for them at %s", defaults.Alerts.Runbooks, docs)
	}
}

// Prometheus' parser accepts every query.
func TestQueriesParse(t *testing.T) {
	if _, err := exec.LookPath("promtool"); err != nil {
		t.Skip("promtool is not here; Debian's package is prometheus")
	}
	var rules strings.Builder
	rules.WriteString("groups: [{name: queries, rules: [\n")
	for i, q := range queries(t) {
		expr := strings.NewReplacer("$__rate_interval", "1m", "$__range", "1h").Replace(q.expr)
		fmt.Fprintf(&rules, "  {record: 'query:%d', expr: %s},\n", i, strconv.Quote(expr))
	}
	rules.WriteString("]}]\n")
	name := filepath.Join(t.TempDir(), "rules.yml")
	if err := os.WriteFile(name, []byte(rules.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	if output, err := exec.Command("promtool", "check", "rules", name).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, output)
	}
}

// Google's managed Prometheus supports only exact metric names.
func TestNoPatternSelectsMetrics(t *testing.T) {
	forEachDashboard(t, func(t *testing.T, l layout) {
		if strings.Contains(string(encoded(t, l)), "__name__") {
			t.Error("a query selects by __name__")
		}
	})
}

func TestRowLinksKeepTheClusterOfTheRow(t *testing.T) {
	links := 0
	for _, p := range panels(t, layouts()...) {
		text, err := json.Marshal(p)
		if err != nil {
			t.Fatal(err)
		}
		for _, link := range regexp.MustCompile(`"/d/[^"]*`).FindAllString(string(text), -1) {
			links++
			if !strings.Contains(link, "var-cluster=${__data.fields.cluster:") || !strings.Contains(string(text), `"cluster":"cluster"`) {
				t.Errorf("%s: the link %s needs the cluster, and the table that column", *p.Title, link)
			}
		}
	}
	if links == 0 {
		t.Error("no row links")
	}
}

// The unit "short" shows 1,234,567,890 and 1,234,568,890 as the same number.
func TestPositionsAreNotRounded(t *testing.T) {
	all := panels(t, layouts()...)
	p := all[slices.IndexFunc(all, func(p *dashboard.Panel) bool { return *p.Title == "Partition offsets" })]
	if unit := *p.FieldConfig.Defaults.Unit; unit != "locale" {
		t.Errorf("the unit is %s", unit)
	}
}

// A tooltip repeats the text of an empty graph beside each line that has a gap at that moment.
func TestTextOfAnEmptyGraphFitsAGap(t *testing.T) {
	for _, p := range panels(t, layouts()...) {
		if p.Type != "timeseries" {
			continue
		}
		if text := p.FieldConfig.Defaults.NoValue; text != nil && strings.Contains(*text, "time range") {
			t.Errorf("%s says %q of a line that it draws", *p.Title, *text)
		}
	}
}
