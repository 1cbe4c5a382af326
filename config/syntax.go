package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"gopkg.in/yaml.v3"
)

// parse returns the documents of a file; an empty file has none.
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

// notText locates the first byte that is not UTF-8 text.
func notText(content []byte) (line int, fault string) {
	line = 1
	for rest := content; len(rest) > 0; {
		r, size := utf8.DecodeRune(rest)
		switch {
		case r == '\n':
			line++
		case r == 0:
			return line, "has a NUL byte; save the file as UTF-8 text"
		case r == utf8.RuneError && size == 1:
			return line, fmt.Sprintf("has the byte 0x%02x, which is not UTF-8; save the file as UTF-8", rest[0])
		case unicode.IsControl(r) && r != '\t' && r != '\r' && r != '\u0085':
			return line, fmt.Sprintf("has the control character %U; remove it, or escape it in a double-quoted string", r)
		}
		rest = rest[size:]
	}
	return 0, ""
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
	tabIndent     = regexp.MustCompile(`^ *\t`)
	// propertyLine recognizes a client properties file.
	propertyLine = regexp.MustCompile(`(?m)^(?:bootstrap|security|ssl|sasl)\.[a-z.]+ *=`)
)

const (
	aliasFault   = "YAML aliases are not supported; use the value itself, or quote a value that starts with * (a regular expression needs .*)"
	notKeysFault = "must be a YAML mapping, with lines such as cluster: blue; pass a properties file with --command-config"
)

func splitYAMLError(err error) (line int, message string) {
	match := yamlErrorForm.FindStringSubmatch(err.Error())
	if match == nil {
		return 1, "syntax error"
	}
	line, _ = strconv.Atoi(match[1])
	return max(line, 1), match[2]
}

// maxSearchedSize limits the files that are parsed repeatedly to locate an error.
const maxSearchedSize = 64 << 10

// syntaxFault explains a parser error without quoting the file.
func syntaxFault(err error, content []byte) (line int, fault string) {
	line, message := splitYAMLError(err)
	lines := bytes.SplitAfter(content, []byte("\n"))
	if len(content) <= maxSearchedSize {
		// The parser reports where the enclosing block starts. Find the shortest
		// prefix of the file that has the same error.
		line = 1 + sort.Search(len(lines)-1, func(i int) bool {
			_, err := parse(bytes.Join(lines[:i+1], nil))
			return err != nil && strings.HasSuffix(err.Error(), message)
		})
	}
	switch {
	case propertyLine.Match(content):
		return line, notKeysFault
	case line <= len(lines) && tabIndent.Match(lines[line-1]):
		return line, "the line is indented with a tab; use spaces"
	case strings.Contains(message, "anchor") || strings.Contains(message, "alphabetic or numeric"):
		return line, aliasFault
	}
	return line, fmt.Sprintf("invalid YAML (%s); check the indentation and quotes in this line and the one before", message)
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
