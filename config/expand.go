package config

import (
	"fmt"
	"regexp"
	"strings"
)

var reference = regexp.MustCompile(`\$?\$\{[^}]*\}?`)

var variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// expand replaces ${NAME} with the variable's value, and $${ with a literal ${. Any
// other dollar sign is kept, because regular expressions use it.
func expand(text string, environment map[string]string) (string, error) {
	var fault error
	expanded := reference.ReplaceAllStringFunc(text, func(match string) string {
		if strings.HasPrefix(match, "$$") {
			return match[1:]
		}
		name, closed := strings.CutSuffix(match[2:], "}")
		value, set := environment[name]
		switch {
		case !closed || !variableName.MatchString(name):
			fault = fmt.Errorf("has %s, which is not a valid reference; use ${NAME} for an environment variable, or $${ for a literal ${", cut(match))
		case !set:
			fault = fmt.Errorf("refers to the environment variable %s, which is not set; set it, or use a literal value", cut(name))
		}
		return value
	})
	return expanded, fault
}
