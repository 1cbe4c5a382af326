package alertoracle

import (
	"fmt"
	"math"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/test/promtool"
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
        labels: {kind: floor}
        expr: time() * (floor_reached unless on (cluster, group) ALERTS{alertstate="firing"})
      - record: violation
        labels: {kind: unexpected}
        expr: time() * (firing unless may unless last_over_time(early[5m30s]))
`

// database holds the input of promtool.
type database struct {
	// step is the interval of scrapes and evaluations, and length the last time.
	step, length time.Duration

	rules   []byte
	queried map[string]bool      // the metrics that the rules use
	series  map[string][]float64 // one value per scrape interval; NaN for none

	verdicts decisions
	floor    []floorCase
	losses   []lossCase
	// delay is the longest time from a scrape to the evaluation of an alert.
	delay time.Duration
}

// ruleFile is a Prometheus rule file.
type ruleFile struct {
	Groups []struct {
		Name     string
		Interval time.Duration `yaml:",omitempty"`
		Rules    []map[string]yaml.Node
	}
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
	var file ruleFile
	if err := yaml.Unmarshal(content, &file); err != nil {
		t.Fatal(err)
	}
	db := &database{step: step, length: length, queried: map[string]bool{}, series: map[string][]float64{}, verdicts: newDecisions()}
	for _, g := range file.Groups {
		for _, rule := range g.Rules {
			delete(rule, "annotations")
		}
	}
	var err error
	if db.rules, err = yaml.Marshal(file); err != nil {
		t.Fatal(err)
	}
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

// scrape stores the metrics that the rules read. start is the time 0.
func (db *database) scrape(t *testing.T, p *monitor.Pipeline, target string, start time.Time, now time.Duration) {
	db.add("up{"+target+"}", now, 1)
	db.verdicts.record(p, now, db.step)
	families, _, err := p.Exposition().Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		if !db.queried[family.GetName()] {
			continue
		}
		for _, m := range family.Metric {
			series := family.GetName() + "{" + target
			for _, l := range m.Label {
				series += "," + l.GetName() + "=" + strconv.Quote(l.GetValue())
			}
			value := m.Gauge.GetValue() + m.Counter.GetValue()
			if strings.HasSuffix(family.GetName(), "_timestamp_seconds") {
				value -= float64(start.Unix()) // promtool's time starts at 0
			}
			db.add(series+"}", now, value)
		}
	}
}

// fill sets a series to 1 for a time range.
func (db *database) fill(series string, from, to time.Duration) {
	for at := (from + scrapeInterval - 1).Truncate(scrapeInterval); at <= min(to, length); at += scrapeInterval {
		db.add(series, at, 1)
	}
}

// evaluate runs the rules and a further rule file, and returns the result of a query at the end.
func (db *database) evaluate(t *testing.T, oracle, query string) []promtool.Sample {
	input := promtool.Input{Rules: [][]byte{db.rules, []byte(oracle)}, Scrape: db.step, Evaluation: db.step, Series: promtool.Notation(db.series)}
	return input.Query(t, query, db.length)
}

// violations evaluates the rules and describes each violation with its first time.
func (db *database) violations(t *testing.T) (found []string) {
	for _, v := range db.evaluate(t, verdictRules, "min_over_time(violation[1d])") {
		found = append(found, fmt.Sprintf("kind=%q: %s for %q in %q at %.0f s", v.Labels["kind"], v.Labels["alertname"], v.Labels["subject"], v.Labels["cluster"], v.Value))
	}
	return found
}
