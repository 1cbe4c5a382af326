package alertoracle

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// librdkafka commits only the partitions from which it has consumed a record. One that has only
// older records therefore never gets a committed offset.
func TestAQuietPartitionLeavesItsGroupHealthy(t *testing.T) {
	t.Parallel()
	const length = 20 * minute
	var reports reporter
	play(t, &story{length: length, scrape: length, setup: func(w *world) {
		orders := w.topic("orders", 2)
		orders.writeTo(1, 4)
		subscribed, assigned := orders.groupNamed("subscribed"), orders.groupNamed("assigned")
		subscribed.attend(true)
		w.each(func() {
			orders.writeTo(0, 10)
			subscribed.seek(0, plenty)
			assigned.seek(0, plenty)
		})
		w.swept = reports.follow
	}})

	groups := reports.pipeline.View().Groups
	if len(groups) != 2 {
		t.Fatalf("the view has %d groups, want 2", len(groups))
	}
	for _, g := range groups {
		state, report := g.Topics[0].State, reports.watch.ReportOn(diagnose.Selection{Groups: []string{g.Name}})
		if state != lag.StateCaughtUp || report.Status != diagnose.Healthy || len(report.Alerts) > 0 {
			t.Errorf("%s is %s; its report says %s: %s, with the alerts %v", g.Name, state, report.Status, report.Summary, report.Alerts)
		}
	}
}

// A service fails on its first record. Its report is never HEALTHY, even between two of its members.
func TestAGroupThatNeverCommitsIsNeverHealthy(t *testing.T) {
	t.Parallel()
	const deployed, length = 12 * minute, 30 * minute // a younger exporter reports UNKNOWN anyway
	var reports reporter
	play(t, &story{length: length, scrape: length, setup: func(w *world) {
		orders := w.busy("orders", 1)
		orders.consumer("stays", w.unless(at(gone), at(frozen), deployed, never))
		orders.consumer("restarts", w.unless(at(gone), w.crashing(30*time.Second), deployed, never))
		w.swept = func(p *monitor.Pipeline) {
			reports.follow(p)
			for _, group := range []string{"stays", "restarts"} {
				report := reports.watch.ReportOn(diagnose.Selection{Groups: []string{group}})
				if report.Status == diagnose.Healthy {
					t.Fatalf("%s at %v: HEALTHY: %s", group, w.now, report.Summary)
				}
			}
		}
	}})
}
