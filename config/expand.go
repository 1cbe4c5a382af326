package config

import (
	"errors"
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

// expand replaces the ${NAME} references in a setting's value. Its error quotes no part of a secret.
func (s setting) expand(written string, environment map[string]string, offline bool) (string, error) {
	text, err := expand(written, environment)
	switch {
	case !s.kind.secret && s.mask == nil:
	case err != nil && s.hides(written):
		err = errors.New("has a ${ that does not refer to a set variable; use ${NAME} for a variable, or $${ for a literal ${")
	case !s.kind.secret:
	case err != nil && offline:
		return written, nil
	case strings.HasPrefix(text, secretFilePrefix) && !strings.HasPrefix(written, secretFilePrefix):
		err = errors.New("expands to text that starts with file:, which is ambiguous; put file: before the reference, or put the secret in a file")
	}
	return text, err
}

// hides reports whether output omits a part of a text, in a setting that is or can contain a secret.
func (s setting) hides(text string) bool {
	if s.kind.secret {
		return !secretReference.MatchString(text)
	}
	return s.mask(text) != text
}

var onlyReference = regexp.MustCompile(`^\$\{[A-Za-z_][A-Za-z0-9_]*\}$`)

// expandSecrets resolves the secrets of flags and variables that are exactly ${NAME}. Any other text
// stays literal, because a generated password can contain those characters.
func expandSecrets(assignments []assignment, environment map[string]string, offline bool) (problems Problems) {
	for i := range assignments {
		a := &assignments[i]
		if !a.setting.kind.secret || !onlyReference.MatchString(a.texts[0]) {
			continue
		}
		text, err := a.setting.expand(a.texts[0], environment, offline)
		if err != nil {
			problems = append(problems, Problem{Source: a.origin.Source, Key: a.origin.Key, Value: a.shown, Fault: err.Error()})
			continue
		}
		a.written = a.texts
		a.texts = []string{text}
	}
	return problems
}
