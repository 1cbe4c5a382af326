package config

import (
	"fmt"
	"slices"
)

// UnappliedPatterns returns a sentence for each pattern that the operator wrote and that applies to none
// of some groups. It omits the defaults.
func (c Config) UnappliedPatterns(groups []string) []string {
	written := c.GroupStates.written
	return slices.Concat(
		unappliedEntries(applicationsKey, c.applications.groups, claim.text, groups),
		unappliedEntries("groups.commit_intervals", c.GroupStates.CommitIntervals.Declarations, Cadence.text, groups),
		unappliedEntries("alerts.group_lag", c.Alerts.GroupLag, LagObjective.String, groups),
		written.commitsLastRecord.unmatched("groups.commits_last_record", groups),
		written.readsPartially.unmatched("groups.reads_partially", groups),
		written.readUncommitted.unmatched("groups.read_uncommitted", groups),
	)
}

// UnmatchedProducers returns a sentence for each entry whose transactional_ids give none of some applications
// its name.
func (c Config) UnmatchedProducers(applications map[string]bool) (sentences []string) {
	for _, entry := range c.applications.ids.entries {
		if !applications[entry.application.Name] {
			sentences = append(sentences, fmt.Sprintf("%s: the entry %s applies to no transactional ID; unless the producer is not deployed yet, "+
				"correct it: a pattern is a regular expression that must match the whole ID, and the first matching entry applies", applicationsKey, quote(entry.text())))
		}
	}
	return sentences
}

// unappliedEntries examines a list of declarations. textOf returns an entry as the operator wrote it.
func unappliedEntries[E declaration](key string, list Declarations[E], textOf func(E) string, groups []string) (sentences []string) {
	applied := make([]bool, len(list.entries))
	takenBy := make(map[int]int) // the entry that applies to the first group that an entry matches
	for _, group := range groups {
		matching := list.matching(group)
		if len(matching) > 0 {
			applied[matching[0]] = true
		}
		for _, i := range matching {
			if _, matched := takenBy[i]; !matched {
				takenBy[i] = matching[0]
			}
		}
	}
	forAll := slices.IndexFunc(list.entries, func(entry E) bool { return bare(entry.pattern()) == ".*" })
	for i, entry := range list.entries {
		switch earlier, matched := takenBy[i]; {
		case applied[i]:
		case textOf(entry) == defaultObjective.String(): // a default, even if the operator has repeated it
		case !matched:
			sentences = append(sentences, matchesNoGroup(key, textOf(entry)))
		case i == forAll: // it is meant for the groups that no other entry matches
		default:
			sentences = append(sentences, fmt.Sprintf("%s: the entry %s applies to no group, because earlier entries such as %s match all its groups; "+
				"if it is meant for those groups, move it before them",
				key, quote(textOf(entry)), quote(textOf(list.entries[earlier]))))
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
