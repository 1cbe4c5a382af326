package alerting

import (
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
