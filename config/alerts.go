package config

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/defaults"
	"github.com/lso-exporter/lso-exporter/internal/manual"
	"github.com/lso-exporter/lso-exporter/internal/text"
)

// Alerts are the thresholds of alerts. Exporters apply those on Kafka; see ExporterOnly. The rules that
// "lso-exporter rules" prints have the others.
type Alerts struct {
	// Stalled is how long a transaction may hold an LSO.
	Stalled time.Duration
	// Overdue and Completing are how long a blocker may have that verdict.
	Overdue, Completing time.Duration
	// CoordinatorCompleting is how long a transaction may stay in PrepareCommit or
	// PrepareAbort.
	CoordinatorCompleting time.Duration
	// PendingCommit is how long a transactional offset commit may be pending.
	PendingCommit time.Duration

	// OnlyTransactions turns off the alerts on consumers. Those on what a transaction does to a group remain.
	OnlyTransactions bool
	// GroupBlocked and GroupStopped are how long a group may be in that state.
	GroupBlocked, GroupStopped time.Duration
	// GroupLag holds the lag objectives as configured; see Declared.Objectives. GroupLagFor is how
	// long a group may exceed its objective.
	GroupLag    Declarations[LagObjective]
	GroupLagFor time.Duration
	// Commits is how long a committed offset may be above the HWM or below the log start
	// offset.
	Commits time.Duration
	// GroupSeen is how long records may wait for an undeclared group without members before it is abandoned.
	GroupSeen time.Duration
	// EphemeralGroups matches the groups that may leave for good; nil for none.
	EphemeralGroups *regexp.Regexp
	// ProducersFailing is how long an application may keep aborting or fencing.
	ProducersFailing time.Duration

	// ExporterDown is how long an exporter may be down, fail authentication or lack an
	// ACL. ExporterIncomplete is how long sweeps may have collection errors.
	ExporterDown, ExporterIncomplete time.Duration
	// ExporterReload is how long an exporter may keep its previous configuration after a
	// failed reload.
	ExporterReload time.Duration
	// ExporterStale is the age at which a sweep is stale. It is at least three times
	// Sweep.Interval, or 0 for an age that the rules derive from each exporter's interval.
	ExporterStale time.Duration

	// ClusterLabel is the name of the label that holds Config.Cluster, in metrics and rules.
	// Empty means DefaultClusterLabel.
	ClusterLabel string

	// KeepFiring is the rules' keep_firing_for. 0 omits it.
	KeepFiring time.Duration
	// Runbooks is the base URL of the runbooks. It ends with a slash.
	Runbooks string
	// GrafanaURL is the base URL of Grafana. If it is empty, alerts link to no dashboard.
	GrafanaURL string
}

// Thresholds returns the durations that conditions have before they alert, by setting.
func (a Alerts) Thresholds() map[string]time.Duration {
	thresholds := make(map[string]time.Duration)
	for key, field := range thresholdFields(&Config{Alerts: a}) {
		thresholds[key] = *field
	}
	return thresholds
}

// thresholdFields returns the field of each setting in defaults.Thresholds.
func thresholdFields(c *Config) map[string]*time.Duration {
	fields := make(map[string]*time.Duration)
	for _, s := range alertSettings {
		if _, isThreshold := defaults.Thresholds[s.key]; isThreshold {
			fields[s.key] = s.duration(c)
		}
	}
	return fields
}

// Absolute returns the Thresholds that are below their defaults. The operator wants these alerts
// sooner, so learned cadence does not extend them. It extends all others, so that raising a
// threshold never makes an alert fire earlier.
func (a Alerts) Absolute() map[string]time.Duration {
	chosen := a.Thresholds()
	maps.DeleteFunc(chosen, func(key string, d time.Duration) bool { return d >= defaults.Thresholds[key] })
	return chosen
}

// Absolute reports whether the objective differs from the default one. The operator chose
// it, so cadence does not extend it.
func (o LagObjective) Absolute() bool {
	d := defaultObjective
	return o.Offsets != d.Offsets || o.Age != d.Age || o.Pattern() != d.Pattern()
}

// defaultObjective applies to the groups that no entry of alerts.group_lag matches.
var defaultObjective = LagObjective{Groups: regexp.MustCompile(matchAll), Offsets: 100_000, Age: 10 * time.Minute}

// week is the longest threshold of an alert.
const week = 7 * 24 * time.Hour

var alertSettings = []setting{
	duration("alerts.stalled", "alerts.stalled", "How long a transaction may hold the last stable offset. Learned cadence extends it, unless it is below the default.",
		func(c *Config) *time.Duration { return &c.Alerts.Stalled }, time.Second, week),
	duration("alerts.overdue", "alerts.overdue", "How long a transaction may have the verdict overdue.",
		func(c *Config) *time.Duration { return &c.Alerts.Overdue }, 0, week),
	duration("alerts.completing", "alerts.completing", "How long a transaction may have the verdict completing.",
		func(c *Config) *time.Duration { return &c.Alerts.Completing }, 0, week),
	duration("alerts.coordinator_completing", "alerts.coordinator-completing", "How long a transaction may stay in PrepareCommit or PrepareAbort. Use several times transactions.census_interval.",
		func(c *Config) *time.Duration { return &c.Alerts.CoordinatorCompleting }, time.Minute, week),
	duration("alerts.pending_commit", "alerts.pending-commit", "How long a transactional offset commit may be pending. Learned cadence extends it, unless it is below the default.",
		func(c *Config) *time.Duration { return &c.Alerts.PendingCommit }, time.Second, week),
	boolean("alerts.only_transactions", "alerts.only-transactions", "Raise no alert on a consumer that stops, lags or loses records, because another tool watches consumers. Lag metrics remain, and so do the alerts on transactions, on Kafka and on the exporter.",
		func(c *Config) *bool { return &c.Alerts.OnlyTransactions }),
	duration("alerts.group_blocked", "alerts.group-blocked", "How long a transaction may block a group. Learned cadence extends it, unless it is below the default.",
		func(c *Config) *time.Duration { return &c.Alerts.GroupBlocked }, time.Second, week),
	duration("alerts.group_stopped", "alerts.group-stopped", "How long a group may be in the state stopped.",
		func(c *Config) *time.Duration { return &c.Alerts.GroupStopped }, 0, week),
	objectives("alerts.group_lag", "alerts.group-lag", "Lag objectives per topic. Each entry has a regular expression for group names, the maximum LSO lag in offsets and the maximum age of an unread record, separated by spaces. `-` means no limit. The first matching entry applies. A group that matches no entry has the default one, unless the list is empty. `.* - -` turns that off. Cadence extends only the default entry. Any other entry with a limit is measured by kafka_group_objective_seconds_total.",
		func(c *Config) *Declarations[LagObjective] { return &c.Alerts.GroupLag }),
	duration("alerts.group_lag_for", "alerts.group-lag-for", "How long a group may exceed its lag objective.",
		func(c *Config) *time.Duration { return &c.Alerts.GroupLagFor }, 0, week),
	duration("alerts.commits", "alerts.commits", "How long a committed offset may be above the high watermark or below the log start offset.",
		func(c *Config) *time.Duration { return &c.Alerts.Commits }, 0, week),
	duration("alerts.group_seen", "alerts.group-seen", "How long records may wait for an undeclared group without members before it counts as abandoned. Group states use this too.",
		func(c *Config) *time.Duration { return &c.Alerts.GroupSeen }, time.Minute, 4*week),
	expression("alerts.ephemeral_groups", "alerts.ephemeral-groups", "Groups whose death notifies nobody: they are not expected to run once their members have left. The default patterns do not silence a declared group. Group states use this too.",
		func(c *Config) **regexp.Regexp { return &c.Alerts.EphemeralGroups }, false),
	duration("alerts.producers_failing", "alerts.producers-failing", "How long an application may keep aborting without a commit, or its producers keep fencing each other. Below 5m, a single restart can raise these alerts.",
		func(c *Config) *time.Duration { return &c.Alerts.ProducersFailing }, 0, week),
	duration("alerts.exporter_down", "alerts.exporter-down", "How long an exporter may be down, read nothing, fail authentication or lack an ACL.",
		func(c *Config) *time.Duration { return &c.Alerts.ExporterDown }, 0, week),
	duration("alerts.exporter_stale", "alerts.exporter-stale", "Age at which an exporter's data is stale. It must be at least three times sweep.interval. `0s` means three times sweep.interval plus 2m.",
		func(c *Config) *time.Duration { return &c.Alerts.ExporterStale }, 0, week),
	duration("alerts.exporter_incomplete", "alerts.exporter-incomplete", "How long every sweep may have collection errors.",
		func(c *Config) *time.Duration { return &c.Alerts.ExporterIncomplete }, 0, week),
	duration("alerts.exporter_reload", "alerts.exporter-reload", "How long an exporter may keep its previous configuration after a failed reload.",
		func(c *Config) *time.Duration { return &c.Alerts.ExporterReload }, 0, week),
	duration("alerts.keep_firing", "alerts.keep-firing", "How long an alert keeps firing after its condition was last seen. This covers gaps and exporter restarts. Use `0s` for Prometheus before 2.42.",
		func(c *Config) *time.Duration { return &c.Alerts.KeepFiring }, 0, week),
	namesHost(plainText("alerts.runbooks", "alerts.runbooks", "Base URL of the runbooks that alerts and the chart's dashboards link to. An exporter serves them under /runbooks/.",
		func(c *Config) *string { return &c.Alerts.Runbooks }, CheckBaseURL)),
	namesHost(plainText("alerts.grafana_url", "alerts.grafana-url", "Base URL of the Grafana that has the dashboards. If it is set, the rules give each alert a link to its dashboard.",
		func(c *Config) *string { return &c.Alerts.GrafanaURL }, noneOr(grafanaURL))),
}

func defaultAlerts() Alerts {
	c := Config{Alerts: Alerts{
		GroupLag:           Declare(defaultObjective),
		GroupSeen:          defaults.GroupSeen,
		EphemeralGroups:    regexp.MustCompile("^(?s:" + strings.Join(defaultEphemeralPatterns, "|") + ")$"),
		ExporterDown:       5 * time.Minute,
		ExporterIncomplete: 15 * time.Minute,
		ExporterReload:     10 * time.Minute,
		ClusterLabel:       DefaultClusterLabel,
		KeepFiring:         5 * time.Minute,
		Runbooks:           manual.URL("runbooks/"),
	}}
	for key, field := range thresholdFields(&c) {
		*field = defaults.Thresholds[key]
	}
	return c.Alerts
}

// checkAlerts checks the thresholds that depend on the sweep interval.
func (c *Config) checkAlerts(complain func(key, fault string)) {
	if least := 3 * c.Sweep.Interval; c.Alerts.ExporterStale > 0 && c.Alerts.ExporterStale < least {
		complain("alerts.exporter_stale", fmt.Sprintf("is shorter than three times sweep.interval (%s), the age at which views expire; increase it", text.Duration(least)))
	}
}

// CheckBaseURL accepts a URL to which a file name can be appended.
func CheckBaseURL(text string) error {
	if !strings.HasSuffix(text, "/") {
		return errors.New("must end with a slash, such as https://wiki.example/runbooks/")
	}
	if u, err := url.Parse(text); err == nil && u.User != nil {
		return errors.New("contains credentials, which every alert would expose; remove them")
	}
	return oneLine(text)
}

// plainURL has no query or fragment, and nothing that a rule would expand as a template. The chart's
// _validate.tpl repeats it.
var plainURL = regexp.MustCompile(`(?i)^https?://[^/\s?#{}]+(/[^\s?#{}]*)?$`)

// grafanaURL accepts a URL to which the path of a dashboard can be appended.
func grafanaURL(text string) error {
	if _, err := url.Parse(text); err != nil || !plainURL.MatchString(text) {
		return errors.New("must be an http or https URL without a query, such as https://grafana.example/")
	}
	return CheckBaseURL(text + "/")
}
