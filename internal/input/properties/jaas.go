package properties

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A LoginModule is the single entry of sasl.jaas.config or of a section in a JAAS file.
type LoginModule struct {
	// Class is the fully qualified Java class name.
	Class   string
	Options map[string]string
}

// ParseJAAS parses `Class flag name=value ...;`, with the quotes, comments and
// escapes of Java's StreamTokenizer. Its error states the cause and the fix.
func ParseJAAS(text string) (LoginModule, error) {
	tokens, err := tokenize(text, jaasToken)
	if err != nil {
		return LoginModule{}, err
	}
	return parseModule(tokens)
}

// ParseJAASFile returns the login module in the KafkaClient section of a JAAS file.
func ParseJAASFile(content []byte) (LoginModule, error) {
	tokens, err := tokenize(decode(content), jaasFileToken)
	if err != nil {
		return LoginModule{}, err
	}
	var clients [][]string
	for len(tokens) > 0 {
		end := slices.Index(tokens, "}")
		if end < 2 || tokens[1] != "{" || end+1 == len(tokens) || tokens[end+1] != ";" {
			return LoginModule{}, errors.New(`has a malformed section; each must be NAME { CLASS required name="value"; };`)
		}
		if unquote(tokens[0]) == "KafkaClient" {
			clients = append(clients, tokens[2:end])
		}
		tokens = tokens[end+2:]
	}
	if len(clients) != 1 {
		return LoginModule{}, fmt.Errorf("has %d KafkaClient sections; it needs exactly one", len(clients))
	}
	return parseModule(clients[0])
}

func parseModule(tokens []string) (LoginModule, error) {
	if len(tokens) < 2 || !isValue(tokens[0]) || !slices.Contains(controlFlags, strings.ToLower(tokens[1])) {
		return LoginModule{}, errors.New(`must start with a login module and a control flag, as in CLASS required name="value";`)
	}
	module := LoginModule{Class: unquote(tokens[0]), Options: map[string]string{}}
	rest := tokens[2:]
	for ; len(rest) > 0 && rest[0] != ";"; rest = rest[3:] {
		if len(rest) < 3 || !isValue(rest[0]) || rest[1] != "=" || !isValue(rest[2]) {
			return LoginModule{}, errors.New(`has a malformed option; each must be name="value"`)
		}
		module.Options[unquote(rest[0])] = unquote(rest[2])
	}
	switch {
	case len(rest) == 0:
		return LoginModule{}, errors.New("does not end with a semicolon; add it, and end each continued line with a backslash")
	case len(rest) > 1:
		return LoginModule{}, errors.New("continues after the semicolon; keep exactly one login module")
	}
	return module, nil
}

var controlFlags = []string{"required", "requisite", "sufficient", "optional"}

// jaasToken matches space or a comment, or else captures one token.
var jaasToken = regexp.MustCompile(`^(?:\s+|//.*|(?s:/\*.*?\*/)|([=;]|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|[^\s=;"'/]+))`)

// jaasFileToken also knows the braces of sections.
var jaasFileToken = regexp.MustCompile(strings.ReplaceAll(jaasToken.String(), "=;", "=;{}"))

// maxJAASSize leaves room for a large token as an option.
const maxJAASSize = 64 << 10

// tokenize returns the tokens as written, with their quotes.
func tokenize(text string, token *regexp.Regexp) ([]string, error) {
	if len(text) > maxJAASSize {
		return nil, errors.New("is larger than the limit of 64 KiB; keep exactly one login module")
	}
	var tokens []string
	for text != "" {
		match := token.FindStringSubmatch(text)
		if match == nil {
			return nil, errors.New("has an unclosed quote or an unquoted slash; put each value in double quotes")
		}
		if match[1] != "" {
			tokens = append(tokens, match[1])
		}
		text = text[len(match[0]):]
	}
	return tokens, nil
}

func isValue(token string) bool { return token != "=" && token != ";" }

var jaasEscape = regexp.MustCompile(`\\(?:[0-3][0-7]{0,2}|[4-7][0-7]?|.)`)

func unquote(token string) string {
	if token[0] != '"' && token[0] != '\'' {
		return token
	}
	return jaasEscape.ReplaceAllStringFunc(token[1:len(token)-1], func(escape string) string {
		if code, err := strconv.ParseUint(escape[1:], 8, 8); err == nil {
			return string(rune(code))
		}
		if at := strings.Index("abfnrtv", escape[1:]); at >= 0 {
			return "\a\b\f\n\r\t\v"[at : at+1]
		}
		return escape[1:]
	})
}
