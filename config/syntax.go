package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gopkg.in/yaml.v3"
)

// parse returns the documents of a file; an empty file has none. The parser reads UTF-16 and
// all line ends itself.
func parse(content []byte) (documents []*yaml.Node, err error) {
	decoder := yaml.NewDecoder(bytes.NewReader(content))
	for {
		var document yaml.Node
		switch err := decoder.Decode(&document); {
		case errors.Is(err, io.EOF):
			return documents, nil
		case err != nil:
			return nil, err
		}
		documents = append(documents, &document)
	}
}

// maxDepth is the nesting limit of a YAML file.
const maxDepth = 32

// tooDeep returns the first node beyond maxDepth, or nil.
func tooDeep(node *yaml.Node, depth int) *yaml.Node {
	if depth > maxDepth {
		return node
	}
	for _, child := range node.Content {
		if deep := tooDeep(child, depth+1); deep != nil {
			return deep
		}
	}
	return nil
}

var (
	yamlErrorForm = regexp.MustCompile(`^yaml: (?:line (\d+): )?(.*)$`)
	encodingError = regexp.MustCompile(`UTF-|surrogate|^invalid Unicode|^control characters`)
	tabIndent     = regexp.MustCompile(`^ *\t`)
	// propertyLine recognizes a client properties file.
	propertyLine = regexp.MustCompile(`^(?:bootstrap|security|ssl|sasl)\.[a-z.]+ *=`)
)

const (
	aliasFault   = "YAML aliases are not supported; use the value itself, or quote a value that starts with * (a regular expression needs .*)"
	notKeysFault = "must be a YAML mapping, with lines such as cluster: blue; pass a properties file with --command-config"
)

// syntaxFault explains a parser error without quoting the file. The parser names the line of
// the error, or the start of the block around it, and none for a bad byte or an unknown alias.
func syntaxFault(err error, lines []string) (line int, fault string) {
	match := yamlErrorForm.FindStringSubmatch(err.Error())
	if match == nil {
		return 0, "invalid YAML; check the indentation and quotes"
	}
	line, _ = strconv.Atoi(match[1])
	message := match[2]
	switch {
	case encodingError.MatchString(message):
		return 0, fmt.Sprintf("is not plain text (%s); save the file as UTF-8, without control characters", message)
	case strings.Contains(message, "unknown anchor"):
		return 0, aliasFault
	}
	line = max(line, 1)                             // the parser omits line 1
	if strings.Contains(message, "tab character") { // the parser names the value that the tab would continue
		line += max(0, slices.IndexFunc(lines[min(line-1, len(lines)):], tabIndent.MatchString))
	}
	switch {
	case slices.ContainsFunc(lines, propertyLine.MatchString):
		return line, notKeysFault
	case line <= len(lines) && tabIndent.MatchString(lines[line-1]):
		return line, "the line is indented with a tab; use spaces"
	case strings.Contains(message, "alphabetic or numeric"):
		return line, aliasFault
	}
	return line, fmt.Sprintf("invalid YAML (%s); check the indentation and quotes near this line and below it", message)
}

// plainTags are the tags that YAML would infer anyway.
var plainTags = []string{"!!map", "!!seq", "!!str", "!!bool", "!!null", "!!int", "!!float"}

// checkPlain reports YAML features beyond keys and values. A few lines of aliases
// can expand to more than fits in memory.
func checkPlain(node *yaml.Node, isKey bool, report func(line int, fault string)) {
	switch {
	case node.Kind == yaml.AliasNode:
		report(node.Line, aliasFault)
	case isKey && node.ShortTag() == "!!merge":
		report(node.Line, "has a YAML merge key; list the keys explicitly")
	case isKey && node.Kind != yaml.ScalarNode:
		report(node.Line, "has a key that is not a name; quote a value that starts with a brace or bracket")
	case node.Style&yaml.TaggedStyle != 0 && !slices.Contains(plainTags, node.ShortTag()):
		report(node.Line, "has a YAML tag; remove it, or quote a value that starts with !")
	default:
		for i, child := range node.Content {
			checkPlain(child, node.Kind == yaml.MappingNode && i%2 == 0, report)
		}
	}
}
