package alertoracle

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/judge/forecast"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/monitor"
)

func TestAbortedRecordsDelayNoPage(t *testing.T) {
	const by = breaks + 7*minute
	(&story{length: by, setup: func(w *world) {
		w.busy("fares", partitions).consumer("twin", w.unless(at(plenty), at(frozen), breaks, never))
		trips := w.busy("trips", partitions)
		trips.consumer("before-a-run", w.unless(at(plenty), at(frozen), breaks, never))
		w.once(breaks-sweepInterval, func() { trips.aborts(5 << 20) })

		// The end of this log has no committed record.
		tips := w.topic("tips", partitions).fed(w.trickle(breaks-minute, never, never))
		tips.consumer("before-two-runs", w.unless(at(plenty), at(frozen), breaks, never))
		w.once(breaks, func() {
			tips.aborts(5 << 20)
			w.initProducer("loader-0").transact(tips.name)
			tips.aborts(1 << 20)
		})
	}, paged: dueBy{"twin": by, "before-a-run": by, "before-two-runs": by}}).check(t)
}

func TestAbortedRecordsAreNoWorkForAWorkingConsumer(t *testing.T) {
	t.Parallel()
	t.Run("by default", func(t *testing.T) {
		if saidChecking := searchAbortedRecords(t, minute, withoutLog); !saidChecking {
			t.Error("no alert says that the exporter is still checking")
		}
	})
	t.Run("with an objective, whose search ends before the commit is late", func(t *testing.T) {
		if saidChecking := searchAbortedRecords(t, sweepInterval, withoutLog, "ALERTS_GROUP_LAG=.* 100 1m"); saidChecking {
			t.Error("an alert waits for the search")
		}
	})
}

// searchAbortedRecords aborts more records than one sweep can read. From the first Fetch on, which
// comes after fetchAfter, they must count as no backlog.
func searchAbortedRecords(t *testing.T, fetchAfter time.Duration, settings ...string) (saidChecking bool) {
	const aborted = 5 * minute
	checked := aborted + fetchAfter
	// A sweep has its usual Fetch, one for the end of each partition, and 64 MiB in responses of 4 MiB.
	const mostFetches = 1 + partitions + 16
	var reports reporter
	var backlog lag.OptionalInt[lag.Count]
	fetches := make(map[time.Duration]int)
	(&story{length: 12 * minute, settings: settings, setup: func(w *world) {
		trips := w.topic("trips", partitions).fed(w.trickle(aborted-minute, never, never))
		trips.consumer("loader", at(plenty))
		w.once(aborted, func() { trips.aborts(36 << 20) })
		w.requested = func(key int16) {
			if key == kmsg.Fetch.Int16() {
				fetches[w.now]++
			}
		}
		w.swept = func(p *monitor.Pipeline) {
			reports.follow(p)
			if w.now < checked+sweepInterval {
				return
			}
			g := &p.View().Groups[0]
			backlog = forecast.Backlog(p.View(), g, &g.Topics[0])
			alerts := reports.watch.Report().Alerts
			if n, _ := backlog.Get(); n > 0 || slices.ContainsFunc(alerts, diagnose.Alert.Due) || fetches[w.now] > mostFetches {
				t.Fatalf("at %v: backlog %d, %d fetches, alerts %+v", w.now, n, fetches[w.now], alerts)
			}
			for _, a := range alerts {
				saidChecking = saidChecking || strings.Contains(a.DelayReason, "still checking")
			}
		}
	}}).run(t)
	if report := reports.watch.Report(); !backlog.IsKnown() || report.Status != diagnose.Healthy {
		t.Errorf("backlog %v, fetches %v: %s", backlog, fetches, report.Summary)
	}
	return saidChecking
}
