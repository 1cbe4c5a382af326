// Package promtool evaluates rule files on recorded series, for every test of the alert rules.
package promtool

import (
	"cmp"
	"fmt"
	"maps"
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

	"github.com/prometheus/common/model"
	"gopkg.in/yaml.v3"
)

// Require skips a test unless LSO_PROMETHEUS is set.
func Require(t testing.TB) {
	t.Helper()
	if os.Getenv("LSO_PROMETHEUS") == "" {
		t.Skip("not run: use make alerts")
	}
}

// Path returns the binary, which LSO_PROMTOOL can name. It skips the test if there is none.
func Path(t testing.TB) string {
	t.Helper()
	path, err := exec.LookPath(cmp.Or(os.Getenv("LSO_PROMTOOL"), "promtool"))
	if err != nil {
		t.Skip("not run: promtool is missing; on Debian it is in the package prometheus")
	}
	return path
}

// Input is what a Prometheus has loaded and scraped. Its time starts at 0.
type Input struct {
	// Rules are rule files. Their groups are evaluated in order.
	Rules              [][]byte
	Scrape, Evaluation time.Duration
	// Series has the samples of each series in promtool's notation.
	Series map[string]string
}

// Notation converts series that have one value per scrape, or NaN for none. A series gets a
// staleness marker where it ends, as in Prometheus.
func Notation(series map[string][]float64) map[string]string {
	converted := make(map[string]string, len(series))
	for name, values := range series {
		var words []string
		for i := 0; i < len(values); {
			n := 1
			for i+n < len(values) && cmp.Compare(values[i+n], values[i]) == 0 {
				n++
			}
			switch {
			case !math.IsNaN(values[i]):
				words = append(words, fmt.Sprint(strconv.FormatFloat(values[i], 'f', -1, 64), "+0x", n-1))
			case i == 0:
				words = append(words, fmt.Sprint("_x", n))
			default:
				words = append(words, fmt.Sprint("stale _x", n-1))
			}
			i += n
		}
		converted[name] = strings.Join(words, " ")
	}
	return converted
}

// Firing lists all alerts of one name that must fire at a time.
type Firing struct {
	At     model.Duration `yaml:"eval_time"`
	Name   string         `yaml:"alertname"`
	Alerts []Alert        `yaml:"exp_alerts,omitempty"`
}

// Alert is an expected alert.
type Alert struct {
	Labels      map[string]string `yaml:"exp_labels"`
	Annotations map[string]string `yaml:"exp_annotations,omitempty"`
}

// Compare returns promtool's description of the alerts that differ from the expected ones, or "".
func (in Input) Compare(t testing.TB, expected []Firing) string {
	t.Helper()
	return in.run(t, testCase{Alerts: expected})
}

// Sample is an element of a query's result.
type Sample struct {
	Labels map[string]string
	Value  float64
}

const quoted = `"(?:[^"\\]|\\.)*"`

var (
	printedSample = regexp.MustCompile(`\{((?:\w+=` + quoted + `(?:, )?)*)\} ([-0-9.E+]+)`)
	printedLabel  = regexp.MustCompile(`(\w+)=(` + quoted + `)`)
)

// Query returns the result of an instant query. promtool prints it because none is expected.
func (in Input) Query(t testing.TB, query string, at time.Duration) (samples []Sample) {
	t.Helper()
	output := in.run(t, testCase{Queries: []queryTest{{query, model.Duration(at)}}})
	_, result, _ := strings.Cut(output, "got:")
	for _, printed := range printedSample.FindAllStringSubmatch(result, -1) {
		value, err := strconv.ParseFloat(printed[2], 64)
		check(t, err)
		labels := make(map[string]string)
		for _, pair := range printedLabel.FindAllStringSubmatch(printed[1], -1) {
			labels[pair[1]], err = strconv.Unquote(pair[2])
			check(t, err)
		}
		samples = append(samples, Sample{labels, value})
	}
	if output != "" && samples == nil {
		t.Fatal(output)
	}
	return samples
}

// The format of a test file.
type (
	testFile struct {
		RuleFiles  []string       `yaml:"rule_files"`
		Evaluation model.Duration `yaml:"evaluation_interval"`
		GroupOrder []string       `yaml:"group_eval_order"`
		Tests      []testCase     `yaml:"tests"`
	}
	testCase struct {
		Interval model.Duration `yaml:"interval"`
		Series   []inputSeries  `yaml:"input_series"`
		Alerts   []Firing       `yaml:"alert_rule_test"`
		Queries  []queryTest    `yaml:"promql_expr_test"`
	}
	inputSeries struct{ Series, Values string }
	queryTest   struct {
		Expr string         `yaml:"expr"`
		At   model.Duration `yaml:"eval_time"`
	}
)

// run returns promtool's output if the test fails, and "" if it passes.
func (in Input) run(t testing.TB, test testCase) string {
	t.Helper()
	test.Interval = model.Duration(in.Scrape)
	for _, name := range slices.Sorted(maps.Keys(in.Series)) {
		test.Series = append(test.Series, inputSeries{name, in.Series[name]})
	}
	dir, file := t.ArtifactDir(), testFile{Evaluation: model.Duration(in.Evaluation), Tests: []testCase{test}}
	for i, content := range in.Rules {
		var rules struct{ Groups []struct{ Name string } }
		check(t, yaml.Unmarshal(content, &rules))
		for _, g := range rules.Groups {
			file.GroupOrder = append(file.GroupOrder, g.Name)
		}
		file.RuleFiles = append(file.RuleFiles, fmt.Sprintf("rules-%d.yml", i))
		check(t, os.WriteFile(filepath.Join(dir, file.RuleFiles[i]), content, 0o600))
	}
	content, err := yaml.Marshal(file)
	check(t, err)
	check(t, os.WriteFile(filepath.Join(dir, "test.yml"), content, 0o600))
	command := exec.Command(Path(t), "test", "rules", filepath.Join(dir, "test.yml"))
	command.Env = append(os.Environ(), "GOGC=800") // evaluation makes much garbage on a small heap
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Sprintf("promtool: %v\n%s", err, output)
	}
	return ""
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
