package alerting

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"
)

// fileHeader starts every rule file.
const fileHeader = `# Printed by "lso-exporter rules". docs/reference/alerts.md lists the settings.
# These rules have no thresholds on Kafka: the exporters decide when such an alert is due.
# They record only series named lso_exporter:*, and look back at most a day.
`

// PrometheusRules returns a rule file for Prometheus, Thanos or Mimir.
func PrometheusRules(groups []Group) []byte {
	return file(mapping("groups", groupNodes(groups)))
}

// PrometheusRule returns the rules as a custom resource of the Prometheus Operator. An
// empty namespace is omitted.
func PrometheusRule(groups []Group, name, namespace string, labels map[string]string) []byte {
	metadata := mapping("name", text(name))
	if namespace != "" {
		add(metadata, "namespace", text(namespace))
	}
	if len(labels) > 0 {
		add(metadata, "labels", texts(labels))
	}
	return file(mapping(
		"apiVersion", text("monitoring.coreos.com/v1"),
		"kind", text("PrometheusRule"),
		"metadata", metadata,
		"spec", mapping("groups", groupNodes(groups))))
}

func groupNodes(groups []Group) *yaml.Node {
	list := &yaml.Node{Kind: yaml.SequenceNode}
	for _, g := range groups {
		rules := &yaml.Node{Kind: yaml.SequenceNode}
		addRecords(rules, g.Records)
		for i := range g.Alerts {
			addRecords(rules, g.Alerts[i].Records)
			rules.Content = append(rules.Content, g.Alerts[i].node())
		}
		if len(rules.Content) > 0 {
			group := mapping("name", text(g.Name))
			group.HeadComment = g.Comment
			if g.Interval > 0 {
				add(group, "interval", text(duration(g.Interval)))
			}
			add(group, "rules", rules)
			list.Content = append(list.Content, group)
		}
	}
	return list
}

func addRecords(rules *yaml.Node, records []Record) {
	for _, r := range records {
		rule := mapping("record", text(r.Name), "expr", expression(r.Expr))
		if len(r.Labels) > 0 {
			add(rule, "labels", texts(r.Labels))
		}
		rules.Content = append(rules.Content, rule)
	}
}

// node returns the alert as a YAML rule.
func (a *Alert) node() *yaml.Node {
	rule := mapping("alert", text(a.Name), "expr", expression(a.Expr))
	if a.For > 0 {
		add(rule, "for", text(duration(a.For)))
	}
	if a.KeepFiring > 0 {
		add(rule, "keep_firing_for", text(duration(a.KeepFiring)))
	}
	labels := map[string]string{"severity": string(a.Severity)}
	maps.Copy(labels, a.Labels)
	add(rule, "labels", texts(labels))
	if annotations := a.Annotations(); len(annotations) > 0 {
		add(rule, "annotations", texts(annotations))
	}
	return rule
}

// Annotations returns the alert's non-empty annotation templates by name.
func (a *Alert) Annotations() map[string]string {
	all := map[string]string{
		"summary": a.Summary, "description": a.Description,
		"next_step": a.NextStep, "runbook_url": a.RunbookURL, "dashboard_url": a.DashboardURL,
	}
	maps.Copy(all, a.Extra)
	maps.DeleteFunc(all, func(_, text string) bool { return text == "" })
	return all
}

// file encodes a document after fileHeader.
func file(document *yaml.Node) []byte {
	var b bytes.Buffer
	b.WriteString(fileHeader)
	e := yaml.NewEncoder(&b)
	e.SetIndent(2)
	if err := e.Encode(document); err != nil {
		panic("alerting: encode rules: " + err.Error()) // only for an invalid node
	}
	return b.Bytes()
}

// mapping builds a YAML mapping from alternating keys and nodes.
func mapping(keysAndNodes ...any) *yaml.Node {
	m := &yaml.Node{Kind: yaml.MappingNode}
	for i := 0; i < len(keysAndNodes); i += 2 {
		add(m, keysAndNodes[i].(string), keysAndNodes[i+1].(*yaml.Node))
	}
	return m
}

func add(m *yaml.Node, key string, value *yaml.Node) { m.Content = append(m.Content, text(key), value) }

// texts builds a YAML mapping of strings, sorted by key.
func texts(values map[string]string) *yaml.Node {
	m := &yaml.Node{Kind: yaml.MappingNode}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		add(m, key, text(values[key]))
	}
	return m
}

// expression builds the scalar of a query.
func expression(query string) *yaml.Node {
	if strings.Contains(query, "\n") {
		query += "\n"
	}
	return text(query)
}

// text builds a YAML scalar. A multi-line value uses the literal style.
func text(value string) *yaml.Node {
	n := &yaml.Node{}
	n.SetString(value)
	if strings.Contains(value, "\n") {
		n.Style = yaml.LiteralStyle
	}
	return n
}
