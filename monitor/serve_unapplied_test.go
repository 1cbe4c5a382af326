package monitor_test

import (
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// An operator finds a misspelled declaration in the log and on the status page, and sees that the correction works.
func TestAMisspelledDeclarationIsNamedUntilItIsCorrected(t *testing.T) {
	const (
		settings = "kafka: {brokers: BROKERS}\nsweep: {interval: 1s}\nreload: {interval: 0s}\n"
		heading  = "Settings that apply to no group"
		advice   = " matches no monitored group; unless the group is not deployed yet, correct it: a pattern is a regular expression that must match the whole name"
	)
	r := harness.NewReloading(t, harness.NewCluster(t), settings+`groups: {commit_intervals: ["refund 10s"]}`)
	r.Log.Await(t, `groups.commit_intervals: the entry "refund 10s"`+advice)
	r.Create("returns", harness.Everywhere(1))
	r.Commit("refunds", "returns", 0, 0)
	r.AwaitText("/api/v1/groups", `"refunds"`)
	if overview := r.AwaitText("/", heading); !strings.Contains(overview, "refund 10s") || !strings.Contains(overview, "<b>HEALTHY:") {
		t.Errorf("the overview does not name the entry, or is not healthy:\n%s", overview)
	}
	declared := map[string]string{
		"/?group=refunds":           "10 s, declared",
		"/api/v1/groups":            "commit_interval_declared",
		"/api/report?group=refunds": "Group refunds has a declared commit interval of 10 s.",
	}
	for path, text := range declared {
		if _, body := harness.Get(t, r.URL+path); strings.Contains(body, text) {
			t.Errorf("%s says %q of an undeclared group", path, text)
		}
	}

	corrected := settings + `groups: {commit_intervals: ["refunds 10s"]}` + "\n"
	r.Reload(corrected, harness.Reloaded)
	for path, text := range declared {
		r.AwaitText(path, text)
	}
	if _, overview := harness.Get(t, r.URL+"/"); strings.Contains(overview, heading) {
		t.Errorf("the overview still lists the entry:\n%s", overview)
	}

	// This reload keeps the connections.
	r.Reload(corrected+`alerts: {group_lag: ["<b> 5 -"]}`, harness.Reloaded)
	r.Log.Await(t, `alerts.group_lag: the entry "<b> 5 -"`+advice)
	r.AwaitText("/", "&lt;b&gt; 5 -")
}
