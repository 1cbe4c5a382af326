package alerting

import (
	"cmp"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// A story is a scenario: a cluster, its exporters and the expected alerts.
// Every alert is checked each minute, and unlisted alerts must not fire.
type story struct {
	name      string
	minutes   int
	settings  []string      // SETTING=VALUE, as environment variables without their prefix
	scrape    time.Duration // default: usualScrape
	exporters []*exporter
	firing    []firing
	// borderline is a group whose place in a mass stop is decided by less than two minutes.
	borderline string
}

// firing is an alert that fires from one minute to another, both included.
type firing struct {
	alert    string
	labels   map[string]string
	from, to int
}

func (s *story) config(t *testing.T) config.Config {
	t.Helper()
	environment := []string{"LSO_EXPORTER_ALERTS_RUNBOOKS=https://runbooks/"}
	for _, setting := range s.settings {
		environment = append(environment, "LSO_EXPORTER_"+setting)
	}
	loaded, err := config.Load(config.Sources{Environment: environment})
	if err != nil {
		t.Fatal(err)
	}
	c, err := loaded.ValidatedOffline()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// check compares the alerts of every minute with the expected ones. Every rule gets the foreign
// labels. Annotations are omitted, because another test checks them.
func (s *story) check(t *testing.T, foreign map[string]string) {
	t.Helper()
	c := s.config(t)
	groups := All(c.Cluster, c.Alerts)
	severity := make(map[string]Severity)
	for _, g := range groups {
		for i := range g.Records {
			g.Records[i].Labels = foreign
		}
		for i := range g.Alerts {
			a := &g.Alerts[i]
			for j := range a.Records {
				a.Records[j].Labels = foreign
			}
			own := a.Labels
			a.Labels = map[string]string{}
			maps.Copy(a.Labels, own)
			maps.Copy(a.Labels, foreign)
			severity[a.Name] = a.Severity
			a.Summary, a.Description, a.NextStep, a.RunbookURL, a.Extra = "", "", "", "", nil
		}
	}
	var alerts []promtool.Firing
	for m := range s.minutes + 1 {
		for _, name := range slices.Sorted(maps.Keys(severity)) {
			test := promtool.Firing{At: model.Duration(minutes(float64(m))), Name: name}
			for _, f := range s.firing {
				if f.alert == name && f.from <= m && m <= f.to {
					l := maps.Clone(f.labels)
					maps.Copy(l, foreign)
					l["severity"] = string(severity[name])
					test.Alerts = append(test.Alerts, promtool.Alert{Labels: l})
				}
			}
			alerts = append(alerts, test)
		}
	}
	for _, f := range s.firing {
		if severity[f.alert] == "" {
			t.Fatalf("%s: no alert is named %s", s.name, f.alert)
		}
	}
	input := s.input(t, PrometheusRules(groups))
	t.Parallel() // only now, because scenarios share exporters
	if differences := input.Compare(t, alerts); differences != "" {
		t.Error(differences)
	}
}

// input returns the scenario's scrapes with some rules.
func (s *story) input(t *testing.T, rules []byte) promtool.Input {
	t.Helper()
	scrape := cmp.Or(s.scrape, usualScrape)
	world := watch(s.exporters, s.minutes, scrape)
	world.check(t)
	return promtool.Input{Rules: [][]byte{rules}, Scrape: scrape, Evaluation: time.Minute, Series: promtool.Notation(world.series)}
}

// promtool evaluates every scenario and compares the firing alerts.
func TestAlertScenarios(t *testing.T) { runScenarios(t, nil) }

// OpenShift and Thanos add a label to every recorded series.
func TestAlertScenariosWithForeignLabel(t *testing.T) {
	if os.Getenv("LSO_LONG") == "" {
		t.Skip("not run: use make rulers")
	}
	runScenarios(t, map[string]string{"namespace": "monitoring"})
}

func runScenarios(t *testing.T, foreign map[string]string) {
	promtool.Require(t)
	for i := range stories {
		t.Run(stories[i].name, func(t *testing.T) { stories[i].check(t, foreign) })
	}
}

// Each alert fires in some scenario, which proves that it can fire.
func TestEveryAlertFires(t *testing.T) {
	fires := make(map[string]bool)
	for _, s := range stories {
		for _, f := range s.firing {
			fires[f.alert] = true
		}
	}
	for _, g := range All("", (&story{}).config(t).Alerts) {
		for _, a := range g.Alerts {
			if !fires[a.Name] {
				t.Errorf("%s fires in no story", a.Name)
			}
		}
	}
}

// promtool accepts both formats without warnings. The PrometheusRule spec is a
// valid rule file.
func TestRulesParse(t *testing.T) {
	promtool.Require(t)
	tool := promtool.Path(t)
	folder := t.TempDir()
	check := func(name string, content []byte) {
		file := filepath.Join(folder, name)
		if err := os.WriteFile(file, content, 0o600); err != nil {
			t.Fatal(err)
		}
		output, err := exec.Command(tool, "check", "rules", "--lint=all", "--lint-fatal", file).CombinedOutput()
		if err != nil || !regexp.MustCompile(`^Checking .*\n  SUCCESS: \d+ rules found\n\n$`).Match(output) {
			t.Errorf("%s: %v\n%s", name, err, output)
		}
	}
	for name, s := range map[string]story{
		"defaults.yml": {},
		"scoped.yml": {settings: []string{
			"CLUSTER=a \"b\" \\ `c` %d", "ALERTS_KEEP_FIRING=0s", "ALERTS_EXPORTER_STALE=1m30s"}},
	} {
		c := s.config(t)
		groups := All(c.Cluster, c.Alerts)
		check(name, PrometheusRules(groups))
		var resource struct {
			APIVersion, Kind string
			Metadata         struct {
				Name, Namespace string
				Labels          map[string]string
			}
			Spec yaml.Node
		}
		if err := yaml.Unmarshal(PrometheusRule(groups, "alerts", "monitoring", map[string]string{"release": "kps"}), &resource); err != nil {
			t.Fatal(err)
		}
		spec, err := yaml.Marshal(&resource.Spec)
		if err != nil {
			t.Fatal(err)
		}
		check("spec-"+name, spec)
		if resource.Kind != "PrometheusRule" || resource.Metadata.Name != "alerts" || resource.Metadata.Namespace != "monitoring" || resource.Metadata.Labels["release"] != "kps" {
			t.Errorf("%+v", resource)
		}
	}
}

// The child routes group alerts by their prefix, and the routes that users have copied from 0.13.0 take no other.
func TestEveryAlertHasARoutedPrefix(t *testing.T) {
	routed := []string{"KafkaLSO", "KafkaTransaction", "KafkaProducers", "KafkaCoordinator", "KafkaGroup", "LSOExporter"}
	for _, g := range All("", defaults(t)) {
		for _, a := range g.Alerts {
			if !slices.ContainsFunc(routed, func(prefix string) bool { return strings.HasPrefix(a.Name, prefix) }) {
				t.Errorf("no released route matches %s: start its name with one of %v", a.Name, routed)
			}
		}
	}
}

// The Alertmanager example loads and routes each alert to a receiver by
// severity.
func TestAlertmanagerExample(t *testing.T) {
	tool, err := exec.LookPath("amtool")
	if err != nil {
		t.Skip("amtool is not here; on Debian it is in the package prometheus-alertmanager")
	}
	const file = "../docs/alertmanager.yml"
	if output, err := exec.Command(tool, "check-config", file).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	receivers := map[Severity]string{Critical: "kafka-pager", Warning: "kafka-tickets"}
	for _, g := range All("", defaults(t)) {
		for _, a := range matrix.Sample(g.Alerts, 8) {
			output, err := exec.Command(tool, "config", "routes", "test", "--config.file="+file, "alertname="+a.Name, "severity="+string(a.Severity)).Output()
			if got := strings.TrimSpace(string(output)); err != nil || got != receivers[a.Severity] {
				t.Errorf("%s goes to %s, want %s: %v", a.Name, got, receivers[a.Severity], err)
			}
		}
	}
}
