package alerting

import "math"

// exporterStories cover the alerts on the exporters themselves.
var exporterStories = []story{
	{
		name: "the cluster's only exporter disappears", minutes: 30,
		exporters: []*exporter{
			{of: readable(blue), instance: "a:10308", up: between(0, 10)},
			{of: readable(green), instance: "g:10308"},
		},
		firing: []firing{
			{"LSOExporterDown", of(), 15, 30},
			{"LSOExporterTargetDown", exporterA(), 15, 30},
		},
	},
	{
		name: "the last exporter disappears", minutes: 30,
		exporters: []*exporter{{of: readable(blue), instance: "a:10308", up: between(0, 10)}},
		firing: []firing{
			{"LSOExporterDown", of(), 15, 30},
			{"LSOExporterTargetDown", exporterA(), 15, 30},
		},
	},
	{
		name: "the last exporter disappears, in an unnamed cluster", minutes: 30,
		exporters: []*exporter{{of: readable(""), instance: "a:10308", up: between(0, 10)}},
		firing: []firing{
			{"LSOExporterDown", map[string]string{}, 15, 30},
			{"LSOExporterTargetDown", map[string]string{"job": "lso-exporter", "instance": "a:10308"}, 15, 30},
		},
	},
	{
		name: "the last exporter disappears, with rules for its cluster", minutes: 30,
		settings:  []string{"CLUSTER=blue"},
		exporters: []*exporter{{of: readable(blue), instance: "a:10308", up: between(0, 10)}},
		firing: []firing{
			{"LSOExporterDown", of(), 15, 30},
			{"LSOExporterTargetDown", exporterA(), 15, 30},
		},
	},
	{
		name: "one of two exporters disappears", minutes: 30,
		exporters: func() []*exporter {
			c := readable(blue)
			return []*exporter{{of: c, instance: "a:10308", up: between(0, 10)}, {of: c, instance: "b:10308"}}
		}(),
		firing: []firing{{"LSOExporterTargetDown", exporterA(), 15, 30}},
	},
	{
		name: "an exporter that restarts", minutes: 30,
		exporters: func() []*exporter {
			e := watched(readable(blue))
			e.up, e.starts = between(10, 14).not(), []float64{14}
			return []*exporter{e}
		}(),
	},
	{
		name: "there was never an exporter", minutes: 62,
		exporters: nil,
		firing:    []firing{{"LSOExporterAbsent", map[string]string{}, 60, 62}},
	},
	{
		name: "there was never an exporter of the one cluster", minutes: 62,
		settings:  []string{"CLUSTER=blue"},
		exporters: []*exporter{{of: empty(green), instance: "g:10308"}},
		firing:    []firing{{"LSOExporterAbsent", of(), 60, 62}},
	},
	{
		name: "an exporter whose first sweep does not end", minutes: 10,
		exporters: func() []*exporter {
			e := watched(empty(blue))
			e.sweepless = true
			return []*exporter{e}
		}(),
		firing: []firing{{"LSOExporterStale", exporterA(), 1, 10}},
	},
	{
		name: "an exporter that cannot read everything for a while, then for good", minutes: 60,
		exporters: func() []*exporter {
			e := watched(readable(blue))
			e.incomplete = func(m float64) bool { return (m >= 5 && m < 15) || m >= 30 }
			return []*exporter{e}
		}(),
		firing: []firing{{"LSOExporterIncomplete", exporterA(), 45, 60}},
	},
	{
		name: "a cluster that cannot be reached for a while", minutes: 30,
		exporters: []*exporter{{of: empty(blue), instance: "a:10308", incomplete: between(2, 11)}},
		firing:    []firing{{"LSOExporterBlind", of(), 7, 10}},
	},
	{
		name: "a cluster without topics", minutes: 10,
		exporters: []*exporter{watched(empty(blue))},
	},
	{
		name: "two exporters of one cluster, of which one can read nothing", minutes: 12,
		exporters: []*exporter{
			{of: empty(blue), instance: "a:10308", incomplete: from(2)},
			{of: readable(blue), instance: "b:10308", incomplete: from(2)},
		},
		firing: []firing{{"LSOExporterTargetBlind", exporterA(), 7, 12}},
	},
	{
		name: "an exporter that can read nothing, and is frozen", minutes: 20,
		exporters: []*exporter{{of: empty(blue), instance: "a:10308", incomplete: from(2), frozen: from(10)}},
		firing: []firing{
			{"LSOExporterBlind", of(), 7, 12},
			{"LSOExporterStale", exporterA(), 14, 20},
			{"LSOExporterIncomplete", exporterA(), 17, 20},
		},
	},
	{
		name: "an exporter that lacks an ACL", minutes: 20,
		exporters: func() []*exporter {
			e := watched(readable(blue))
			e.incomplete, e.kind = from(2), "unauthorized"
			return []*exporter{e}
		}(),
		firing: []firing{
			{"LSOExporterUnauthorized", exporterA(), 7, 20},
			{"LSOExporterIncomplete", exporterA(), 17, 20},
		},
	},

	// Authentication and TLS.
	{
		name: "an exporter whose password has changed", minutes: 30,
		exporters: []*exporter{refused("authentication", between(2, 21))},
		firing: []firing{
			{"LSOExporterAuthenticationFailed", exporterA(), 7, 20},
			{"LSOExporterIncomplete", exporterA(), 17, 20},
		},
	},
	{
		name: "one broker's certificate that has expired", minutes: 12,
		exporters: []*exporter{refused("tls", from(2))},
		firing:    []firing{{"LSOExporterAuthenticationFailed", exporterA(), 7, 12}},
	},
	{
		name: "a password that is changed at the brokers four minutes before it is at the exporter", minutes: 20,
		exporters: []*exporter{refused("authentication", between(2, 6))},
	},
	{
		name: "authentication still fails after a restart", minutes: 20,
		exporters: func() []*exporter {
			e := refused("authentication", from(2))
			e.starts = []float64{4, 10}
			return []*exporter{e}
		}(),
		firing: []firing{
			{"LSOExporterAuthenticationFailed", exporterA(), 7, 20},
			{"LSOExporterIncomplete", exporterA(), 17, 20},
		},
	},
	{
		name: "authentication fails until a restart with the correct password", minutes: 20,
		exporters: func() []*exporter {
			e := refused("authentication", between(2, 5))
			e.up, e.starts = between(5, 6).not(), []float64{6}
			return []*exporter{e}
		}(),
	},
	{
		name: "authentication failures without error metrics", minutes: 15,
		exporters: func() []*exporter {
			e := refused("authentication", from(2))
			e.without = []string{"lso_exporter_errors_total"}
			return []*exporter{e}
		}(),
	},
	{
		name: "two exporters of one cluster, of which one has the old password", minutes: 15,
		exporters: []*exporter{
			{of: readable(blue), instance: "b:10308"},
			refused("authentication", from(2)),
		},
		firing: []firing{{"LSOExporterAuthenticationFailed", exporterA(), 7, 15}},
	},
	{
		name: "two exporters of one cluster, and neither gets TLS", minutes: 15,
		exporters: []*exporter{
			{of: empty(blue), instance: "b:10308", incomplete: from(4), kind: "tls"},
			refused("tls", from(2)),
		},
		firing: []firing{
			{"LSOExporterAuthenticationFailed", exporterA(), 7, 15},
			{"LSOExporterAuthenticationFailed", of("job", "lso-exporter", "instance", "b:10308"), 9, 15},
			{"LSOExporterTargetBlind", of("job", "lso-exporter", "instance", "b:10308"), 9, 15},
		},
	},
	{
		name: "authentication fails in one of two clusters", minutes: 15,
		exporters: []*exporter{
			watched(readable(blue)),
			{of: empty(green), instance: "g:10308", incomplete: from(2), kind: "authentication"},
		},
		firing: []firing{
			{"LSOExporterAuthenticationFailed", in(green, of("job", "lso-exporter", "instance", "g:10308")), 7, 15},
			{"LSOExporterBlind", in(green, of()), 7, 15},
		},
	},
	{
		name: "authentication fails in one of two clusters, with rules for the other", minutes: 15,
		settings: []string{"CLUSTER=blue"},
		exporters: []*exporter{
			watched(readable(blue)),
			{of: empty(green), instance: "g:10308", incomplete: from(2), kind: "authentication"},
		},
	},
	{
		name: "failed scrapes do not delay alerts about the exporter", minutes: 12,
		exporters: []*exporter{{
			of: empty(blue), instance: "a:10308", incomplete: always, misread: always,
			up: func(m float64) bool { return math.Mod(m, 3) < 2 },
		}},
		firing: []firing{{"LSOExporterBlind", of(), 5, 12}, {"LSOExporterReloadFailed", exporterA(), 10, 12}},
	},
	{
		name: "a job that drops lso_exporter_alerts_current", minutes: 6,
		exporters: []*exporter{{of: readable(blue), instance: "a:10308", without: []string{alertsCurrent}}},
		firing:    []firing{{"LSOExporterOutdated", exporterA(), 5, 6}},
	},
	{
		name: "a filter that selects no topic", minutes: 6,
		exporters: []*exporter{{of: empty(blue), instance: "a:10308", selectsNo: "topics"}},
		firing: []firing{
			{"LSOExporterBlind", of(), 5, 6},
			{"LSOExporterSelectsNothing", of("job", "lso-exporter", "selection", "topics"), 5, 6},
		},
	},
	{
		name: "a sidecar that starts before its consumer", minutes: 4, settings: []string{"ALERTS_EXPORTER_DOWN=1m"},
		exporters: []*exporter{
			{of: empty(blue), instance: "a:10308", selectsNo: "scope", up: between(0, 0.5), removed: true},
			{of: readable(blue), instance: "a:10308", up: from(0.5), removed: true},
		},
	},
	{
		name: "one idle sidecar", minutes: 6,
		exporters: []*exporter{
			{of: empty(blue), instance: "a:10308", selectsNo: "scope"},
			{of: readable(blue), instance: "b:10308"},
		},
	},
	{
		name: "an exporter that has adapted to a slow cluster is stale later", minutes: 11,
		exporters: []*exporter{{
			of: &cluster{name: blue, extra: []extra{{"lso_exporter_sweep_interval_seconds", nil, 120, nil}}}, instance: "a:10308", frozen: always,
		}},
		firing: []firing{{"LSOExporterStale", exporterA(), 10, 11}},
	},
	{
		name: "a threshold on staleness replaces the margin", minutes: 9, settings: []string{"ALERTS_EXPORTER_STALE=1m"},
		exporters: []*exporter{{
			of: &cluster{name: blue, extra: []extra{{"lso_exporter_sweep_interval_seconds", nil, 120, nil}}}, instance: "a:10308", frozen: always,
		}},
		firing: []firing{{"LSOExporterStale", exporterA(), 8, 9}},
	},

	// Configurations.
	{
		name: "a configuration that cannot be reloaded, and is corrected", minutes: 30,
		exporters: []*exporter{misread(blue, "a:10308", between(2, 21))},
		firing:    []firing{{"LSOExporterReloadFailed", exporterA(), 12, 20}},
	},
	{
		name: "a shard that disappears", minutes: 15,
		exporters: []*exporter{shardOf("0", "2", always), shardOf("1", "2", between(2, 12).not())},
		firing:    []firing{{"LSOExporterShardMissing", of("shard", "1", "shards", "2"), 7, 11}},
	},
	{
		name: "a shard that never starts", minutes: 8,
		exporters: []*exporter{shardOf("0", "3", always), shardOf("2", "3", always)},
		firing:    []firing{{"LSOExporterShardMissing", of("shards", "3"), 5, 8}},
	},
	{
		name: "a shard count that is reduced", minutes: 12,
		exporters: []*exporter{
			shardOf("0", "3", between(0, 4)), shardOf("1", "3", between(0, 3)), shardOf("2", "3", between(0, 2)),
			shardOf("0", "2", from(4)), shardOf("1", "2", from(3)),
		},
	},
	{
		name: "a sidecar without a valid configuration", minutes: 15,
		exporters: withRejectedSidecar(),
		firing:    []firing{{"LSOExporterConfigRejected", map[string]string{"job": "lso-exporter", "instance": "a:10308"}, 7, 11}},
	},
	{
		name: "a configuration that is corrected in time", minutes: 30,
		exporters: []*exporter{misread(blue, "a:10308", between(2, 11))},
	},
	{
		name: "a threshold for reloads", minutes: 8,
		settings:  []string{"ALERTS_EXPORTER_RELOAD=2m"},
		exporters: []*exporter{misread(blue, "a:10308", from(2))},
		firing:    []firing{{"LSOExporterReloadFailed", exporterA(), 4, 8}},
	},
	{
		name: "a bad configuration, and an exporter that restarts with a good one", minutes: 30,
		exporters: func() []*exporter {
			e := misread(blue, "a:10308", between(2, 11))
			e.up, e.starts = between(11, 12).not(), []float64{12}
			return []*exporter{e}
		}(),
	},
	{
		name: "a bad configuration, and an exporter that does not start again with it", minutes: 30,
		exporters: func() []*exporter {
			e := misread(blue, "a:10308", from(2))
			e.up = between(0, 15)
			return []*exporter{e, {of: e.of, instance: "b:10308"}}
		}(),
		firing: []firing{
			{"LSOExporterReloadFailed", exporterA(), 12, 17},
			{"LSOExporterTargetDown", exporterA(), 20, 30},
		},
	},
	{
		name: "an invalid configuration without reload metrics", minutes: 20,
		exporters: func() []*exporter {
			e := misread(blue, "a:10308", from(2))
			e.without = []string{reloadSuccessful}
			return []*exporter{e}
		}(),
	},
	{
		name: "a bad configuration of a cluster that cannot be read", minutes: 16,
		exporters: func() []*exporter {
			e := misread(blue, "a:10308", from(2))
			e.incomplete = from(2)
			return []*exporter{e}
		}(),
		firing: []firing{{"LSOExporterReloadFailed", exporterA(), 12, 16}},
	},
	{
		name: "two exporters of one cluster, of which one reads a bad configuration", minutes: 20,
		exporters: []*exporter{misread(blue, "b:10308", never), misread(blue, "a:10308", from(2))},
		firing:    []firing{{"LSOExporterReloadFailed", exporterA(), 12, 20}},
	},
	{
		name: "two clusters, with a bad configuration for one", minutes: 20,
		exporters: []*exporter{misread(blue, "a:10308", never), misread(green, "g:10308", from(2))},
		firing:    []firing{{"LSOExporterReloadFailed", in(green, of("job", "lso-exporter", "instance", "g:10308")), 12, 20}},
	},
	{
		name: "two clusters, with bad configurations, and rules for one", minutes: 20,
		settings:  []string{"CLUSTER=blue"},
		exporters: []*exporter{misread(blue, "a:10308", from(5)), misread(green, "g:10308", from(2))},
		firing:    []firing{{"LSOExporterReloadFailed", exporterA(), 15, 20}},
	},
	{
		name: "a bad configuration, in a cluster without a name", minutes: 15,
		exporters: []*exporter{misread("", "a:10308", from(2))},
		firing:    []firing{{"LSOExporterReloadFailed", map[string]string{"job": "lso-exporter", "instance": "a:10308"}, 12, 15}},
	},
}

// refused is an exporter whose TLS or SASL handshake with a broker fails at the
// given times.
func refused(kind string, when present) *exporter {
	e := watched(readable(blue))
	e.incomplete, e.kind = when, kind
	return e
}

// misread is an exporter whose configuration is invalid at the given times.
func misread(name, instance string, when present) *exporter {
	return &exporter{of: readable(name), instance: instance, misread: when}
}

// withRejectedSidecar has one sidecar without a configuration from minute 2 to 12.
func withRejectedSidecar() []*exporter {
	return []*exporter{misread(blue, "b:10308", never), {of: &cluster{}, instance: "a:10308", misread: between(2, 12), without: []string{alive, lastSweep, partitionsRead}}}
}

// shardOf returns an exporter that runs as the given shard at the given times.
func shardOf(shard, shards string, running present) *exporter {
	return &exporter{of: &cluster{name: blue}, instance: shard + "-of-" + shards, shard: []string{"shard", shard, "shards", shards}, sharded: running}
}
