package alertoracle

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/lso-exporter/lso-exporter/test/promtool"
)

var (
	first = flag.Int("first", 1, "first seed")
	count = flag.Int("histories", 7, "number of histories; seven cover every kind of incident and job")
)

// The default rule files of today and of the last release. deploy/release/README.md says how to renew the latter.
const (
	shipped  = "../../../deploy/prometheus/lso-exporter.rules.yml"
	released = "testdata/released.rules.yml"
)

// batch is the number of histories that one promtool process evaluates.
const batch = 4

// A generator stores the history of a seed with its expectations, and returns how many alerts
// must fire.
type generator func(t *testing.T, seed int, db *database) (h *history, required int)

func withIncidents(t *testing.T, seed int, db *database) (*history, int) {
	h := run(t, seed, db)
	return h, h.expect(db, false) + h.expect(db, true)
}

func withRetention(t *testing.T, seed int, db *database) (h *history, required int) {
	synctest.Test(t, func(t *testing.T) { h = runRetention(t, seed, db) })
	for _, r := range h.readers {
		required += h.expectOfReader(db, r)
	}
	return h, required
}

// check runs histories against a rule file and describes those with violations.
func check(t *testing.T, generate generator, rules string, from, to int) (failures []string) {
	promtool.Require(t)
	db := newDatabase(t, rules)
	var histories []*history
	for seed := from; seed < to; seed++ {
		h, required := generate(t, seed, db)
		histories = append(histories, h)
		t.Logf("seed %d: %d required alerts, %d of %d sweeps incomplete", seed, required, h.incomplete, h.sweeps)
	}
	for _, violation := range db.violations(t) {
		for _, h := range histories {
			if strings.Contains(violation, fmt.Sprintf(`-%d"`, h.seed)) {
				violation += "\n" + h.String()
			}
		}
		failures = append(failures, violation)
	}
	return failures
}

func TestShippedRules(t *testing.T) { checkSeeds(t, withIncidents, *count) }

func TestShippedRulesWithRetention(t *testing.T) { checkSeeds(t, withRetention, *retentionCount) }

func checkSeeds(t *testing.T, generate generator, count int) {
	for from, end := *first, *first+count; from < end; from += batch {
		t.Run(fmt.Sprint("from seed ", from), func(t *testing.T) {
			for _, failure := range check(t, generate, shipped, from, min(from+batch, end)) {
				t.Error(failure)
			}
		})
	}
}

// checkSeed runs one history against the shipped rules.
func checkSeed(t *testing.T, generate generator, seed int) {
	t.Helper()
	for _, failure := range check(t, generate, shipped, seed, seed+1) {
		t.Error(failure)
	}
}

// In this history, a new exporter sees a crash loop's next commit while the alert fires.
func TestCrashLoopAcrossARestart(t *testing.T) {
	checkSeed(t, withIncidents, 84)
}

// In this history, a group recovers during a restart, and the new exporter then misses one sweep.
func TestOneFailedSweepProlongsNoAlert(t *testing.T) {
	checkSeed(t, withIncidents, 28)
}

// In this history, a group's input comes with checkpoints, so its records wait for a small part of the time.
func TestAReaderOfCheckpointsIsLearned(t *testing.T) {
	checkSeed(t, withIncidents, 63)
}

// In this history, a group that commits every ten minutes slows down to a sixth of its input.
func TestASlowGroupWithRareCommitsIsNoCrashLoop(t *testing.T) {
	checkSeed(t, withIncidents, 36)
}

// In this history, the exporter restarts while a slow group with rare commits has a ticket on its lag.
func TestALagTicketContinuesAcrossARestart(t *testing.T) {
	checkSeed(t, withIncidents, 92)
}

// In this history, another application's hang hides the producer whose checkpoints explain a group's lag.
func TestAHangKeepsTheUsualLag(t *testing.T) {
	checkSeed(t, withIncidents, 170)
}

// In this history, sweeps fail while a new exporter continues the page on a job that it has never seen run.
func TestAGapEndsNoContinuedPage(t *testing.T) {
	checkSeed(t, withIncidents, 108)
}

// In this history, a short outage and then a restart fall into the page on a job.
func TestAnOutageAndARestartEndNoPage(t *testing.T) {
	checkSeed(t, withIncidents, 150)
}

// In this history, one request fails, and 13 minutes later the first one of a new exporter does.
func TestTwoFailedRequestsAreNoLongFault(t *testing.T) {
	checkSeed(t, withIncidents, 51)
}

// In this history, incomplete sweeps hide the first commits of a replay.
func TestReplayWithGaps(t *testing.T) {
	checkSeed(t, withRetention, 163)
}

// During an upgrade, the rules of the last release read today's metrics.
func TestReleasedRules(t *testing.T) {
	for _, failure := range check(t, withIncidents, released, 1, 3) {
		t.Error(failure)
	}
}

// With one rule renamed, its alert is missing and the new name is unexpected.
func TestOracleRejectsABrokenRule(t *testing.T) {
	const hasCrashLoop = 84 // a seed
	rules, err := os.ReadFile(shipped)
	must(t, err)
	broken := filepath.Join(t.TempDir(), "rules.yml")
	must(t, os.WriteFile(broken, bytes.Replace(rules, []byte("alert: KafkaGroupStopped"), []byte("alert: KafkaGroupRenamed"), 1), 0o644))
	failures := strings.Join(check(t, withIncidents, broken, hasCrashLoop, hasCrashLoop+1), "\n")
	for _, kind := range []string{"missing", "unexpected"} {
		if !strings.Contains(failures, fmt.Sprintf("kind=%q", kind)) {
			t.Errorf("no %s alert was found:\n%s", kind, failures)
		}
	}
}
