package config

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
)

// defaultEphemeralPatterns are the default of alerts.ephemeral_groups: Kafka's tools, and names with a UUID.
var defaultEphemeralPatterns = []string{`(console|perf)-consumer-.*`, `.*[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}.*`}

// ephemeralPatterns are the parts of alerts.ephemeral_groups. Each is nil if it is empty.
type ephemeralPatterns struct{ all, own, defaults *regexp.Regexp }

// Ephemeral reports whether a group may leave for good.
//
// The operator's own patterns apply unless the group has an entry. The default ones are a guess, so a
// declaration of the exact name overrules them, and a wider declaration leaves them in doubt.
func (d *Declared) Ephemeral(group string) bool {
	if !matches(d.ephemeral.all, group) {
		return false
	}
	a := d.OfGroup(group)
	if a == nil && matches(d.ephemeral.own, group) {
		return true
	}
	spelledOut := a != nil && matchesWithoutWildcards(a.Groups, group) || d.intervals.spellsOut(group)
	return matches(d.ephemeral.defaults, group) && !spelledOut
}

// PerhapsEphemeral reports whether only the default patterns make an Ephemeral group so, against its declaration.
func (d *Declared) PerhapsEphemeral(group string) bool {
	return d.OfGroup(group) != nil || d.intervals.Of(group) > 0 && !matches(d.ephemeral.own, group)
}

// matches reports whether a pattern, which may be nil, matches a name.
func matches(pattern *regexp.Regexp, name string) bool {
	return pattern != nil && pattern.MatchString(name)
}

// splitEphemeral finds the operator's own part of alerts.ephemeral_groups. A list replaces the
// default, so the manual advises to copy the default patterns into it. They remain a guess there.
func splitEphemeral(all *regexp.Regexp) ephemeralPatterns {
	if all == nil {
		return ephemeralPatterns{}
	}
	var found []string
	alternatives := "|" + bare(all) + "|"
	for _, pattern := range defaultEphemeralPatterns {
		if strings.Contains(alternatives, "|"+pattern+"|") {
			found, alternatives = append(found, pattern), strings.ReplaceAll(alternatives, "|"+pattern+"|", "|")
		}
	}
	own, err := wholeName(strings.TrimSuffix(alternatives[1:], "|"))
	if err != nil || found == nil {
		return ephemeralPatterns{all: all, own: all} // no default pattern is an alternative of its own
	}
	defaults, _ := anyOf(found) // they are valid
	return ephemeralPatterns{all, own, defaults}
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
