// Package defaults holds the default of each setting that is needed outside package config, where
// it applies to callers without a configuration. All other defaults are beside their settings.
package defaults

import "time"

// Each default is followed by the key of its setting.
const (
	SweepInterval = 10 * time.Second // sweep.interval
	LookUpAfter   = 10 * time.Second // transactions.look_up_after
	StillAfter    = time.Minute      // groups.still_after
	GroupSeen     = 24 * time.Hour   // alerts.group_seen
)

// Thresholds holds how long a condition must last before it alerts, by setting. It must not be modified.
var Thresholds = map[string]time.Duration{
	"alerts.stalled":                10 * time.Minute,
	"alerts.overdue":                time.Minute,
	"alerts.completing":             time.Minute,
	"alerts.coordinator_completing": 5 * time.Minute,
	"alerts.pending_commit":         5 * time.Minute,
	"alerts.group_blocked":          5 * time.Minute,
	"alerts.group_stopped":          5 * time.Minute,
	"alerts.group_lag_for":          5 * time.Minute,
	"alerts.commits":                5 * time.Minute,
	"alerts.producers_failing":      5 * time.Minute,
}

// SweepTimeout returns the default of sweep.timeout. It leaves a quarter of the interval idle.
func SweepTimeout(interval time.Duration) time.Duration { return interval * 3 / 4 }

// RequestTimeout returns the default of kafka.request_timeout. One unresponsive request takes at
// most a quarter of the sweep's time.
func RequestTimeout(interval, sweepTimeout time.Duration) time.Duration {
	const shortest, longest = 250 * time.Millisecond, 2 * time.Second
	return min(max(interval/10, shortest), longest, sweepTimeout/4)
}
