package config

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/internal/input"
	"github.com/lso-exporter/lso-exporter/internal/input/configtext"
)

// A file walks a YAML configuration alongside the settings table, so that every
// problem has a line. A problem quotes only values of known settings: anything
// else may be a secret in a file that was passed by accident.
type file struct {
	name        string
	environment map[string]string
	offline     bool           // as in Sources
	text        []string       // by line
	lines       map[string]int // of the keys seen so far
	assignments []assignment
	problems    Problems
	clusters    [][]assignment // of each entry of "clusters"
	inCluster   bool           // this walks one of those entries
}

// readFile walks a file, with ${NAME} expanded. It waits for
// a pipe until ctx is done.
func readFile(ctx context.Context, name string, environment map[string]string, offline bool) *file {
	f := &file{name: name, environment: environment, offline: offline, lines: map[string]int{}}
	if content, err := input.ReadContext(ctx, name); err != nil {
		f.complainAt(0, Unreadable(err))
	} else {
		f.read(content)
	}
	return f
}

func (f *file) read(content []byte) {
	f.text = strings.Split(input.Text(content), "\n")
	documents, err := parse(content)
	if err != nil {
		f.complainAt(syntaxFault(err, f.text))
		return
	}
	documents = slices.DeleteFunc(documents, func(d *yaml.Node) bool { return isNull(d.Content[0]) })
	if len(documents) == 0 {
		return
	}
	root := documents[0].Content[0]
	if deep := tooDeep(root, 0); deep != nil {
		f.complainAt(deep.Line, fmt.Sprintf("is nested more than %d levels deep; check that this is the exporter's configuration", maxDepth))
	} else if root.Kind != yaml.MappingNode {
		f.complainAt(root.Line, notKeysFault)
	} else {
		checkPlain(root, false, f.complainAt)
		if len(f.problems) == 0 {
			f.section("", root)
		}
	}
	if len(documents) > 1 {
		f.complainAt(documents[1].Content[0].Line, "starts a second YAML document; remove the --- line")
	}
}

func isNull(node *yaml.Node) bool { return node.ShortTag() == "!!null" }

func (f *file) complain(line int, key, value, fault string) {
	if 0 < line && line <= len(f.text) && len(f.problems) < maxProblems { // later problems are only counted
		fault = withPastedCharacter(fault, "the line", beforeValue.FindString(f.text[line-1]))
	}
	f.problems = append(f.problems, Problem{Source: f.name, Line: line, Key: key, Value: value, Fault: fault})
}

func (f *file) complainAt(line int, fault string) { f.complain(line, "", "", fault) }

// section walks the mapping at path, which is empty for the whole file.
func (f *file) section(path string, node *yaml.Node) {
	for pair := range slices.Chunk(node.Content, 2) {
		name, line, value := pair[0].Value, pair[0].Line, pair[1]
		key := name
		if path != "" {
			key = path + "." + name
		}
		if key == clustersKey && !f.inCluster {
			f.clusterList(line, value)
			continue
		}
		s, isSetting := lookUp(key)
		if !isSetting && !slices.ContainsFunc(sections, func(s section) bool { return s.key == key }) {
			f.unknownKey(path, key, line, value)
			continue
		}
		if first, seen := f.lines[cmp.Or(s.key, key)]; seen {
			f.complain(line, key, "", fmt.Sprintf("is already set in line %d; remove one of the two", first))
			continue
		}
		f.lines[cmp.Or(s.key, key)] = line
		switch {
		case s.kind == applicationList:
			f.entryList(s, line, value)
		case isSetting:
			f.value(s, line, value)
		case value.Kind == yaml.MappingNode:
			f.section(key, value)
		case !isNull(value): // null if all its keys are commented out
			f.complain(value.Line, key, "", "must be a section, with its keys on indented lines below it")
		}
	}
}

var keyForm = regexp.MustCompile(`^[\w.-]*\w$`)

func (f *file) unknownKey(path, key string, line int, value *yaml.Node) {
	meant := ""
	if len(f.problems) < maxProblems { // the search is slow, and later problems are only counted
		meant = suggestKey(path, key)
	}
	// A comma or colon in an unquoted password turns part of it into a key.
	if !keyForm.MatchString(key) || isNull(value) && meant == "" {
		f.complainAt(line, "has an unknown key; remove it, or quote a value that contains a comma or colon")
		return
	}
	f.complain(line, key, "", "is an unknown key; "+cmp.Or(configtext.Replacement(key, "kafka.brokers"), strings.TrimPrefix(meant, "; "), "remove it"))
}

// suggestKey looks for a similar key, first in the same section and then in all.
func suggestKey(path, key string) string {
	var all, neighbours []string
	for _, s := range sections {
		all = append(all, s.key)
		if strings.HasSuffix(s.key, "."+key) { // a section that lacks its indentation
			return fmt.Sprintf("; did you mean %s?", s.key)
		}
		if parent, name := split(s.key); parent == path {
			neighbours = append(neighbours, name)
		}
	}
	prefix, name := split(key)
	if prefix != "" {
		prefix += "."
	}
	for _, s := range settings {
		all = append(all, s.key)
		if s.section() == path {
			neighbours = append(neighbours, s.name())
		}
		if s.name() == strings.ReplaceAll(name, "-", "_") || s.key == name || strings.ReplaceAll(s.flag, "-", "_") == key {
			return fmt.Sprintf("; did you mean %s?", s.key)
		}
	}
	if s := Suggestion(name, neighbours, prefix); s != "" {
		return s
	}
	return Suggestion(key, all, "")
}

// value records the assignment of one setting.
func (f *file) value(s setting, line int, node *yaml.Node) {
	scalars := []*yaml.Node{node}
	if node.Kind == yaml.SequenceNode && s.repeatable() {
		scalars = node.Content
	}
	a := assignment{setting: s, texts: []string{}, written: []string{}, shown: s.shown(show(node)), origin: Origin{Source: f.name, Line: line, Key: s.key}}
	for _, scalar := range scalars {
		fault := wrongType(s.kind, scalar)
		switch {
		case fault != "" && scalar != node:
			fault = wrongEntry(s, scalar, fault)
		case scalar.Kind == yaml.MappingNode && s.repeatable():
			fault = "is a map; " + s.listAdvice()
		}
		text, err := s.expand(scalar.Value, f.environment, f.offline)
		if fault == "" && err != nil {
			fault = err.Error()
		}
		if fault != "" {
			f.complain(max(line, scalar.Line), s.key, a.shown, fault)
			return
		}
		a.texts, a.written = append(a.texts, text), append(a.written, scalar.Value)
	}
	if node.Kind == yaml.ScalarNode {
		a.texts, a.written = s.entries(a.texts[0]), s.entries(a.written[0])
	} else if s.kind == regexpKind && !slices.Equal(a.texts, a.written) {
		a.written = []string{strings.Join(a.written, "|")}
	}
	if !slices.Equal(a.texts, a.written) { // output then shows what is written
		a.written = s.masked(a.written)
	}
	f.assignments = append(f.assignments, a)
}

// decimal matches the integers that read the same as text in every YAML tool.
var decimal = regexp.MustCompile(`^(?:0|[1-9][0-9]*)$`)

// wrongType returns the fault of a node that cannot be a value of the kind.
func wrongType(k kind, node *yaml.Node) string {
	switch tag := node.ShortTag(); {
	case node.Kind == yaml.MappingNode:
		return fmt.Sprintf("must be a %s on the same line as the key, not a section", k.name)
	case node.Kind == yaml.SequenceNode:
		return fmt.Sprintf("must be a single %s, not a list", k.name)
	case isNull(node):
		return "must have a value; remove the key to use the default"
	case tag != k.tag && k != boolKind && k != durationKind && k != numberKind && !decimal.MatchString(node.Value):
		return fmt.Sprintf("is read as %s by YAML, not as text; put it in quotes", strings.TrimPrefix(tag, "!!"))
	}
	return ""
}

// wrongEntry rewords the fault for an entry of a list.
func wrongEntry(s setting, node *yaml.Node, fault string) string {
	switch {
	case node.Kind == yaml.MappingNode:
		// Quotes alone are no fix: "billing: 10s" is valid, but matches only the name "billing:".
		return "has an entry that is a map; " + s.listAdvice()
	case node.Kind == yaml.SequenceNode:
		return "must be a flat list, without nested lists"
	case isNull(node):
		return "has an empty entry; remove it"
	}
	return fmt.Sprintf("has the entry %s, which %s", cut(s.shown(node.Value)), fault)
}

// listExamples has a valid value for each setting whose kind is a list.
var listExamples = map[string]string{
	"kafka.brokers":               `["kafka-1:9092", "kafka-2:9092"]`,
	"kafka.address_map":           `["kafka-0.kafka:9093=127.0.0.1:19093"]`,
	"kafka.tls.cipher_suites":     `["TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"]`,
	"kafka.sasl.oauth.scopes":     `["kafka"]`,
	"kafka.sasl.oauth.parameters": `["audience=kafka"]`,
	"kafka.sasl.oauth.extensions": `["logicalCluster=lkc-1"]`,
	"transactions.applications":   `["streams", "(billing)-.*"]`,
	"transactions.durations":      `["sessions 10m", "export-.* 1h"]`,
	"alerts.group_lag":            `["billing 1000 2m", ".* 100000 10m"]`,
	"groups.commit_intervals":     `["billing 10s", "flink-.* 10m"]`,
	"web.listen_address":          `[":10308"]`,
}

// listAdvice shows how to write a repeatable setting. It never repeats the rejected value.
func (s setting) listAdvice() string {
	example := listExamples[s.key]
	if s.kind == regexpKind {
		example = `["billing", "orders-.*"]`
	}
	return "write a list such as " + example
}

// show formats a value for a Problem. A mapping has unknown keys and is omitted.
func show(node *yaml.Node) string {
	switch node.Kind {
	case yaml.MappingNode:
		return "{…}"
	case yaml.SequenceNode:
		parts := make([]string, len(node.Content))
		for i, part := range node.Content {
			parts[i] = show(part)
		}
		return "[" + strings.Join(parts, ", ") + "]"
	}
	return node.Value
}
