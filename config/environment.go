package config

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/input/configtext"
)

// readEnvironment returns the assignments of the variables that are set.
func readEnvironment(environment map[string]string) (assignments []assignment) {
	for _, s := range settings {
		for _, key := range s.keys() {
			if text, set := environment[variableOf(key)]; set && (text != "" || !s.emptyMeansUnset()) {
				assignments = append(assignments, assignment{
					setting: s, texts: s.entries(text), shown: s.shown(text),
					origin: Origin{Source: fromEnvironment, Key: variableOf(key)},
				})
			}
		}
	}
	return assignments
}

// needsValue matches the settings for which a default could silently weaken
// security or make exporters overlap.
var needsValue = regexp.MustCompile(`^(?:kafka\.tls|kafka\.sasl|scope|shard)\.`)

// emptyMeansUnset reports whether an empty variable is ignored. It is not if empty
// is a valid value, or for lists and expressions, whose defaults select everything.
func (s setting) emptyMeansUnset() bool {
	c := defaultConfig()
	return !s.repeatable() && !needsValue.MatchString(s.key) && s.set(&c, []string{""}) != nil
}

// serviceLink matches the variables that Kubernetes sets in every pod for a
// Service whose name starts with lso-exporter.
var serviceLink = regexp.MustCompile(`^LSO_EXPORTER_(?:.*_)?(?:SERVICE_HOST|SERVICE_PORT(?:_.*)?|PORT(?:_.*)?)$`)

// isListenPort recognizes a port that a user set. Kubernetes sets NAME_PORT to a
// URL, and uses numbers only in NAME_SERVICE_PORT and NAME_PORT_80_TCP_PORT.
func isListenPort(name, value string) bool {
	return strings.HasSuffix(name, "_PORT") && !strings.Contains(name, "_SERVICE_PORT") && !strings.Contains(name, "_PORT_") && value != "" && !strings.Contains(value, "://")
}

// unknownVariables reports variables that have the prefix but match no setting.
func unknownVariables(environment map[string]string) (problems Problems) {
	known := []string{strings.TrimPrefix(configFileVariable, environmentPrefix)}
	for _, s := range settings {
		for _, key := range s.keys() {
			known = append(known, strings.TrimPrefix(variableOf(key), environmentPrefix))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(environment)) {
		suffix, ours := strings.CutPrefix(name, environmentPrefix)
		var fix string
		switch {
		case !ours || slices.Contains(known, suffix):
			continue
		case isListenPort(name, environment[name]):
			fix = "set web.listen_address instead, as in LSO_EXPORTER_WEB_LISTEN_ADDRESS=:10308"
		case serviceLink.MatchString(name):
			continue
		case suffix == "SIDECAR":
			fix = "use the flag --sidecar"
		default:
			similar := cmp.Or(Suggestion(suffix, known, environmentPrefix), Suggestion("KAFKA_"+suffix, known, environmentPrefix))
			fix = cmp.Or(configtext.Replacement(suffix, variableOf("kafka.brokers")), strings.TrimPrefix(similar, "; "), "remove it")
		}
		problems = append(problems, Problem{Source: fromEnvironment, Key: name, Fault: "is an unknown variable; " + fix})
	}
	return problems
}
