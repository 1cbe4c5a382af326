package alerting

import (
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
)

var ofOneCluster = story{settings: []string{"CLUSTER=blue"}}

// allAlerts returns every kind of alert, with and without a cluster filter.
func allAlerts(t *testing.T) []Alert {
	t.Helper()
	c := ofOneCluster.config(t)
	var alerts []Alert
	for _, cluster := range []string{"", c.Cluster} {
		for _, g := range All(cluster, c.Alerts) {
			alerts = append(alerts, g.Alerts...)
			last := &alerts[len(alerts)-1]
			last.Records = slices.Concat(g.Records, last.Records)
		}
	}
	if len(alerts) < 30 {
		t.Fatalf("only %d alerts", len(alerts))
	}
	return alerts
}

// conditions returns the expressions of an alert and of its recording rules.
func (a *Alert) conditions() string {
	all := a.Expr
	for _, r := range a.Records {
		all += "\n" + r.Expr
	}
	return all
}

var (
	metricSelector = regexp.MustCompile(`\b((?:kafka|lso_exporter)_[a-z_]+)(\{[^}]*\})?`)
	matched        = regexp.MustCompile(`([a-z_]+)(=~|=|!~|!=)("(?:[^"\\]|\\.)*")`)
)

// Queries use only metrics, labels and label values from the catalogue. Any
// other condition would never fire.
func TestQueriesUseCatalogueMetrics(t *testing.T) {
	declared := make(map[string]metrics.Metric)
	for _, m := range metrics.Catalogue() {
		declared[m.Name] = m
	}
	var alerts []string
	for _, k := range condition.Kinds() {
		alerts = append(alerts, k.Alert)
	}
	known := map[string][]string{
		"alertname": alerts,
		"reason":    textsOf(lag.Reasons()),
		"kind":      textsOf([]lag.MissKind{lag.MissUnauthorized, lag.MissAuthentication, lag.MissTLS}),
	}
	tried := make(map[string]bool)
	for _, a := range allAlerts(t) {
		for _, query := range []string{a.conditions()} {
			for _, m := range metricSelector.FindAllStringSubmatch(query, -1) {
				metric, ok := declared[m[1]]
				if !ok {
					t.Errorf("%s selects %s, which is not in the catalogue", a.Name, m[1])
					continue
				}
				for _, matcher := range matched.FindAllStringSubmatch(m[2], -1) {
					label, operator := matcher[1], matcher[2]
					ofTarget := label == "job" || label == "instance" || label == "namespace" || (label == "cluster" && metric.Cluster)
					if !ofTarget && !slices.Contains(metric.Labels, strings.TrimPrefix(label, "exported_")) {
						t.Errorf("%s selects %s by %s, a label that it lacks", a.Name, m[1], label)
					}
					value, err := strconv.Unquote(matcher[3])
					if err != nil {
						t.Errorf("%s: %v", a.Name, err)
					}
					values, closed := known[label]
					if !closed {
						continue
					}
					tried[label] = true
					alternatives := []string{value}
					if strings.Contains(operator, "~") {
						alternatives = strings.Split(value, "|")
					}
					for _, alternative := range alternatives {
						whole := regexp.MustCompile("^(?:" + alternative + ")$")
						if !slices.ContainsFunc(values, whole.MatchString) {
							t.Errorf("%s selects %s=%q, which is not among %v", a.Name, label, alternative, values)
						}
					}
				}
			}
		}
	}
	if got := slices.Sorted(maps.Keys(tried)); len(got) != len(known) {
		t.Errorf("only the values of %v were looked at", got)
	}
}

func textsOf[S ~string](values []S) []string {
	var texts []string
	for _, v := range values {
		texts = append(texts, string(v))
	}
	return texts
}

// With a configured cluster, every condition selects that cluster. Process
// metrics have no cluster label, so they must be joined with a cluster metric
// of the same target.
func TestRulesOfOneCluster(t *testing.T) {
	c := ofOneCluster.config(t)
	ofProcess := make(map[string]bool)
	for _, m := range metrics.Catalogue() {
		ofProcess[m.Name] = !m.Cluster
	}
	for _, g := range All(c.Cluster, c.Alerts) {
		if !strings.HasSuffix(g.Name, "-blue") {
			t.Errorf("a group of rules is named %s, as for another cluster", g.Name)
		}
		for _, a := range g.Alerts {
			if slices.Contains([]string{"LSOExporterConfigRejected", "LSOExporterTargetDown", "LSOExporterClusterConflict"}, a.Name) {
				continue // their exporters may have no cluster, or the wrong one
			}
			for _, m := range metricSelector.FindAllStringSubmatch(a.conditions(), -1) {
				if ofProcess[m[1]] && strings.Contains(a.Expr, " and on(job,instance) ("+m[1]) {
					continue
				}
				if !strings.Contains(m[2], `cluster="blue"`) {
					t.Errorf("%s selects %s of all clusters", a.Name, m[0])
				}
			}
		}
	}
}

// With another label for the cluster, nothing in the rules has the default one.
func TestClusterLabel(t *testing.T) {
	c := (&story{settings: []string{"CLUSTER=blue", "CLUSTER_LABEL=kafka_cluster"}}).config(t)
	rules := string(PrometheusRules(All(c.Cluster, c.Alerts)))
	if left := regexp.MustCompile(`[({,.]cluster[,=)}]`).FindString(rules); left != "" || !strings.Contains(rules, `kafka_cluster="blue"`) {
		t.Errorf("the rules have %q, or no matcher for the cluster", left)
	}
	for _, m := range metrics.Catalogue() {
		for _, label := range m.Labels {
			if !refusesClusterLabel(t, label) {
				t.Errorf("cluster_label accepts %s, a label of %s", label, m.Name)
			}
		}
	}
}

// Each alert has a summary, a next step and a runbook.
func TestAlertsAreComplete(t *testing.T) {
	c := ofOneCluster.config(t)
	for _, a := range allAlerts(t) {
		for name, text := range map[string]string{
			"summary": a.Summary, "description": a.Description, "next step": a.NextStep, "meaning": a.Meaning, "runbook": a.Runbook,
		} {
			if text == "" {
				t.Errorf("%s has no %s", a.Name, name)
			}
		}
		if _, err := url.ParseRequestURI(a.RunbookURL); err != nil || a.RunbookURL != c.Alerts.Runbooks+a.Runbook+".md" {
			t.Errorf("%s links to %s: %v", a.Name, a.RunbookURL, err)
		}
		for _, label := range a.Subject {
			if !strings.Contains(a.Summary, "$labels."+label) && !strings.Contains(a.Summary, "$labels.summary") && label != "job" {
				t.Errorf("the summary of %s does not name its %s", a.Name, label)
			}
		}
		if a.Severity != Critical && a.Severity != Warning {
			t.Errorf("%s has the severity %q", a.Name, a.Severity)
		}
	}
}

// Every linked runbook exists and has all sections. No runbook is unlinked.
func TestRunbooks(t *testing.T) {
	const folder = "../docs/runbooks"
	linked := make(map[string]bool)
	for _, a := range allAlerts(t) {
		linked[a.Runbook+".md"] = true
	}
	entries, err := os.ReadDir(folder)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if !linked[entry.Name()] && entry.Name() != "README.md" {
			t.Errorf("no alert links to %s", entry.Name())
		}
	}
	for name := range linked {
		content, err := os.ReadFile(filepath.Join(folder, name))
		if err != nil {
			t.Error(err)
			continue
		}
		at := 0
		for _, part := range []string{"# ", "\n## Meaning\n", "\n## Impact\n", "\n## Diagnosis\n", "\n## Mitigation\n", "\n## Verification\n"} {
			found := strings.Index(string(content)[at:], part)
			if found < 0 {
				t.Errorf("%s has no part %q in its place", name, strings.TrimSpace(part))
				break
			}
			at += found
		}
	}
}

// The documentation lists all alerts with their default thresholds between two
// markers.
func TestReferenceDocument(t *testing.T) {
	const (
		document = "../docs/reference/alerts.md"
		begin    = "<!-- alerts: made by go test ./alerting -update -->\n"
		end      = "<!-- end of alerts -->\n"
	)
	golden.CheckSection(t, document, begin, end, Reference(All("", defaults(t))))
}

// The checked-in rules match the default configuration.
func TestRulesFile(t *testing.T) {
	golden.Check(t, "../deploy/prometheus/lso-exporter.rules.yml", string(PrometheusRules(All("", defaults(t)))))
}

// refusesClusterLabel reports whether a configuration with every optional label refuses a cluster_label.
func refusesClusterLabel(t *testing.T, label string) bool {
	t.Helper()
	loaded, err := config.Load(config.Sources{Environment: []string{"LSO_EXPORTER_GROUPS_MEMBER_LAG=true", "LSO_EXPORTER_CLUSTER_LABEL=" + label}})
	if err == nil {
		_, err = loaded.ValidatedOffline()
	}
	return err != nil && strings.Contains(err.Error(), "label of")
}

// Every alert name in the documentation exists, or its page defines the alert.
func TestDocumentedAlertsExist(t *testing.T) {
	known := make(map[string]bool)
	for _, a := range allAlerts(t) {
		known[a.Name] = true
	}
	for _, name := range slices.Concat(ofRecipes, alertsIn(t, "../deploy/prometheus/test.rules.yml")) {
		known[strings.TrimSuffix(name, ".+")] = true
	}
	documents, err := filepath.Glob("../docs/*")
	if err != nil {
		t.Fatal(err)
	}
	runbooks, err := filepath.Glob("../docs/*/*.md")
	if err != nil {
		t.Fatal(err)
	}
	named := 0
	for _, document := range append(documents, runbooks...) {
		if !strings.HasSuffix(document, ".md") && !strings.HasSuffix(document, ".yml") {
			continue
		}
		content, err := os.ReadFile(document)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range alertName.FindAllString(string(content), -1) {
			if strings.Contains(string(content), "- alert: "+name) {
				continue
			}
			named++
			whole := regexp.MustCompile("^" + name + "$")
			if !slices.ContainsFunc(slices.Collect(maps.Keys(known)), whole.MatchString) {
				t.Errorf("%s names the alert %s, which does not exist", document, name)
			}
		}
	}
	if named < len(known)/2 {
		t.Errorf("only %d names found", named)
	}
}

// alertName matches an alert name or a prefix of alert names.
var alertName = regexp.MustCompile(`\b(?:Kafka(?:LSO|Transactions?|Producers|Group)|LSOExporter)(?:[A-Z][A-Za-z]*\b)?(?:\.\*)?`)

// defaults are the default thresholds.
func defaults(t *testing.T) config.Alerts {
	t.Helper()
	loaded, err := config.Load(config.Sources{})
	if err != nil {
		t.Fatal(err)
	}
	c, err := loaded.ValidatedOffline()
	if err != nil {
		t.Fatal(err)
	}
	return c.Alerts
}

// An inhibiting alert must outlast the alerts it inhibits. Otherwise the cause
// could resolve first and the consequence would send a notification. A warning must not
// inhibit a page.
func TestCausesOutlastConsequences(t *testing.T) {
	named := regexp.MustCompile(`^alertname =~? "(.*)"$`)
	matching := func(matchers []string) (found []Alert) {
		m := named.FindStringSubmatch(matchers[0])
		if m == nil {
			t.Fatalf("%v are not names of alerts", matchers)
		}
		name := regexp.MustCompile("^(?:" + m[1] + ")$")
		for _, a := range allAlerts(t) {
			if name.MatchString(a.Name) {
				found = append(found, a)
			}
		}
		return found
	}
	pairs := 0
	for _, rule := range exampleConfiguration(t).Inhibitions {
		for _, cause := range matching(rule.Sources) {
			for _, consequence := range matching(rule.Targets) {
				if cause.Severity == Warning && consequence.Severity == Critical {
					t.Errorf("the warning %s inhibits the page %s", cause.Name, consequence.Name)
				}
				if consequence.KeepFiring == 0 || cause.Name == "KafkaGroupMassStop" {
					continue // a mass stop lasts while the alerts of its groups fire
				}
				pairs++
				if cause.KeepFiring <= consequence.KeepFiring {
					t.Errorf("%s keeps firing for %v, but %s, which it inhibits, for %v", cause.Name, cause.KeepFiring, consequence.Name, consequence.KeepFiring)
				}
			}
		}
	}
	if pairs < 12 {
		t.Errorf("the example for Alertmanager silences %d alerts that go on", pairs)
	}
}
