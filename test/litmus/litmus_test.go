package litmus

import (
	"errors"
	"testing"

	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
)

// scenarios parses the litmus tests, and fails the test on an error.
func scenarios(t *testing.T) []*scenario.Scenario {
	t.Helper()
	all, err := Scenarios()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// report fails the test with each line that differs, and skips it if the cluster
// lacks what the scenario requires.
func report(t *testing.T) func(*scenario.Result, error) {
	return func(result *scenario.Result, err error) {
		t.Helper()
		if errors.Is(err, scenario.ErrNotOffered) {
			t.Skip("not run: ", err)
		}
		if err != nil {
			t.Fatal(err)
		}
		if err := result.Err(); err != nil {
			t.Error(err)
		}
	}
}

// propertiesFor returns the broker properties of a cluster that runs only s.
func propertiesFor(s *scenario.Scenario) map[string]string {
	properties := Properties()
	for _, property := range s.Properties {
		properties[property.Name] = property.Value
	}
	return properties
}

// Each scenario begins with a comment that describes it and names its rules.
func TestScenariosHaveADescription(t *testing.T) {
	for _, s := range scenarios(t) {
		if s.Title == "" || len(s.Steps) == 0 {
			t.Errorf("%s: no title or no steps", s.Name)
		}
	}
}
