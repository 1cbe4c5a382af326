package alertoracle

import (
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"
)

// verdictRules compare the firing alerts with the expectations. Their values are the
// time of the violation. An alert that fired before two cycles were seen may last for
// keep_firing_for and one evaluation.
const verdictRules = `
groups:
  - name: oracle
    rules:
      - record: firing
        expr: group by (cluster, alertname, subject) (label_replace(label_join(ALERTS{alertstate="firing"}, "subject", "", "application"), "subject", "$1", "topic", "(.+)"))
      - record: early
        expr: firing and on (cluster, subject) learning
      - record: violation
        labels: {kind: missing}
        expr: time() * (must unless firing)
      - record: violation
        labels: {kind: unreported}
        expr: time() * (must and firing and on (cluster) reporting unless reported)
      - record: violation
        labels: {kind: unexpected}
        expr: time() * (firing unless may unless last_over_time(early[5m30s]))
`

// database holds the input of promtool.
type database struct {
	// step is the interval of scrapes and evaluations, and length the last time.
	step, length time.Duration

	rules   []byte
	jobs    bool // the rules are new enough for the habits of jobs
	groups  []string
	queried map[string]bool      // the metrics that the rules use
	series  map[string][]float64 // one value per scrape interval; NaN for none
}

// newDatabase loads a rule file without its annotations, which are slow to expand.
func newDatabase(t *testing.T, path string) *database {
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return databaseOf(t, content, scrapeInterval, length)
}

func databaseOf(t *testing.T, content []byte, step, length time.Duration) *database {
	var file struct {
		Groups []struct {
			Name  string
			Rules []map[string]yaml.Node
		}
	}
	if err := yaml.Unmarshal(content, &file); err != nil {
		t.Fatal(err)
	}
	db := &database{step: step, length: length, queried: map[string]bool{}, series: map[string][]float64{}}
	for _, g := range file.Groups {
		db.groups = append(db.groups, g.Name)
		for _, rule := range g.Rules {
			delete(rule, "annotations")
		}
	}
	var err error
	if db.rules, err = yaml.Marshal(file); err != nil {
		t.Fatal(err)
	}
	db.jobs = strings.Contains(string(db.rules), "kafka_condition_seconds")
	for _, name := range regexp.MustCompile(`(kafka|lso_exporter)_\w+`).FindAllString(string(db.rules), -1) {
		db.queried[name] = true
	}
	// Deployments of one simulated cluster are judged apart by giving them different names, which
	// the rules would rightly report as a conflict.
	delete(db.queried, "lso_exporter_cluster_info")
	return db
}

func (db *database) add(series string, at time.Duration, value float64) {
	if db.series[series] == nil {
		db.series[series] = slices.Repeat([]float64{math.NaN()}, int(db.length/db.step)+1)
	}
	db.series[series][at/db.step] = value
}

// fill sets a series to 1 for a time range.
func (db *database) fill(series string, from, to time.Duration) {
	for at := (from + scrapeInterval - 1).Truncate(scrapeInterval); at <= min(to, length); at += scrapeInterval {
		db.add(series, at, 1)
	}
}

// notation writes values for promtool, with a staleness marker where a series ends.
func notation(values []float64) string {
	words := make([]string, len(values))
	for i, v := range values {
		switch {
		case !math.IsNaN(v):
			words[i] = strconv.FormatFloat(v, 'f', -1, 64)
		case i > 0 && !math.IsNaN(values[i-1]):
			words[i] = "stale"
		default:
			words[i] = "_"
		}
	}
	return strings.Join(words, " ")
}

// evaluate runs the rules and a further group named oracle, and returns the samples of a query at
// the end, as promtool prints them. promtool prints them because it expects none.
func (db *database) evaluate(t *testing.T, oracle, query string) []string {
	var test strings.Builder
	fmt.Fprintf(&test, `
rule_files: [rules.yml, oracle.yml]
evaluation_interval: %[1]ds
group_eval_order: [%s, oracle]
tests:
  - interval: %[1]ds
    promql_expr_test: [{expr: "%[3]s", eval_time: %ds}]
    input_series:
`, int(db.step.Seconds()), strings.Join(db.groups, ", "), query, int(db.length.Seconds()))
	for series, values := range db.series {
		fmt.Fprintf(&test, "      - {series: '%s', values: '%s'}\n", strings.ReplaceAll(series, "'", "''"), notation(values))
	}
	dir := t.ArtifactDir()
	for name, content := range map[string]string{"rules.yml": string(db.rules), "oracle.yml": oracle, "test.yml": test.String()} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	command := exec.Command("promtool", "test", "rules", filepath.Join(dir, "test.yml"))
	command.Env = append(os.Environ(), "GOGC=800")
	output, err := command.CombinedOutput()
	found := regexp.MustCompile(`\{[^}]*alertname=[^}]*kind=[^}]*\} [0-9.E+]+`).FindAllString(string(output), -1)
	if err != nil && found == nil {
		t.Fatalf("promtool: %v\n%s", err, output)
	}
	return found
}

// violations evaluates the rules and returns each violation with its first time.
func (db *database) violations(t *testing.T) []string {
	return db.evaluate(t, verdictRules, "min_over_time(violation[1d])")
}
