package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gopkg.in/yaml.v3"
)

// This file reads and writes the setting applications. Like every setting, it has texts as its value: each is
// YAML in flow style, so that a flag or a variable can hold the same entries as the file.

const (
	applicationsKey     = "applications"
	applicationsExample = `[{name: billing, groups: "billing-.*"}]`
)

var applicationSettings = []setting{{
	key: applicationsKey, flag: "applications", kind: applicationList, placeholder: "YAML",
	help: "Your applications, such as `" + applicationsExample + "`. An entry has a name, and groups, transactional_ids or both. " +
		"It may have team, take_turns, commit_interval, transaction_duration, page_after, max_lag and max_lag_offsets. " +
		"The first matching entry applies. A field that it omits falls back to the other settings.",
	set: func(c *Config, texts []string) error {
		written, err := parseEntries(texts)
		if err == nil {
			c.applications, err = applicationsOf(written)
		}
		return err
	},
	get: func(c *Config) []string {
		texts := []string{}
		for i := range c.applications.all {
			texts = append(texts, entryOf(&c.applications.all[i]).String())
		}
		return texts
	},
}}

// A writtenEntry is an entry whose keys and YAML types are valid. Its values are not checked yet.
type writtenEntry struct {
	line   int
	fields []writtenField
}

type writtenField struct {
	*applicationField
	line  int
	texts []string
}

// An entryError is the fault of the entry at a position, and of the field with a name unless that is empty.
type entryError struct {
	position int
	field    string
	fault    string
}

func (e *entryError) Error() string { return e.fault }

// lineIn returns the line of the fault among the entries of a file.
func (e *entryError) lineIn(entries []writtenEntry) int {
	if f := entries[e.position].field(e.field); f != nil {
		return f.line
	}
	return entries[e.position].line
}

func (w writtenEntry) field(name string) *writtenField {
	if at := slices.IndexFunc(w.fields, func(f writtenField) bool { return f.name == name }); at >= 0 {
		return &w.fields[at]
	}
	return nil
}

// title names an entry in an error.
func (w writtenEntry) title(position int) string {
	if name := w.field("name"); name != nil && name.texts[0] != "" {
		return "entry " + quote(name.texts[0])
	}
	return "entry " + strconv.Itoa(position+1)
}

// String returns the entry in flow style.
func (w writtenEntry) String() string {
	var parts []string
	for _, f := range w.fields {
		value := yamlScalar(f.kind, f.texts[0])
		if len(f.texts) > 1 {
			value = yamlValue(setting{kind: textList}, f.texts, true)
		}
		parts = append(parts, f.name+": "+value)
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// yamlScalar quotes a value, unless it is a plain duration, number or boolean.
func yamlScalar(k kind, value string) string {
	if k != textKind && k != regexpKind && keyForm.MatchString(value) {
		return value
	}
	return strconv.Quote(value) // YAML has all of Go's escapes
}

// entryOf is the inverse of applicationOf.
func entryOf(a *Application) (w writtenEntry) {
	for i, f := range applicationFields {
		if value := f.get(a); value != "" {
			w.fields = append(w.fields, writtenField{applicationField: &applicationFields[i], texts: []string{value}})
		}
	}
	return w
}

// readEntries checks the keys and types of a list of entries. It reports each fault with its line.
func readEntries(list *yaml.Node, complain func(line int, fault string)) (entries []writtenEntry) {
	if list.Kind != yaml.SequenceNode {
		complain(list.Line, "must be a list of entries, such as "+applicationsExample)
		return nil
	}
	for position, item := range list.Content {
		if item.Kind != yaml.MappingNode {
			complain(item.Line, fmt.Sprintf("entry %d must have keys, as in %s", position+1, applicationsExample))
			continue
		}
		entry := writtenEntry{line: item.Line}
		for pair := range slices.Chunk(item.Content, 2) {
			if err := entry.add(pair[0], pair[1]); err != nil {
				complain(pair[0].Line, entry.title(position)+" "+err.Error())
			}
		}
		entries = append(entries, entry)
	}
	return entries
}

// add reads one key of an entry.
func (w *writtenEntry) add(key, value *yaml.Node) error {
	at := slices.IndexFunc(applicationFields, func(f applicationField) bool { return f.name == key.Value })
	switch {
	case at < 0:
		return errUnknownField(key.Value)
	case w.field(key.Value) != nil:
		return fmt.Errorf(`has %s twice; remove one, or begin a new entry with "- "`, key.Value)
	}
	f, scalars := writtenField{applicationField: &applicationFields[at], line: key.Line}, []*yaml.Node{value}
	if f.kind == regexpKind && value.Kind == yaml.SequenceNode {
		scalars = value.Content
	}
	if len(scalars) == 0 || isNull(value) {
		return fmt.Errorf("has %s without a value; add one", f.name)
	}
	for _, scalar := range scalars {
		if fault := wrongType(f.kind, scalar); fault != "" {
			return fmt.Errorf("has %s, which %s", f.name, fault)
		}
		f.texts = append(f.texts, scalar.Value)
	}
	w.fields = append(w.fields, f)
	return nil
}

func errUnknownField(name string) error {
	var known []string
	for _, f := range applicationFields {
		known = append(known, f.name)
	}
	return fmt.Errorf("has the unknown key %s%s", quote(name), cmp.Or(Suggestion(name, known, ""), "; use "+strings.Join(known, ", ")))
}

// parseEntries reads texts that each have one entry, or a list of them.
func parseEntries(texts []string) (entries []writtenEntry, err error) {
	list := &yaml.Node{Kind: yaml.SequenceNode}
	complain := func(_ int, fault string) { err = cmp.Or(err, errors.New(fault)) }
	for _, text := range texts {
		documents, invalid := parse([]byte(text))
		if invalid != nil || len(documents) != 1 {
			return nil, errors.New("must be one list in YAML or JSON, with its brackets, such as " + applicationsExample)
		}
		checkPlain(documents[0], false, complain)
		if root := documents[0].Content[0]; root.Kind == yaml.SequenceNode {
			list.Content = append(list.Content, root.Content...)
		} else {
			list.Content = append(list.Content, root)
		}
	}
	if len(list.Content) > maxEntries {
		return nil, errTooManyEntries
	}
	entries = readEntries(list, complain)
	return entries, err
}

// applicationsOf checks the values of entries.
func applicationsOf(written []writtenEntry) (applications, error) {
	all, named := make([]Application, len(written)), make(map[string]bool)
	for position, entry := range written {
		a := &all[position]
		for _, f := range entry.fields {
			if err := f.set(a, f.texts); err != nil {
				return applications{}, &entryError{position, f.name, fmt.Sprintf("%s has %s %s, which %s", entry.title(position), f.name, quote(inline(f.texts)), err)}
			}
		}
		err := a.check()
		if err == nil && named[a.Name] {
			err = errors.New("has the name of an earlier entry; rename one, or join their patterns in one entry")
		}
		if err != nil {
			return applications{}, &entryError{position, "", entry.title(position) + " " + err.Error()}
		}
		named[a.Name] = true
	}
	return newApplications(all), nil
}

// entryPatterns returns the regular expressions in some texts of the setting, as far as those are valid.
func entryPatterns(texts []string) (patterns []string) {
	entries, _ := parseEntries(texts) // the setting reports the error
	for _, entry := range entries {
		for _, f := range entry.fields {
			if f.kind == regexpKind {
				patterns = append(patterns, f.texts...)
			}
		}
	}
	return patterns
}

// entryList records the assignment of the setting applications.
func (f *file) entryList(s setting, line int, node *yaml.Node) {
	if isNull(node) { // all its entries are commented out
		return
	}
	complain := func(line int, fault string) { f.complain(line, s.key, "", fault) }
	before := len(f.problems)
	a := assignment{setting: s, entries: readEntries(node, complain), origin: Origin{Source: f.name, Line: line, Key: s.key}}
	for position, entry := range a.entries {
		a.written = append(a.written, entry.String())
		for _, field := range entry.fields {
			for i := range field.texts {
				var err error
				if field.texts[i], err = expand(field.texts[i], f.environment); err != nil {
					complain(field.line, fmt.Sprintf("entry %d has %s, which %s", position+1, field.name, err))
				}
			}
		}
		a.texts = append(a.texts, entry.String())
	}
	if len(f.problems) == before {
		f.assignments = append(f.assignments, a)
	}
}

// entrySchema returns the schema of the setting.
func entrySchema() *schemaNode {
	entry := newObject("One application.", "object")
	entry.Required = []string{"name"}
	for _, f := range applicationFields {
		entry.Properties[f.name] = setting{help: f.help, kind: f.kind, least: f.least, most: f.most}.describedSchema()
	}
	return &schemaNode{Type: []string{"array", "null"}, Items: entry}
}
