package monitor

import (
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/objective"
	"github.com/lso-exporter/lso-exporter/lag"
)

// This file maps the operator's declarations to the types of lag and judge, which do not import config.

// applicationsOf returns the declared applications, by name.
func applicationsOf(d *config.Declared) (all []lag.Application) {
	for _, a := range d.Applications() {
		all = append(all, lag.Application{
			Name: a.Name, Team: a.Team, HasGroups: a.Groups != nil, HasProducers: a.TransactionalIDs != nil,
			TakeTurns: a.TakeTurns, PageAfter: a.PageAfter,
		})
	}
	slices.SortFunc(all, func(a, b lag.Application) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// applicationOfGroup returns the function for lag.Policy.
func applicationOfGroup(d *config.Declared) func(group string) string {
	return func(group string) string {
		if a := d.OfGroup(group); a != nil {
			return a.Name
		}
		return ""
	}
}

// objectiveOf converts the results of config.Declared.Objectives.
func objectiveOf(first, rest config.Objective) condition.Objective {
	return condition.Objective{
		Offsets: first.Offsets, Age: first.Age, Name: first.Name, Configured: first.Own,
		Rest: condition.DefaultLimit{Offsets: rest.Offsets, Age: rest.Age, Name: rest.Name},
	}
}

// measuredObjectives selects the objectives that the operator wrote.
func measuredObjectives(c config.Config) objective.Policy {
	d := c.Declared()
	if !d.HasOwnObjective() {
		return nil
	}
	return func(group string) (condition.Objective, bool) {
		o, _ := d.Objectives(group)
		return objectiveOf(o, config.Objective{}), o.Measured() && c.Groups.Match(group) && c.Shard.Owns(d.ShardKey(group)) && !d.Ephemeral(group)
	}
}
