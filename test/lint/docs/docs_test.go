// Package docs checks the documentation against the product: links resolve,
// commands run, and the metrics, settings and variables it names exist.
package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/metrics"
)

const root = "../../.."

// pages returns all pages, keyed by their path relative to the repository root.
func pages(t *testing.T) map[string]string {
	t.Helper()
	found := make(map[string]string)
	for _, pattern := range []string{
		"*.md", "docs/*.md", "docs/*/*.md", "alerting/*/*.md", "dashboards/*.md", "deploy/*/*.md", "deploy/*/*/*.md",
		"judge/*.md", "recovery/*.md", "simbroker/*.md", "test/*.md", "test/*/*.md", "test/*/*/*.md",
	} {
		names, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			content, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			relative, err := filepath.Rel(root, name)
			if err != nil {
				t.Fatal(err)
			}
			found[filepath.ToSlash(relative)] = string(content)
		}
	}
	if len(found) < 5 {
		t.Fatalf("only %d pages found", len(found))
	}
	return found
}

var metricName = regexp.MustCompile(`\b(?:kafka|lso_exporter)_[a-z_]*[a-z]\b`)

func TestMetricsExist(t *testing.T) {
	known := []string{"kafka_exporter", "kafka_cluster", "kafka_fault", "kafka_recovered"} // a program, an example label and names in JSON
	for _, m := range metrics.Catalogue() {
		known = append(known, m.Name)
		if m.Type == metrics.Histogram {
			known = append(known, m.Name+"_bucket", m.Name+"_sum", m.Name+"_count")
		}
	}
	for page, content := range pages(t) {
		switch page {
		case "CHANGELOG.md":
			continue // it names removed metrics
		case "docs/guides/migrating.md":
			content = withoutFirstColumns(content) // metric names of other exporters
		}
		for _, name := range metricName.FindAllString(content, -1) {
			if !slices.Contains(known, name) {
				t.Errorf("%s names the metric %s, which does not exist", page, name)
			}
		}
	}
}

// withoutFirstColumns removes the first cell of each table row from a page.
func withoutFirstColumns(page string) string {
	return regexp.MustCompile(`(?m)^\|[^|]*\|`).ReplaceAllString(page, "|")
}

// setting matches a `section.key` reference. variable matches one of the
// exporter's environment variables.
var (
	setting  = regexp.MustCompile("`((?:kafka|sweep|collectors|transactions|audit|alerts|topics|groups|compatibility|web|reload|log)\\.[a-z_]+)`")
	variable = regexp.MustCompile(`LSO_EXPORTER_[A-Z0-9_]*[A-Z0-9]`)
)

func TestSettingsExist(t *testing.T) {
	known := config.Reference()
	for page, content := range pages(t) {
		for _, m := range setting.FindAllStringSubmatch(content, -1) {
			if ofChart := strings.HasPrefix(page, "deploy/helm/") && strings.HasPrefix(m[1], "web."); ofChart {
				continue // a chart value, which test/deploy checks, or a file
			}
			if !strings.Contains(known, "`"+m[1]+"`") {
				t.Errorf("%s names the setting %s, which does not exist", page, m[1])
			}
		}
		for _, name := range variable.FindAllString(content, -1) {
			isSetting := strings.Contains(known, "`"+name+"`") || name == "LSO_EXPORTER_CONFIG_FILE"
			ofKubernetes := name == "LSO_EXPORTER_PORT" || name == "LSO_EXPORTER_SERVICE_HOST"
			if !isSetting && !ofKubernetes {
				t.Errorf("%s names the variable %s, which does not exist", page, name)
			}
		}
	}
}

// logLine matches a quoted log line.
var logLine = regexp.MustCompile(`(?m)^\s*(?:ERR|WRN|INF) (.+?)(?: [a-z_]+=.*)?$`)

// Quoted log lines match the program's log messages.
func TestLogLines(t *testing.T) {
	var program strings.Builder
	for _, folder := range []string{"cmd/lso-exporter/app", "monitor"} {
		files, err := filepath.Glob(filepath.Join(root, folder, "*.go"))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			program.Write(text)
		}
	}
	quoted := 0
	for page, content := range pages(t) {
		for _, m := range logLine.FindAllStringSubmatch(content, -1) {
			quoted++
			if !strings.Contains(program.String(), `Msg("`+m[1]+`")`) {
				t.Errorf("%s quotes a log message that does not exist: %s", page, m[1])
			}
		}
	}
	if quoted < 3 {
		t.Errorf("only %d lines of the log are quoted", quoted)
	}
}
