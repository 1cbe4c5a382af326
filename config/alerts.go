package config

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"time"
)

// Alerts are the thresholds of the alert rules that "lso-exporter rules" prints.
// They change nothing in what the exporter reads or serves.
type Alerts struct {
	// Stalled is for how long a transaction may hold a last stable offset.
	Stalled time.Duration
	// Overdue and Completing are for how long a blocking transaction may have
	// that verdict.
	Overdue, Completing time.Duration
	// CoordinatorCompleting is for how long a coordinator may have a decided
	// transaction that is not completed.
	CoordinatorCompleting time.Duration
	// PendingCommit is how long a transactional offset commit may be pending.
	PendingCommit time.Duration

	// GroupBlocked is for how long a transaction may hold a group back,
	// GroupStopped how long a group may stand still with something to read.
	GroupBlocked, GroupStopped time.Duration
	// GroupLag holds the objectives of groups; the first that picks a group
	// counts. GroupLagFor is how long one may be missed.
	GroupLag    []LagObjective
	GroupLagFor time.Duration
	// Commits is for how long a commit may be ahead of the high watermark, or
	// lost below the log start.
	Commits time.Duration
	// GroupSeen is how long after its last member or commit a group is still
	// missed.
	GroupSeen time.Duration

	// ExporterDown is how long a cluster may go without an exporter, and an
	// exporter without a login or a right; ExporterIncomplete for how long sweeps
	// may miss something.
	ExporterDown, ExporterIncomplete time.Duration
	// ExporterReload is for how long the configuration in effect may be another
	// than the one that was read last, as that was bad.
	ExporterReload time.Duration
	// ExporterStale is the age from which on a sweep is not relied upon; at
	// least three times Sweep.Interval.
	ExporterStale time.Duration

	// KeepFiring is how long an alert goes on when its condition is not seen
	// any more; 0 to end at once.
	KeepFiring time.Duration
	// Runbooks is what the address of a runbook begins with; it ends with a
	// slash.
	Runbooks string
}

// week is the longest threshold of an alert.
const week = 7 * 24 * time.Hour

var alertSettings = []setting{
	duration("alerts.stalled", "alerts.stalled", "For how long a transaction may hold the last stable offset of a partition. Longer than the longest transaction that is meant to be.",
		func(c *Config) *time.Duration { return &c.Alerts.Stalled }, time.Second, week),
	duration("alerts.overdue", "alerts.overdue", "For how long a blocking transaction may have the verdict overdue, which allows for the coordinator's own rhythm already.",
		func(c *Config) *time.Duration { return &c.Alerts.Overdue }, 0, week),
	duration("alerts.completing", "alerts.completing", "For how long a blocking transaction may have the verdict completing.",
		func(c *Config) *time.Duration { return &c.Alerts.Completing }, 0, week),
	duration("alerts.coordinator_completing", "alerts.coordinator-completing", "For how long a coordinator may have decided a transaction and not completed it. Several times transactions.census_interval.",
		func(c *Config) *time.Duration { return &c.Alerts.CoordinatorCompleting }, time.Minute, week),
	duration("alerts.pending_commit", "alerts.pending-commit", "For how long a group's offset commit in a transaction may be pending.",
		func(c *Config) *time.Duration { return &c.Alerts.PendingCommit }, time.Second, week),
	duration("alerts.group_blocked", "alerts.group-blocked", "For how long a transaction may hold a partition on whose topic a group is blocked.",
		func(c *Config) *time.Duration { return &c.Alerts.GroupBlocked }, time.Second, week),
	duration("alerts.group_stopped", "alerts.group-stopped", "For how long a group may stand still, or be gone, with something to read.",
		func(c *Config) *time.Duration { return &c.Alerts.GroupStopped }, 0, week),
	objectives("alerts.group_lag", "alerts.group-lag", "How far groups may be behind the last stable offset on a topic. Each entry is a regular expression for whole group names, the greatest LSO lag in offsets, and the greatest age of the next unread record, with spaces between them and `-` for no limit; the first entry that matches a group counts.",
		func(c *Config) *[]LagObjective { return &c.Alerts.GroupLag }),
	duration("alerts.group_lag_for", "alerts.group-lag-for", "For how long an objective of alerts.group_lag may be missed.",
		func(c *Config) *time.Duration { return &c.Alerts.GroupLagFor }, 0, week),
	duration("alerts.commits", "alerts.commits", "For how long a commit may be ahead of the high watermark, or lost below the log start.",
		func(c *Config) *time.Duration { return &c.Alerts.Commits }, 0, week),
	duration("alerts.group_seen", "alerts.group-seen", "How long a group is missed that has no members and does not commit any more. Abandoned groups keep their commits for days.",
		func(c *Config) *time.Duration { return &c.Alerts.GroupSeen }, time.Minute, 4*week),
	duration("alerts.exporter_down", "alerts.exporter-down", "For how long a cluster may go without an exporter, and an exporter without a login or a right that it needs.",
		func(c *Config) *time.Duration { return &c.Alerts.ExporterDown }, 0, week),
	duration("alerts.exporter_stale", "alerts.exporter-stale", "Age from which on a sweep is stale: an alert says so, and no other alert relies on that exporter. At least three times sweep.interval; `0s` stands for that and two minutes more. It must also exceed sweep.interval plus Prometheus' scrape interval.",
		func(c *Config) *time.Duration { return &c.Alerts.ExporterStale }, 0, week),
	duration("alerts.exporter_incomplete", "alerts.exporter-incomplete", "For how long the sweeps of an exporter may miss something.",
		func(c *Config) *time.Duration { return &c.Alerts.ExporterIncomplete }, 0, week),
	duration("alerts.exporter_reload", "alerts.exporter-reload", "For how long an exporter may go on under an earlier configuration because the one that it read last is bad.",
		func(c *Config) *time.Duration { return &c.Alerts.ExporterReload }, 0, week),
	duration("alerts.keep_firing", "alerts.keep-firing", "How long an alert goes on when its condition is not seen any more, so that a restart of the exporter does not resolve it. `0s` ends it at once, and leaves out what Prometheus before 2.42 does not know.",
		func(c *Config) *time.Duration { return &c.Alerts.KeepFiring }, 0, week),
	namesHost(text("alerts.runbooks", "alerts.runbooks", "Address of the folder with the runbooks that alerts link to.",
		func(c *Config) *string { return &c.Alerts.Runbooks }, folder)),
}

func defaultAlerts() Alerts {
	return Alerts{
		Stalled: 10 * time.Minute, Overdue: time.Minute, Completing: time.Minute, PendingCommit: 5 * time.Minute,
		CoordinatorCompleting: 5 * time.Minute,
		GroupBlocked:          5 * time.Minute, GroupStopped: 5 * time.Minute,
		GroupLag:    []LagObjective{{Groups: regexp.MustCompile(everything), Offsets: 100_000, Age: 10 * time.Minute}},
		GroupLagFor: 5 * time.Minute,
		Commits:     5 * time.Minute, GroupSeen: 24 * time.Hour,
		ExporterDown: 5 * time.Minute, ExporterIncomplete: 15 * time.Minute, ExporterReload: 10 * time.Minute,
		KeepFiring: 5 * time.Minute,
		Runbooks:   "https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/",
	}
}

// resolveAlerts derives the thresholds that depend on the sweep interval.
func (c *Config) resolveAlerts(complain func(key, fault string)) {
	if c.Alerts.ExporterStale == 0 {
		c.Alerts.ExporterStale = 3*c.Sweep.Interval + 2*time.Minute
	}
	if least := 3 * c.Sweep.Interval; c.Alerts.ExporterStale < least {
		complain("alerts.exporter_stale", fmt.Sprintf("is shorter than three times sweep.interval (%s), and views of that age are served; lengthen it", brief(least)))
	}
}

// folder accepts an address to which a file's name can be added.
func folder(text string) error {
	if !strings.HasSuffix(text, "/") {
		return errors.New("does not end with a slash; write such as https://wiki.example/runbooks/")
	}
	if u, err := url.Parse(text); err == nil && u.User != nil {
		return errors.New("has a user before its host, whom everybody who gets an alert would see; write the address alone")
	}
	return oneLine(text)
}
