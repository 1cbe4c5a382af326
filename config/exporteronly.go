package config

import (
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/defaults"
)

// ExporterOnly returns the keys of the settings that decide when an alert on Kafka is due. The rules
// ignore them, so a value that reaches only "lso-exporter rules", or only the chart's rules, has no effect.
func ExporterOnly() []string {
	return append(slices.Sorted(maps.Keys(defaults.Thresholds)),
		"alerts.group_lag", "alerts.group_seen", "alerts.only_transactions", "applications")
}

// ExporterOnlyOrigins returns where the settings of [ExporterOnly] are set, for any cluster. It omits those
// for which a file or a variable repeats the default, as the output of "config print" does.
func (l *Loaded) ExporterOnlyOrigins() (origins []Origin) {
	keys := ExporterOnly()
	for _, cluster := range l.Clusters() {
		changed := cluster.config.nonDefault(settings)
		for _, key := range keys {
			origin := cluster.origins[key]
			if (origin.IsFlag() || slices.Contains(changed, key)) && !slices.Contains(origins, origin) {
				origins = append(origins, origin)
			}
		}
	}
	return origins
}

// IsFlag reports whether the value was given on the command line.
func (o Origin) IsFlag() bool { return o.Source == fromCommandLine }
