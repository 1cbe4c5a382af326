package setup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/grant"
)

// A permission is an operation, as kafka-acls.sh spells it, on a type of resource.
type permission struct {
	operation string
	on        grant.Resource
}

func (p permission) verb() string {
	if p.operation == "DescribeConfigs" {
		return "describe the configs of"
	}
	return strings.ToLower(p.operation)
}

// An allowance is a permission on some names.
type allowance struct {
	permission
	names []grant.Name
}

// A fix restores pages.
type fix struct {
	steps  []string
	grants []allowance
}

// add merges another fix into this one.
func (x *fix) add(other fix) {
	x.steps = slicesx.AppendNew(x.steps, other.steps...)
	for _, g := range other.grants {
		at := slices.IndexFunc(x.grants, func(known allowance) bool { return known.permission == g.permission })
		if at < 0 {
			at, x.grants = len(x.grants), append(x.grants, allowance{permission: g.permission})
		}
		x.grants[at].names = slices.Concat(x.grants[at].names, g.names)
	}
}

// safePart returns a fix without the names that are not safe to grant on, and with the steps that replace them.
func (f *Facts) safePart(x fix) fix {
	safe := fix{steps: slices.Clone(x.steps)}
	for _, g := range x.grants {
		names := slices.DeleteFunc(slices.Clone(g.names), func(n grant.Name) bool { return !f.evidence.Safe(g.on, n) })
		safe.add(fix{grants: []allowance{{g.permission, names}}})
		if left := fewest(g.names, grant.SetOf(names)); len(left) > 0 {
			safe.add(fix{steps: []string{"Kafka denies some of " + describe(g.on, left) + ", but a grant there could lock other principals out. " +
				"Grant access only on the patterns of existing ACLs, and not with kafka-acls.sh if a name begins or ends with white space."}})
			safe.add(f.listsACLs().fix) // the next check can then name those patterns
		}
	}
	return safe
}

// needed returns an allowance's names, without those that a fix grants anyway.
func (f *Facts) needed(x fix, g allowance) []grant.Name {
	var implied grant.Names
	for _, other := range x.grants {
		if g.operation == "Describe" && other.permission == (permission{"Read", g.on}) && f.Authorization.ReadImpliesDescribe() {
			implied = grant.SetOf(other.names)
		}
	}
	return fewest(g.names, implied)
}

// fewest returns the shortest list that covers some names, apart from those that are granted.
func fewest(names []grant.Name, granted grant.Names) (list []grant.Name) {
	all, seen := grant.SetOf(names), make(grant.Names)
	for _, n := range names {
		if !seen[n] && !all.HasWider(n) && !granted.Covers(n) {
			list = append(list, n)
		}
		seen[n] = true
	}
	return list
}

// spell returns a fix as sentences, and the commands that follow them.
func (f *Facts) spell(x fix) (steps, commands []string) {
	x = f.safePart(x)
	steps = x.steps
	for _, g := range x.grants {
		switch names := f.needed(x, g); {
		case len(names) == 0:
		case f.Authorization == advice.KafkaACLs:
			commands = append(commands, f.evidence.Commands(f.Exporter, g.operation, g.on, names...)...)
		default:
			name := f.Authorization.Name(advice.Permission{Operation: g.operation, Resource: g.on.Flag})
			steps = append(steps, fmt.Sprintf("Allow this principal %s on %s, in %s.", name, describe(g.on, names), f.Authorization.Service()))
		}
	}
	if len(commands) > 0 && f.HasDenyACLs {
		steps = append(steps, "The cluster has Deny ACLs, which win over a grant. If one has no effect, look for them with kafka-acls.sh --list.")
	}
	if len(commands) > 0 {
		steps = append(steps, advice.AsAdministrator)
	}
	return steps, commands
}

// describe names some resources in a sentence.
func describe(on grant.Resource, names []grant.Name) string {
	if on == grant.Cluster {
		return on.Plural
	}
	var texts []string
	for _, n := range names {
		switch {
		case n == grant.All:
			return "all " + on.Plural
		case n.Prefix:
			texts = append(texts, quote.Name(n.Text)+"*")
		default:
			texts = append(texts, quote.Name(n.Text))
		}
	}
	return "the " + on.Plural + " " + strings.Join(texts, ", ")
}
