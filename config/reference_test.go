package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
)

// The documentation lists all settings between two markers.
func TestReferencePage(t *testing.T) {
	const (
		page  = "../docs/reference/configuration.md"
		begin = "<!-- settings: made by go test ./config -update -->\n"
		end   = "<!-- end of settings -->\n"
	)
	golden.CheckSection(t, page, begin, end, manualTables())
}

// commonSections come first in the manual. The empty key is the top level.
var commonSections = []string{"", "kafka", "topics", "groups", "alerts", "collectors", "transactions", "sweep", "web", "log"}

// manualTables returns one table of settings for each section. Unlike [Reference], it names
// only the flags that do not follow from their keys.
func manualTables() string {
	keys := slices.Clone(commonSections)
	headings := make(map[string]string)
	for _, s := range sections {
		headings[s.key] = fmt.Sprintf("\n### `%s`\n\n%s\n\n", s.key, s.help)
		if !slices.Contains(keys, s.key) {
			keys = append(keys, s.key)
		}
	}
	var b strings.Builder
	for _, key := range keys {
		b.WriteString(headings[key] + "| key | kind | default | meaning |\n|---|---|---|---|\n")
		for _, s := range settings {
			if s.section() == key {
				b.WriteString(manualRow(s))
			}
		}
	}
	return b.String()
}

func manualRow(s setting) string {
	name := "`" + s.key + "`"
	if s.flag != strings.ReplaceAll(s.key, "_", "-") {
		name += "<br>`--" + s.flag + "`"
	}
	defaults := defaultConfig()
	value := inline(s.get(&defaults))
	if value != "" {
		value = "`" + strings.ReplaceAll(value, "|", `\|`) + "`"
	}
	return fmt.Sprintf("| %s | %s | %s | %s |\n", name, s.kind.name, value, s.help)
}

// Keys, flags and variables are unique, and every section is declared.
func TestSettingsAreConsistent(t *testing.T) {
	seen := make(map[string]string)
	for _, s := range settings {
		for _, name := range []string{s.key, "--" + s.flag, s.environment()} {
			if other, twice := seen[name]; twice {
				t.Errorf("%s belongs to %s and %s", name, other, s.key)
			}
			seen[name] = s.key
		}
		if serviceLink.MatchString(s.environment()) {
			t.Errorf("%s would be taken for a variable that Kubernetes sets", s.environment())
		}
		if !strings.HasSuffix(s.help, ".") {
			t.Errorf("help of %s is not a sentence: %q", s.key, s.help)
		}
		if section := s.section(); section != "" {
			found := false
			for _, declared := range sections {
				found = found || declared.key == section
			}
			if !found {
				t.Errorf("section %s of %s is not declared", section, s.key)
			}
		}
	}
}
