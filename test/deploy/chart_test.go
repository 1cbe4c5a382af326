// Package deploy generates the parts of the charts that derive from the exporter
// (with -update) and checks that they are current. test/deploy/chart renders the charts.
package deploy

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
)

const helm = "../../deploy/helm"

// charts are those whose values have a schema.
var charts = []string{"lso-exporter", "lso-exporter-sidecar"}

func read(t *testing.T, file string) []byte {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// The chart's dashboards are the generated ones.
func TestDashboards(t *testing.T) {
	files, err := filepath.Glob("../../dashboards/*.json")
	if err != nil || len(files) == 0 {
		t.Fatalf("no dashboards: %v", err)
	}
	for _, file := range files {
		golden.Check(t, filepath.Join(helm, "lso-exporter/files", filepath.Base(file)), read(t, file))
	}
}

// Each chart's schema embeds the exporter's configuration schema as its last definition.
func TestSchemaOfTheConfiguration(t *testing.T) {
	own, found := bytes.CutPrefix(config.Schema(), []byte("{\n  \"$schema\": \"http://json-schema.org/draft-07/schema#\",\n"))
	if !found {
		t.Fatal("the schema of the configuration does not begin with that of JSON schema itself")
	}
	own = append([]byte("{\n"), bytes.TrimSuffix(own, []byte("\n"))...)
	own = bytes.ReplaceAll(own, []byte("\n"), []byte("\n    "))
	for _, chart := range charts {
		file := filepath.Join(helm, chart, "values.schema.json")
		const key = "\n    \"config\": "
		text := read(t, file)
		at := bytes.LastIndex(text, []byte(key))
		if at < 0 {
			t.Fatalf("%s has no definition of config", file)
		}
		golden.Check(t, file, slices.Concat(text[:at], []byte(key), own, []byte("\n  }\n}\n")))
	}
}

// The schemas reject unknown keys, so that a misspelled key is an error.
func TestSchemasAreClosed(t *testing.T) {
	for _, chart := range charts {
		file := filepath.Join(helm, chart, "values.schema.json")
		var schema any
		if err := json.Unmarshal(read(t, file), &schema); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		// The parent chart owns "global".
		for _, path := range open("", schema) {
			if path != "/properties/global" {
				t.Errorf("%s: %s takes keys that it does not name", file, path)
			}
		}
	}
}

// open returns the paths of the objects that accept any key.
func open(path string, schema any) (paths []string) {
	switch s := schema.(type) {
	case []any:
		for i, element := range s {
			paths = append(paths, open(fmt.Sprintf("%s/%d", path, i), element)...)
		}
	case map[string]any:
		_, isSchema := s["type"]
		if isSchema && strings.Contains(fmt.Sprint(s["type"]), "object") {
			// A schema for additional keys is allowed, because labels have arbitrary keys.
			if _, closed := s["additionalProperties"]; !closed || s["additionalProperties"] == true {
				paths = append(paths, path)
			}
		}
		for _, key := range slices.Sorted(maps.Keys(s)) {
			paths = append(paths, open(path+"/"+key, s[key])...)
		}
	}
	return paths
}

// values.yaml has exactly the values of the schema, and the chart's README documents each.
func TestValuesAndSchema(t *testing.T) {
	for _, chart := range charts {
		var values map[string]any
		if err := yaml.Unmarshal(read(t, filepath.Join(helm, chart, "values.yaml")), &values); err != nil {
			t.Fatal(err)
		}
		var schema struct{ Properties map[string]any }
		if err := json.Unmarshal(read(t, filepath.Join(helm, chart, "values.schema.json")), &schema); err != nil {
			t.Fatal(err)
		}
		delete(schema.Properties, "global")
		if chart == "lso-exporter-sidecar" { // declared only to give a helpful error
			delete(schema.Properties, "rules")
			delete(schema.Properties, "dashboard")
		}
		shown, known := slices.Sorted(maps.Keys(values)), slices.Sorted(maps.Keys(schema.Properties))
		if !slices.Equal(shown, known) {
			t.Errorf("%s: values.yaml has\n%v\nthe schema\n%v", chart, shown, known)
		}
		page := string(read(t, filepath.Join(helm, chart, "README.md")))
		for _, value := range known {
			if !strings.Contains(page, "`"+value+"`") && !strings.Contains(page, "`"+value+".") {
				t.Errorf("%s: README.md does not document %s", chart, value)
			}
		}
	}
}

// The configuration of every example is valid. test/deploy/chart checks that the charts render it.
func TestConfigurationsOfExamples(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(helm, "examples", "values-*.yaml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no examples: %v", err)
	}
	for _, file := range append(files, filepath.Join(helm, "examples/consumer/values.yaml")) {
		var values struct {
			Config    yaml.Node
			Instances map[string]struct{ Config yaml.Node }
			Sidecar   struct{ Config yaml.Node } `yaml:"lso-exporter-sidecar"`
		}
		if err := yaml.Unmarshal(read(t, file), &values); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		configurations := []yaml.Node{values.Config, values.Sidecar.Config}
		for _, instance := range values.Instances {
			configurations = append(configurations, instance.Config)
		}
		for _, c := range configurations {
			if c.IsZero() {
				continue
			}
			text, err := yaml.Marshal(&c)
			if err != nil {
				t.Fatal(err)
			}
			own := filepath.Join(t.TempDir(), "lso-exporter.yml")
			if err := os.WriteFile(own, text, 0o600); err != nil {
				t.Fatal(err)
			}
			loaded, err := config.Load(config.Sources{File: own})
			if err == nil {
				_, err = loaded.ValidatedOffline()
			}
			if err != nil {
				t.Errorf("%s: %v", file, err)
			}
		}
	}
}

// Definitions that both charts have are identical.
func TestDefinitionsAgree(t *testing.T) {
	definitions := make([]struct{ Definitions map[string]any }, len(charts))
	for i, chart := range charts {
		if err := json.Unmarshal(read(t, filepath.Join(helm, chart, "values.schema.json")), &definitions[i]); err != nil {
			t.Fatal(err)
		}
	}
	for name, one := range definitions[0].Definitions {
		if other, both := definitions[1].Definitions[name]; both && fmt.Sprint(one) != fmt.Sprint(other) {
			t.Errorf("%s is defined in two ways", name)
		}
	}
}
