package config

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A groupPattern is one entry of a setting for groups.
type groupPattern struct {
	text  string // as the operator wrote it
	names *regexp.Regexp
}

func (p groupPattern) matchesAll() bool { return strings.HasPrefix(p.text, ".* ") }

// UnappliedPatterns returns a sentence for each pattern that the operator wrote and that applies to none
// of some groups. It omits the defaults.
func (c Config) UnappliedPatterns(groups []string) []string {
	var intervals, objectives []groupPattern
	for _, entry := range c.GroupStates.CommitIntervals.entries() {
		intervals = append(intervals, groupPattern{entry.text(), entry.Names})
	}
	for _, o := range c.Alerts.GroupLag {
		objectives = append(objectives, groupPattern{o.String(), o.Groups})
	}
	written := c.GroupStates.written
	return slices.Concat(
		unappliedEntries("groups.commit_intervals", intervals, groups),
		unappliedEntries("alerts.group_lag", objectives, groups),
		written.commitsLastRecord.unmatched("groups.commits_last_record", groups),
		written.readsPartially.unmatched("groups.reads_partially", groups),
		written.readUncommitted.unmatched("groups.read_uncommitted", groups),
	)
}

// unappliedEntries examines a list in which the first matching entry applies.
func unappliedEntries(key string, entries []groupPattern, groups []string) (sentences []string) {
	for i, entry := range entries {
		takenBy := func(group string) int {
			return slices.IndexFunc(entries[:i], func(earlier groupPattern) bool { return earlier.names.MatchString(group) })
		}
		first := slices.IndexFunc(groups, entry.names.MatchString)
		switch {
		case entry.text == defaultObjective.String(): // a default, even if the operator has repeated it
		case first < 0:
			sentences = append(sentences, matchesNoGroup(key, entry.text))
		case i == slices.IndexFunc(entries, groupPattern.matchesAll): // it is meant for the groups that no other entry matches
		case !slices.ContainsFunc(groups[first:], func(group string) bool { return entry.names.MatchString(group) && takenBy(group) < 0 }):
			sentences = append(sentences, fmt.Sprintf("%s: the entry %s applies to no group, because earlier entries such as %s match all its groups; "+
				"if it is meant for those groups, move it before them",
				key, quote(entry.text), quote(entries[takenBy(groups[first])].text)))
		}
	}
	return sentences
}

// unmatched examines alternatives, whose order does not matter.
func (list patterns) unmatched(key string, groups []string) (sentences []string) {
	for _, re := range list {
		if !slices.ContainsFunc(groups, re.MatchString) {
			sentences = append(sentences, matchesNoGroup(key, bare(re)))
		}
	}
	return sentences
}

func matchesNoGroup(key, entry string) string {
	return fmt.Sprintf("%s: the entry %s matches no monitored group; unless the group is not deployed yet, "+
		"correct it: a pattern is a regular expression that must match the whole name", key, quote(entry))
}
