package setup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/judge/advice"
	"github.com/lso-exporter/lso-exporter/internal/quote"
)

// A resource is a type of resource in ACLs, with its flag in kafka-acls.sh.
type resource struct{ plural, flag string }

var (
	topics  = resource{"topics", "--topic"}
	groups  = resource{"groups", "--group"}
	ids     = resource{"transactional IDs", "--transactional-id"}
	cluster = resource{"the cluster", "--cluster"}
)

// A permission is an operation, as kafka-acls.sh spells it, on a type of resource.
type permission struct {
	operation string
	on        resource
}

func (p permission) verb() string {
	if p.operation == "DescribeConfigs" {
		return "describe the configs of"
	}
	return strings.ToLower(p.operation)
}

// A grant gives a permission on some names.
type grant struct {
	permission
	names []Name
}

// maxNames is how many names fit into one command.
const maxNames = 10

// A fix restores pages.
type fix struct {
	steps  []string
	grants []grant
}

// add merges another fix into this one.
func (x *fix) add(other fix) {
	for _, step := range other.steps {
		if !slices.Contains(x.steps, step) {
			x.steps = append(x.steps, step)
		}
	}
	for _, g := range other.grants {
		at := slices.IndexFunc(x.grants, func(known grant) bool { return known.permission == g.permission })
		if at < 0 {
			at, x.grants = len(x.grants), append(x.grants, grant{permission: g.permission})
		}
		x.grants[at].names = slices.Concat(x.grants[at].names, g.names)
	}
}

// needed returns a grant's names, without those that the fix grants anyway. It stops beyond maxNames.
func (x *fix) needed(g grant) (names []Name) {
	var implied []Name
	for _, other := range x.grants {
		if g.operation == "Describe" && other.permission == (permission{"Read", g.on}) {
			implied = other.names
		}
	}
	prefixes := slices.DeleteFunc(slices.Clone(g.names), func(n Name) bool { return !n.Prefix })
	for _, n := range g.names {
		granted := func(other Name) bool { return other.Covers(n) }
		wider := func(other Name) bool { return other != n && other.Covers(n) }
		if !slices.ContainsFunc(implied, granted) && !slices.ContainsFunc(names, granted) && !slices.ContainsFunc(prefixes, wider) {
			names = append(names, n)
		}
		if len(names) > maxNames {
			break
		}
	}
	return names
}

// spell returns a fix as sentences, and the commands that follow them.
func (f *Facts) spell(x fix) (steps, commands []string) {
	steps = slices.Clone(x.steps)
	for _, g := range x.grants {
		names := x.needed(g)
		if len(names) > maxNames {
			names = names[:maxNames]
			steps = append(steps, fmt.Sprintf("Only %d of the %s that lack %s are named here. Grant it on their prefixes if you can, and check again.", maxNames, g.on.plural, g.operation))
		}
		switch {
		case len(names) == 0:
		case f.Authorization == advice.KafkaACLs:
			commands = append(commands, f.commands(g.permission, names)...)
		default:
			name := f.Authorization.Name(advice.Permission{Operation: g.operation, Resource: g.on.flag})
			steps = append(steps, fmt.Sprintf("Allow this principal %s on %s, in %s.", name, g.on.describe(names), f.Authorization.Service()))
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

// commands returns one command for the literal names, and one for the prefixes.
func (f *Facts) commands(p permission, names []Name) (commands []string) {
	var literal, prefixed []string
	for _, n := range names {
		switch {
		case p.on == cluster:
			literal = append(literal, p.on.flag)
		case n == All:
			literal = append(literal, quote.Option(p.on.flag, "*"))
		case n.Prefix:
			prefixed = append(prefixed, quote.Option(p.on.flag, n.Text))
		default:
			literal = append(literal, quote.Option(p.on.flag, n.Text))
		}
	}
	if literal != nil {
		commands = append(commands, advice.Grant(f.Tool, f.Principal, p.operation, literal...))
	}
	if prefixed != nil {
		commands = append(commands, advice.Grant(f.Tool, f.Principal, p.operation, append(prefixed, "--resource-pattern-type prefixed")...))
	}
	return commands
}

// describe names some resources in a sentence.
func (r resource) describe(names []Name) string {
	if r == cluster {
		return r.plural
	}
	var texts []string
	for _, n := range names {
		switch {
		case n == All:
			return "all " + r.plural
		case n.Prefix:
			texts = append(texts, quote.Name(n.Text)+"*")
		default:
			texts = append(texts, quote.Name(n.Text))
		}
	}
	return "the " + r.plural + " " + strings.Join(texts, ", ")
}
