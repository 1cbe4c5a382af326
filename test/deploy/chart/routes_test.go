package chart

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// guideFile returns the YAML block of a guide that has a file's name as its first line.
func guideFile(t *testing.T, page, file string) string {
	t.Helper()
	content, err := os.ReadFile("../../../docs/" + page)
	if err != nil {
		t.Fatal(err)
	}
	for _, indent := range []string{"", "   "} { // a block in a numbered list is indented
		if _, block, found := strings.Cut(strings.ReplaceAll(string(content), "\n"+indent, "\n"), "\n```yaml\n# "+file+"\n"); found {
			block, _, _ = strings.Cut(block, "```")
			return block
		}
	}
	t.Fatalf("%s has no %s", page, file)
	return ""
}

// operatorRoutes returns Alertmanager's configuration for some AlertmanagerConfigs, without what does
// not choose a receiver. Like the Operator, it limits each to its namespace, and continues after it.
// A receiver's name becomes CONFIG/RECEIVER/KIND.
func operatorRoutes(t *testing.T, configs map[string]object) string {
	t.Helper()
	var routes []any
	receivers := []any{object{"name": "null"}}
	for name, config := range configs {
		names := make(map[string]string)
		for _, receiver := range config.at("spec", "receivers").([]any) {
			for kind := range receiver.(map[string]any) {
				if own := object(receiver.(map[string]any)).text("name"); kind != "name" {
					names[own] = name + "/" + own + "/" + kind
					receivers = append(receivers, object{"name": names[own]})
				}
			}
		}
		route := nativeRoute(config.at("spec", "route"), names)
		route["matchers"] = append(route["matchers"].([]string), `namespace="monitoring"`)
		route["continue"] = true
		routes = append(routes, route)
	}
	text, err := yaml.Marshal(object{"route": object{"receiver": "null", "routes": routes}, "receivers": receivers})
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func nativeRoute(value any, receivers map[string]string) object {
	route := object(value.(map[string]any))
	matchers, children := []string{}, []object{}
	for i := 0; route.at("matchers", i) != nil; i++ {
		field := func(name string) string { return route.text("matchers", i, name) }
		matchers = append(matchers, fmt.Sprintf("%s%s%q", field("name"), field("matchType"), field("value")))
	}
	for i := 0; route.at("routes", i) != nil; i++ {
		children = append(children, nativeRoute(route.at("routes", i), receivers))
	}
	return object{"receiver": receivers[route.text("receiver")], "matchers": matchers, "routes": children, "continue": route["continue"] == true}
}

// Two releases and a team's own AlertmanagerConfig share one Alertmanager, as in the alerting guide.
func TestExceptionsToTheRoutes(t *testing.T) {
	if _, err := exec.LookPath("amtool"); err != nil {
		t.Skip("not run: amtool is missing; on Debian it is in the package prometheus-alertmanager")
	}
	release := func(cluster string, values ...string) object {
		command := exec.Command(exporterBinary(), "rules", "--config.file", writeFile(t, filepath.Join(t.TempDir(), "lso-exporter.yml"), "cluster: "+cluster))
		rules, err := command.Output()
		if err != nil {
			t.Fatal(err)
		}
		ownRules, err := yaml.Marshal(object{"rules": object{"enabled": true, "file": string(rules)}})
		if err != nil {
			t.Fatal(err)
		}
		return only(t, mustRender(t, standalone, "1.37.3", append(values, string(ownRules))...), "AlertmanagerConfig")
	}
	team := guideFile(t, "guides/routing.md", "team-payments.yaml")
	if err := yaml.UnmarshalStrict([]byte(team), operatorKinds["AlertmanagerConfig"]()); err != nil {
		t.Error(err)
	}
	file := writeFile(t, filepath.Join(t.TempDir(), "alertmanager.yml"), operatorRoutes(t, map[string]object{
		"production": release("production", guideFile(t, "guides/kubernetes.md", "values.yaml")),
		"staging":    release("staging", minimal, guideFile(t, "guides/routing.md", "values-staging.yaml")),
		"team":       parseYAML(t, team),
	}))
	const pager, staging = "production/kafka-pager/pagerdutyConfigs", "staging/kafka-pager/slackConfigs"
	for labels, want := range map[string][]string{
		"alertname=KafkaGroupStopped severity=critical cluster=production group=shipping":     {pager},
		"alertname=KafkaGroupStopped severity=critical cluster=production team=payments":      {pager, "team/team-payments/slackConfigs"},
		"alertname=KafkaGroupFallingBehind severity=warning cluster=production team=payments": {"production/kafka-tickets/slackConfigs"},
		"alertname=KafkaGroupStopped severity=critical cluster=staging group=shipping":        {staging},
		"alertname=KafkaTransactionNearTimeout severity=critical cluster=staging":             {staging},
	} {
		output, err := exec.Command("amtool", strings.Fields("config routes test --config.file="+file+" namespace=monitoring "+labels)...).Output()
		got := strings.Split(strings.TrimSpace(string(output)), ",")
		if slices.Sort(got); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s goes to %s, want %s: %v", labels, got, want, err)
		}
	}
}

// The sidecar's declaration of the alerting guide reaches its configuration.
func TestSidecarDeclaresItsGroups(t *testing.T) {
	values := guideFile(t, "sidecars/alerts.md", "my-application/values.yaml")
	if rendered := manifests(mustRender(t, consumer, "1.37.3", values)); !strings.Contains(rendered, "commit_interval: 10s") {
		t.Errorf("no declaration in:\n%s", rendered)
	}
}
