package deploy

import (
	"bytes"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/template/parse"

	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
)

// The types below have the fields of Alertmanager's file that the shipped routes use. Decoding
// is strict, so the chart cannot silently lack a new one.

type route struct {
	Receiver       string
	Matchers       []matcher
	GroupBy        []labelName `yaml:"group_by"`
	GroupWait      string      `yaml:"group_wait"`
	GroupInterval  string      `yaml:"group_interval"`
	RepeatInterval string      `yaml:"repeat_interval"`
	Continue       bool
	Routes         []route
}

type inhibition struct {
	Source []matcher `yaml:"source_matchers"`
	Target []matcher `yaml:"target_matchers"`
	Equal  []labelName
}

type (
	matcher   string
	labelName string
)

// Each MarshalYAML returns the form that an AlertmanagerConfig has.

func (r route) MarshalYAML() (any, error) {
	return struct {
		Receiver       string      `yaml:"receiver,omitempty"`
		Matchers       []matcher   `yaml:"matchers,omitempty"`
		GroupBy        []labelName `yaml:"groupBy,omitempty,flow"`
		GroupWait      string      `yaml:"groupWait,omitempty"`
		GroupInterval  string      `yaml:"groupInterval,omitempty"`
		RepeatInterval string      `yaml:"repeatInterval,omitempty"`
		Continue       bool        `yaml:"continue,omitempty"`
		Routes         []route     `yaml:"routes,omitempty"`
	}(r), nil
}

func (i inhibition) MarshalYAML() (any, error) {
	return struct {
		Source []matcher   `yaml:"sourceMatch,flow"`
		Target []matcher   `yaml:"targetMatch,flow"`
		Equal  []labelName `yaml:"equal,flow"`
	}(i), nil
}

var matcherParts = regexp.MustCompile(`^(\w+) *(=~|!~|!=|=) *(".*")$`)

func (m matcher) MarshalYAML() (any, error) {
	parts := matcherParts.FindStringSubmatch(string(m))
	if parts == nil {
		return nil, fmt.Errorf(`write the matcher %s as: name = "value"`, m)
	}
	value, err := strconv.Unquote(parts[3])
	return map[string]string{"name": parts[1], "matchType": parts[2], "value": value}, err
}

// The chart replaces the placeholder with cluster_label.
func (n labelName) MarshalYAML() (any, error) {
	if n == "cluster" {
		return "__cluster__", nil
	}
	return string(n), nil
}

// The chart's AlertmanagerConfig has the shipped routes, inhibitions and message formats.
func TestAlertmanagerConfig(t *testing.T) {
	var shipped struct {
		Route       route
		Inhibitions []inhibition `yaml:"inhibit_rules"`
		Receivers   yaml.Node
	}
	decoder := yaml.NewDecoder(bytes.NewReader(read(t, "../../docs/alertmanager.yml")))
	decoder.KnownFields(true)
	if err := decoder.Decode(&shipped); err != nil || len(shipped.Route.Routes) != 1 {
		t.Fatalf("want one route below the root, because an AlertmanagerConfig has one: %v", err)
	}
	file := bytes.NewBufferString("# " + generated + "\n")
	encoder := yaml.NewEncoder(file)
	encoder.SetIndent(2)
	if err := encoder.Encode(map[string]any{"route": shipped.Route.Routes[0], "inhibitRules": shipped.Inhibitions, "defaults": messageFormats(t)}); err != nil {
		t.Fatal(err)
	}
	golden.Check(t, filepath.Join(helm, "lso-exporter/files/alertmanager.yaml"), file.Bytes())
}

// usersFields are the keys and addresses in receivers.yml, which have only placeholders.
var usersFields = []string{"routing_key", "api_key", "api_url", "to", "from", "smarthost"}

// messageFormats returns the other fields of receivers.yml, by kind of receiver.
func messageFormats(t *testing.T) map[string]map[string]any {
	var file struct{ Receivers []map[string]yaml.Node }
	if err := yaml.Unmarshal(read(t, "../../deploy/alertmanager/receivers.yml"), &file); err != nil {
		t.Fatal(err)
	}
	definitions := templateDefinitions(t)
	formats := make(map[string]map[string]any)
	for _, receiver := range file.Receivers {
		delete(receiver, "name")
		for kind, node := range receiver {
			var configs []map[string]any
			if err := node.Decode(&configs); err != nil {
				t.Fatal(err)
			}
			fields := make(map[string]any)
			for field, value := range configs[0] {
				if !slices.Contains(usersFields, field) {
					fields[camelCase(field)] = operatorValue(value, definitions)
				}
			}
			formats[camelCase(kind)] = fields
		}
	}
	return formats
}

// operatorValue turns a mapping into a list of pairs. It also puts the templates into each text
// that calls one, because an AlertmanagerConfig cannot load a template file.
func operatorValue(value any, definitions string) any {
	switch v := value.(type) {
	case string:
		if strings.Contains(v, `template "lso-exporter.`) {
			return definitions + v
		}
	case map[string]any:
		var pairs []map[string]any
		for _, key := range slices.Sorted(maps.Keys(v)) {
			pairs = append(pairs, map[string]any{"key": key, "value": operatorValue(v[key], definitions)})
		}
		return pairs
	}
	return value
}

// templateDefinitions returns the shipped templates without comments and without text between them.
func templateDefinitions(t *testing.T) (definitions string) {
	file, trees := parse.New("file"), make(map[string]*parse.Tree)
	file.Mode = parse.SkipFuncCheck
	if _, err := file.Parse(string(read(t, "../../deploy/alertmanager/lso-exporter.tmpl")), "", "", trees); err != nil {
		t.Fatal(err)
	}
	delete(trees, "file")
	for _, name := range slices.Sorted(maps.Keys(trees)) {
		definitions += fmt.Sprintf("{{define %q}}%s{{end}}", name, trees[name].Root)
	}
	return definitions
}

func camelCase(name string) string {
	return regexp.MustCompile(`_.`).ReplaceAllStringFunc(name, func(s string) string { return strings.ToUpper(s[1:]) })
}

func TestRulesForATest(t *testing.T) {
	golden.Check(t, filepath.Join(helm, "lso-exporter/files/test.rules.yml"), read(t, "../../deploy/prometheus/test.rules.yml"))
}
