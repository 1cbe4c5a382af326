package config

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
)

// defaultEphemeralPatterns are the default of alerts.ephemeral_groups: Kafka's tools, and names with a UUID.
var defaultEphemeralPatterns = []string{`(console|perf)-consumer-.*`, `.*[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}.*`}

// EphemeralGroups returns the tests for lag.Policy.Ephemeral and lag.Policy.PerhapsEphemeral. Both are nil
// if alerts.ephemeral_groups is empty.
//
// The operator's own patterns always apply. The default ones are a guess, so a declaration of the exact name
// overrules them, and a wider declaration leaves them in doubt.
func (c Config) EphemeralGroups() (ephemeral, inDoubt func(group string) bool) {
	all, declared := c.Alerts.EphemeralGroups, c.GroupStates.CommitIntervals
	if all == nil {
		return nil, nil
	}
	own := withoutDefaultPatterns(all)
	ephemeral = func(group string) bool {
		return all.MatchString(group) && (own.MatchString(group) || !declared.spellsOut(group))
	}
	inDoubt = func(group string) bool { return declared.Of(group) > 0 && !own.MatchString(group) }
	return ephemeral, inDoubt
}

// withoutDefaultPatterns returns the operator's own part of alerts.ephemeral_groups. A list replaces the
// default, so the manual advises to copy the default patterns into it. They remain a guess there.
func withoutDefaultPatterns(all *regexp.Regexp) *regexp.Regexp {
	alternatives := "|" + bare(all) + "|"
	for _, pattern := range defaultEphemeralPatterns {
		alternatives = strings.ReplaceAll(alternatives, "|"+pattern+"|", "|")
	}
	own, err := wholeName(strings.TrimSuffix(alternatives[1:], "|"))
	if err != nil {
		return all // the text was no alternative of its own
	}
	return own
}

// spellsOut reports whether some entry has a name itself, and not only a wildcard for it.
func (list Cadences) spellsOut(name string) bool {
	return slices.ContainsFunc(list.matching(name), func(i int) bool { return matchesWithoutWildcards(list.entries[i].Names, name) })
}

// matchesWithoutWildcards reports whether a pattern matches a name without its repetitions. A dot then
// stands for itself, because few people escape the dots of a name.
func matchesWithoutWildcards(pattern *regexp.Regexp, name string) bool {
	parsed, err := syntax.Parse(pattern.String(), syntax.Perl)
	if err != nil {
		return false
	}
	removeWildcards(parsed)
	matched, _ := regexp.MatchString(parsed.String(), name)
	return matched
}

func removeWildcards(re *syntax.Regexp) {
	switch re.Op {
	case syntax.OpStar, syntax.OpPlus, syntax.OpRepeat:
		*re = syntax.Regexp{Op: syntax.OpEmptyMatch}
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		*re = syntax.Regexp{Op: syntax.OpLiteral, Rune: []rune{'.'}}
	}
	for _, part := range re.Sub {
		removeWildcards(part)
	}
}
