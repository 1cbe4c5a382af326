package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
)

// nonZero matches the output of show if one of its values is not 0.
var nonZero = regexp.MustCompile(`(^|, )-?[0.]*[1-9]`)

// proven returns the metrics for which a scenario asserts a value other than 0. A
// metric that is always 0 would pass an assertion of 0.
func proven(t *testing.T) map[string]bool {
	t.Helper()
	// Scenarios cannot express these. See names_test.go, shard_test.go and TestBlockersBeyondTheLimit.
	all := map[string]bool{"lso_exporter_altered_label_values": true, "lso_exporter_series_cut_total": true, "lso_exporter_shard_info": true}
	// This one needs a repair. See TestARestartedServiceKeepsThePageAndTheProof in package recovery.
	all["kafka_alert_settled_info"] = true
	for _, folder := range []string{"both", "long", "rights", "simulated"} {
		for name, text := range texts(t, folder) {
			story, err := scenario.Parse(name, text, newStage().verbs()...)
			if err != nil {
				t.Fatal(err)
			}
			for _, step := range story.Steps {
				words := strings.Fields(step.Command)
				if words[0] == "show" && nonZero.MatchString(step.Want) {
					all[words[1]] = true
				}
			}
		}
	}
	return all
}

// Every catalogue metric has a scenario that asserts an exact value. Scenarios
// use no other metrics.
func TestEveryMetricHasAScenario(t *testing.T) {
	proven := proven(t)
	for _, m := range metrics.Catalogue() {
		if !proven[m.Name] {
			t.Errorf("%s: no scenario asserts a value other than 0", m.Name)
		}
		delete(proven, m.Name)
	}
	for name := range proven {
		t.Errorf("%s: a scenario shows it, but it is not in the catalogue", name)
	}
}

func TestBlockersBeyondTheLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const partitions = metrics.MaxBlockingTransactions + 3
		w := newWorld(t, 1, nil)
		w.createTopic("wide", slices.Repeat([][]int32{{1}}, partitions)...)
		var p *producer
		for n := range int32(partitions) {
			if n%50 == 0 {
				p = w.newProducer(fmt.Sprint("writer-", n), 15*time.Minute)
			}
			if code := w.produce(1, "wide", n, 1, -1, p); code != 0 {
				t.Fatalf("produce: error %d", code)
			}
		}
		w.wait(time.Second)
		e, _ := w.exporter(collector.Options{}, metrics.Options{})
		e.judged = false // the oracle expects every blocker
		before := parsePage(e.sweep()).total("lso_exporter_series_cut_total", selection{})
		w.wait(period)
		if cut := parsePage(e.sweep()).total("lso_exporter_series_cut_total", selection{}) - before; cut != 3 {
			t.Errorf("%v series were cut, want 3", cut)
		}
	})
}
