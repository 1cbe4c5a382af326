package diagnose

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/lag"
)

// This file requires evidence for each selected application and team.

var (
	teamUnknown       = omission{"not_listed", "no entry of applications has the team %s; check its spelling"}
	applicationUnseen = omission{"not_listed", "the exporter has not seen the application %s; use the value of the application label, or --transactional-id for an ID"}
	producersUnseen   = omission{"not_listed", "no producer of application %s was seen: its transactional_ids match no ID, or this exporter cannot list them"}
	groupsUnseen      = omission{"not_listed", "no group of application %s is listed: %s"}
	groupsElsewhere   = omission{"filtered", "application %s may have groups that this exporter does not watch; run the command without --exporter"}
	groupsFiltered    = omission{"filtered", "the group filter can hide groups of application %s; remove it, or name the groups with --group instead of --application"}
	blocksFiltered    = omission{"filtered", "the topic filter can hide partitions that application %s blocks; remove it, or use --group and --topic instead of --application"}
	blocksElsewhere   = omission{"filtered", "application %s may write to partitions that another shard watches; run the command without --exporter"}
)

// checkApplications reports each selected team, and each part of an application, that was not seen.
func (r *reporter) checkApplications() {
	for _, team := range r.Teams {
		if !slices.ContainsFunc(r.view.Applications, func(a lag.Application) bool { return hasTeam(a, team) }) {
			r.omit(teamUnknown.of("team "+team, quote.Name(team)))
		}
	}
	seen := make(map[string]bool)
	for _, g := range r.selected.groups {
		seen[g.Application] = true
	}
	producers := r.producers()
	for _, name := range r.Applications {
		omit := func(o omission, a ...any) {
			r.omit(o.of("application "+name, append([]any{quote.Name(name)}, a...)...))
		}
		a := r.view.Application(name)
		switch {
		case r.SeenProducers == nil || r.SeenProducers(name):
		case a == nil:
			omit(applicationUnseen)
		case a.HasProducers:
			omit(producersUnseen)
		}
		switch { // a producer may write to any partition
		case !slices.Contains(producers, name):
		case r.view.Coverage.Shard != "":
			omit(blocksElsewhere)
		case r.TopicsFiltered:
			omit(blocksFiltered)
		}
		switch {
		case a == nil || !a.HasGroups:
		case !seen[name]:
			omit(groupsUnseen, r.whyNotListed("group", r.GroupsFiltered))
		case r.mayMissGroupsOf(a):
			omit(groupsElsewhere)
		case r.GroupFilter != nil && !sees(r.possibleGroups(name), r.GroupFilter):
			omit(groupsFiltered)
		}
	}
}

// mayMissGroupsOf reports whether another shard or sidecar may have some of an application's groups. One shard
// has all groups that take turns.
func (r *reporter) mayMissGroupsOf(a *lag.Application) bool {
	if c := r.view.Coverage; !c.Scoped && (c.Shard == "" || a.TakeTurns) {
		return false
	}
	return !sees(r.possibleGroups(a.Name), r.seesGroup)
}

// possibleGroups is PossibleGroups, which may be nil.
func (o Options) possibleGroups(application string) []string {
	if o.PossibleGroups == nil {
		return nil
	}
	return o.PossibleGroups(application)
}

// producers returns the selected applications that have transactional producers, or should have. An entry without
// transactional_ids has those whose derived name is its own.
func (r *reporter) producers() []string {
	return slices.DeleteFunc(slices.Clone(r.Applications), func(name string) bool {
		a := r.view.Application(name)
		return a != nil && !a.HasProducers && r.SeenProducers != nil && !r.SeenProducers(name)
	})
}

// TeamOf returns the team of a group's application, or "".
func TeamOf(view *lag.View, g *lag.GroupView) string {
	if a := view.Application(g.Application); a != nil {
		return a.Team
	}
	return ""
}
