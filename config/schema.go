package config

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"unicode"
)

// Schema returns the JSON Schema (draft 7) of the configuration file. It checks
// keys and types; bounds and conflicts between settings are left to Load.
func Schema() []byte {
	c := defaultConfig()
	root := newObject("Configuration of lso-exporter.", "object")
	root.Schema = "http://json-schema.org/draft-07/schema#"
	objects := map[string]*schemaNode{"": root}
	for _, s := range sections {
		parent, name := split(s.key)
		objects[s.key] = newObject(s.help, "object", "null") // all its keys may be commented out
		objects[parent].Properties[name] = objects[s.key]
	}
	for _, s := range settings {
		value := s.describedSchema()
		switch texts := s.get(&c); {
		case s.kind.list:
			value.Default = encode(append([]string{}, texts...))
		case s.kind == boolKind:
			value.Default = json.RawMessage(texts[0])
		default:
			value.Default = encode(texts[0])
		}
		for _, name := range append([]string{s.name()}, s.aliases...) {
			objects[s.section()].Properties[name] = value
		}
	}
	root.Properties[clustersKey] = clustersSchema(root)
	return encode(root)
}

func encode[T string | []string | *schemaNode](value T) json.RawMessage {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(value); err != nil {
		panic("config: schema: " + err.Error()) // these types always encode
	}
	return b.Bytes()
}

// A schemaNode is the schema of the file, a section or a value.
type schemaNode struct {
	Schema      string                 `json:"$schema,omitempty"`
	Description string                 `json:"description,omitempty"`
	Type        []string               `json:"type,omitempty"`
	Default     json.RawMessage        `json:"default,omitempty"`
	Enum        json.RawMessage        `json:"enum,omitempty"`
	Pattern     string                 `json:"pattern,omitempty"`
	Items       *schemaNode            `json:"items,omitempty"`
	AnyOf       []*schemaNode          `json:"anyOf,omitempty"`
	Properties  map[string]*schemaNode `json:"properties,omitempty"`
	Required    []string               `json:"required,omitempty"`
	Additional  *bool                  `json:"additionalProperties,omitempty"`

	// Annotations for checks that JSON Schema cannot express. The charts use them.
	Kind      string `json:"x-kind,omitempty"`
	MinMillis int64  `json:"x-min-ms,omitempty"`
	MaxMillis int64  `json:"x-max-ms,omitempty"`
}

func newObject(help string, types ...string) *schemaNode {
	return &schemaNode{Description: strings.ReplaceAll(help, "`", ""), Type: types, Properties: map[string]*schemaNode{}, Additional: new(false)}
}

// referencePattern matches a value that is known only after ${NAME} expansion.
const referencePattern = `\$\{`

// describedSchema returns the forms of the setting's value, with its help and bounds.
func (s setting) describedSchema() *schemaNode {
	value := s.schema()
	value.Description = strings.ReplaceAll(s.help, "`", "")
	value.Kind, value.MinMillis, value.MaxMillis = s.kind.name, s.least.Milliseconds(), s.most.Milliseconds()
	return value
}

// schema returns the forms of the setting's value.
func (s setting) schema() *schemaNode {
	matching := func(pattern string) *schemaNode {
		return &schemaNode{Type: []string{"string"}, Pattern: `^\s*(` + pattern + `)\s*$|` + referencePattern}
	}
	scalar := &schemaNode{Type: []string{"string", "integer"}}
	switch {
	case s.kind == applicationList:
		return entrySchema()
	case s.repeatable():
		if s.kind.list {
			scalar.Type = []string{"string"}
		}
		return &schemaNode{Type: append([]string{"array"}, scalar.Type...), Items: scalar}
	case len(s.options) > 0:
		return &schemaNode{AnyOf: []*schemaNode{{Enum: encode(s.options)}, matching(anySpelling(s.options...))}}
	case s.kind == boolKind:
		return &schemaNode{AnyOf: []*schemaNode{{Enum: json.RawMessage(`[true, false, 1, 0]`)}, matching(anySpelling("true", "false", "yes", "no", "on", "off", "1", "0"))}}
	case s.kind == durationKind:
		return &schemaNode{AnyOf: []*schemaNode{matching(durationSyntax), {Enum: json.RawMessage(`[0]`)}}}
	}
	return scalar
}

// anySpelling returns a pattern for the spellings of options. JSON Schema has no
// case-insensitive flag.
func anySpelling(options ...string) string {
	var b strings.Builder
	for _, option := range options {
		for _, r := range "|" + strings.Join(spellings(option), "|") {
			switch {
			case unicode.IsLetter(r):
				fmt.Fprintf(&b, "[%c%c]", unicode.ToLower(r), unicode.ToUpper(r))
			case r == '-' || r == '_':
				b.WriteString("[-_]?")
			default:
				b.WriteRune(r)
			}
		}
	}
	return b.String()[1:]
}
