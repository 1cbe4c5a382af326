package monitor

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
)

// This file finds the groups that a command or a report needs for an application.

// possibleGroups returns every name that the groups of an entry with groups can have, or nil if they are not a short list.
func possibleGroups(d *config.Declared, application string) []string {
	a := d.Named(application)
	if a == nil { // a view from before a reload can have it
		return nil
	}
	return slices.DeleteFunc(literalNames(config.Filter{Include: a.Groups}), func(group string) bool { return d.OfGroup(group).Name != application })
}

// groupsToDescribe returns the names on which an entry with groups needs the Describe ACL: those that its pattern
// spells out, and an unused one for each prefix that it leaves open.
func groupsToDescribe(d *config.Declared, application string) (names, probes []string) {
	if names = possibleGroups(d, application); len(names) > 0 {
		return names, nil
	}
	const unused = "lso-exporter.unused"
	applicationOf := applicationOfGroup(d)
	for _, n := range aclNames(config.Filter{Include: d.Named(application).Groups}) {
		switch {
		case n.Prefix:
			probes = append(probes, n.Text+unused)
		case applicationOf(n.Text) == application:
			names = append(names, n.Text)
		}
	}
	return names, probes
}

// takingTurns returns the applications in which some groups take turns.
func takingTurns(d *config.Declared, groups []string) (applications []string) {
	for _, group := range groups {
		if a := d.OfGroup(group); a != nil && a.TakeTurns {
			applications = append(applications, a.Name)
		}
	}
	return applications
}

// limitGroups narrows the filter of sweeps to some groups, and to those of some entries with groups.
func limitGroups(options *collector.Options, d *config.Declared, groups, applications []string) {
	filter, applicationOf := options.Groups, applicationOfGroup(d)
	options.Groups = func(name string) bool {
		wanted := slices.Contains(groups, name) || slices.Contains(applications, applicationOf(name))
		return wanted && (filter == nil || filter(name))
	}
	names := slices.Clone(groups)
	for _, application := range applications {
		possible := possibleGroups(d, application)
		if len(possible) == 0 {
			options.GroupNames = nil
			return
		}
		names = append(names, possible...)
	}
	slices.Sort(names)
	options.GroupNames = slices.DeleteFunc(slices.Compact(names), func(name string) bool { return !options.Groups(name) })
}
