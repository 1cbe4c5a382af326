package alerting

import (
	"maps"
	"os"
	"slices"
	"testing"

	"gopkg.in/yaml.v3"
)

// A rule file, without the intervals of its groups.
type (
	ruleFile struct {
		Groups []ruleGroup `yaml:"groups"`
	}
	ruleGroup struct {
		Name  string `yaml:"name"`
		Rules []rule `yaml:"rules"`
	}
	rule struct {
		Record      string            `yaml:"record,omitempty"`
		Alert       string            `yaml:"alert,omitempty"`
		Expr        string            `yaml:"expr"`
		For         string            `yaml:"for,omitempty"`
		KeepFiring  string            `yaml:"keep_firing_for,omitempty"`
		Labels      map[string]string `yaml:"labels,omitempty"`
		Annotations map[string]string `yaml:"annotations,omitempty"`
	}
)

func (r rule) pages() bool { return r.Labels["severity"] == string(Critical) }

// find returns the index of the alert whose state a reload hands to r, or -1.
func (g ruleGroup) find(r rule) int {
	return slices.IndexFunc(g.Rules, func(own rule) bool { return own.Alert == r.Alert && maps.Equal(own.Labels, r.Labels) })
}

func (f ruleFile) group(name string) ruleGroup {
	for _, g := range f.Groups {
		if g.Name == name {
			return g
		}
	}
	return ruleGroup{}
}

func parseRules(t *testing.T, content []byte) (f ruleFile) {
	t.Helper()
	if err := yaml.Unmarshal(content, &f); err != nil {
		t.Fatal(err)
	}
	return f
}

func defaultRules(t *testing.T) ruleFile {
	t.Helper()
	return parseRules(t, PrometheusRules(All("", defaults(t))))
}

// previousRules are those of release 0.3.0.
func previousRules(t *testing.T) ruleFile {
	t.Helper()
	content, err := os.ReadFile("../test/e2e/alertoracle/testdata/rules-0.3.0.yml")
	if err != nil {
		t.Fatal(err)
	}
	return parseRules(t, content)
}
