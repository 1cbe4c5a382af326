package docs

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/dashboards"
	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
	"github.com/lso-exporter/lso-exporter/metrics"
)

var (
	// scrapedName excludes the names of recorded series, which have a colon.
	scrapedName  = regexp.MustCompile(`\b(?:kafka|lso_exporter|go|process)_\w+`)
	quotedText   = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	rawText      = regexp.MustCompile("`[^`]*`")
	histogramEnd = regexp.MustCompile(`_(bucket|sum|count)$`)
)

// queriesOf returns the PromQL in a decoded rule file or dashboard.
func queriesOf(node any) (queries []string) {
	switch node := node.(type) {
	case []any:
		for _, item := range node {
			queries = append(queries, queriesOf(item)...)
		}
	case map[string]any:
		for key, value := range node {
			switch text, _ := value.(string); {
			case key == "expr" || key == "query":
				queries = append(queries, text)
			case strings.Contains(text, "| query"): // an annotation's template
				queries = append(queries, rawText.FindAllString(text, -1)...)
			}
			queries = append(queries, queriesOf(value)...)
		}
	}
	return queries
}

// metricsRead returns a pattern for each of the exporter's metrics that some YAML or JSON files query.
func metricsRead(t *testing.T, folder fs.FS, files ...string) map[string]bool {
	t.Helper()
	patterns := make(map[string]string)
	for _, m := range metrics.Catalogue() {
		patterns[m.Name] = m.Name
		if m.Type == metrics.Histogram {
			patterns[m.Name] += "(_bucket|_sum|_count)?"
		}
	}
	read := make(map[string]bool)
	for _, file := range files {
		content, err := fs.ReadFile(folder, file)
		if err != nil {
			t.Fatal(err)
		}
		var document any
		if err := yaml.Unmarshal(content, &document); err != nil {
			t.Fatal(err)
		}
		for _, query := range queriesOf(document) {
			if strings.Contains(query, "__name__=") {
				t.Errorf("%s selects metrics by __name__, which this test cannot list: %s", file, query)
			}
			for _, name := range scrapedName.FindAllString(quotedText.ReplaceAllString(query, ""), -1) {
				switch base := histogramEnd.ReplaceAllString(name, ""); {
				case patterns[name] != "":
					read[patterns[name]] = true
				case patterns[base] != "":
					read[patterns[base]] = true
				case strings.HasPrefix(name, "go_") || strings.HasPrefix(name, "process_"):
					read[name] = true
				default:
					t.Errorf("%s reads %s, which is not in the catalogue", file, name)
				}
			}
		}
	}
	if len(read) == 0 {
		t.Fatalf("%v read no metric", files)
	}
	return read
}

// keepFile returns a part of a scrape job that keeps the metrics which match one of the patterns.
func keepFile(readers string, patterns map[string]bool) string {
	return "# Keeps only the metrics that " + readers + " read. Add it to the exporter's scrape job.\n" +
		"# Dropping a metric can silence an alert, so read docs/guides/scaling.md first.\n" +
		"# The backslashes join the lines into one regular expression. make generate writes this file.\n" +
		"metric_relabel_configs:\n  - action: keep\n    source_labels: [__name__]\n    regex: \"\\\n      " +
		strings.Join(slices.Sorted(maps.Keys(patterns)), "\\\n      |") + "\\\n      \"\n"
}

// One shipped relabeling keeps what the rules read, and the other also what the dashboards read.
// Both are in the manual, so that every exporter serves the lists of its own version.
func TestMetricsToKeep(t *testing.T) {
	ofRules := metricsRead(t, os.DirFS(filepath.Join(root, "deploy/prometheus")), "lso-exporter.rules.yml", "test.rules.yml")
	files, err := fs.Glob(dashboards.Files, "*.json")
	if err != nil {
		t.Fatal(err)
	}
	ofBoth := metricsRead(t, dashboards.Files, files...)
	maps.Copy(ofBoth, ofRules)

	for _, c := range []struct {
		file, readers string
		read          map[string]bool
	}{
		{"keep-alerts.yml", "the alert rules", ofRules},
		{"keep-dashboards.yml", "the alert rules and the dashboards", ofBoth},
	} {
		content := keepFile(c.readers, c.read)
		golden.Check(t, filepath.Join(root, "docs", c.file), content)

		var job map[string][]struct{ Regex string }
		if err := yaml.Unmarshal([]byte(content), &job); err != nil {
			t.Fatal(err)
		}
		keeps := regexp.MustCompile("^(?:" + job["metric_relabel_configs"][0].Regex + ")$")
		for _, m := range metrics.Catalogue() {
			name, pattern := m.Name, m.Name
			if m.Type == metrics.Histogram {
				name, pattern = name+"_bucket", pattern+"(_bucket|_sum|_count)?"
			}
			if want := c.read[pattern]; keeps.MatchString(name) != want {
				t.Errorf("%s: %s is kept: %t, want %t", c.file, name, !want, want)
			}
		}
	}
}
