package monitor

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
)

// Warnings describes the settings that are valid but have no effect, or not the intended one.
func Warnings(c config.Config) []string {
	warnings := c.PastedCharacters()
	for _, o := range shadowed(c.Alerts.GroupLag.Entries()) {
		warnings = append(warnings, fmt.Sprintf("alerts.group_lag: the entry %q never applies, because earlier entries match all its groups; move it before them", o))
	}
	for _, r := range registrations(c, &collector.Options{}) {
		if r.optIn != nil && r.enabled && !r.inScope {
			warnings = append(warnings, fmt.Sprintf("collectors.%s has no effect with scope.kind %s, because it reads the whole cluster; enable it in a standalone exporter instead", r.name, c.Scope.Kind))
		}
	}
	return warnings
}

// shadowed returns the objectives of which earlier ones match all groups. It recognizes
// lists of names, and patterns behind one that is a prefix followed by ".*".
func shadowed(objectives []config.LagObjective) (found []config.LagObjective) {
	var prefixes []string // of which an earlier objective matches all groups
	for i, o := range objectives {
		start, _ := regexp.MustCompile(o.Pattern()).LiteralPrefix()
		reachable := !slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(start, prefix) })
		if names := literalNames(config.Filter{Include: o.Groups}); len(names) > 0 {
			reachable = slices.ContainsFunc(names, func(name string) bool {
				return !slices.ContainsFunc(objectives[:i], func(e config.LagObjective) bool { return e.Groups.MatchString(name) })
			})
		}
		if !reachable {
			found = append(found, o)
		}
		if o.Pattern() == ".+" || o.Pattern() == regexp.QuoteMeta(start)+".*" {
			prefixes = append(prefixes, start)
		}
	}
	return found
}
