package monitor

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
)

// Warnings describes the settings that are valid but have no effect.
func Warnings(c config.Config) (warnings []string) {
	for i, o := range c.Alerts.GroupLag {
		if shadowed(o, c.Alerts.GroupLag[:i]) {
			warnings = append(warnings, fmt.Sprintf("alerts.group_lag: the entry %q never applies, because earlier entries match all its groups; move it before them", o))
		}
	}
	for _, r := range registrations(c, &collector.Options{}) {
		if r.optIn != nil && r.enabled && !r.inScope {
			warnings = append(warnings, fmt.Sprintf("collectors.%s has no effect with scope.kind %s, because it reads the whole cluster; enable it in a standalone exporter instead", r.name, c.Scope.Kind))
		}
	}
	return warnings
}

// shadowed reports whether earlier objectives match all groups of an objective. It recognizes
// lists of names, and patterns behind one that is a prefix followed by ".*".
func shadowed(o config.LagObjective, earlier []config.LagObjective) bool {
	if names := literalNames(config.Filter{Include: o.Groups}); len(names) > 0 {
		return !slices.ContainsFunc(names, func(name string) bool {
			return !slices.ContainsFunc(earlier, func(e config.LagObjective) bool { return e.Groups.MatchString(name) })
		})
	}
	start, _ := regexp.MustCompile(o.Pattern()).LiteralPrefix()
	return slices.ContainsFunc(earlier, func(e config.LagObjective) bool {
		prefix, _ := regexp.MustCompile(e.Pattern()).LiteralPrefix()
		return e.Pattern() == ".+" || e.Pattern() == regexp.QuoteMeta(prefix)+".*" && strings.HasPrefix(start, prefix)
	})
}
