package alertoracle

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/test/internal/promapi"
	"github.com/lso-exporter/lso-exporter/test/internal/promserver"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// TestDashboardCost compares the samples that one load of the overview reads with those of commit
// 50335bd2, which had no collapsed row. If you change the workload, measure that commit's file again.
func TestDashboardCost(t *testing.T) {
	promtool.Require(t)
	t.Parallel()
	const maxShare, stepOfDay = 1.0 / 3, 2 * minute
	n := recordHealthyDay(t,
		&watcher{cluster: "default"},
		&watcher{cluster: "compact", settings: "GRANULARITY=compact"},
		&watcher{cluster: "sidecars", settings: "SCOPE_KIND=auto GROUPS_INCLUDE=app-.*"})
	for _, c := range []struct {
		cluster      string
		length, step time.Duration
		before       int
	}{
		{"default", hour, scrapeInterval, 3_687_466},
		{"default", day, stepOfDay, 503_711_156},
		{"compact", hour, scrapeInterval, 853_967},
		{"compact", day, stepOfDay, 116_565_367},
		{"sidecars", hour, scrapeInterval, 2_561_609},
		{"sidecars", day, stepOfDay, 349_695_809},
	} {
		t.Run(fmt.Sprint(c.cluster, "/", c.length), func(t *testing.T) {
			v := n.open(t, overviewUID, c.cluster, day)
			v.Range, v.Step = c.length, c.step
			samples := v.Samples()
			share := float64(samples) / float64(c.before)
			t.Logf("%d samples, %.3f of %d", samples, share, c.before)
			if samples == 0 || share > maxShare {
				t.Errorf("want a share above 0 and at most %.3f", maxShare)
			}
		})
	}
}

// recordHealthyDay repeats one scrape of each watcher for a day.
func recordHealthyDay(t *testing.T, watchers ...*watcher) night {
	const applications, partitionsEach, settled = 3, 4, 2 * minute
	db := databaseOf(t, nil, scrapeInterval, settled)
	for _, m := range metrics.Catalogue() {
		db.queried[m.Name] = true
	}
	w := newWorld(t, layout{}, sweepInterval)
	for i := range applications {
		w.busy(fmt.Sprint("app-", i), partitionsEach).group().serves(plenty, always)
	}
	for range w.ticks(settled) {
		for _, e := range watchers {
			e.watch(w, db)
		}
	}
	for series, values := range db.series {
		db.series[series] = slices.Repeat(values[len(values)-1:], int(day/db.step)+1)
	}
	server := promserver.Server{Dir: t.TempDir(), Flags: []string{"--web.enable-remote-write-receiver"}}
	n := night{server.Start(t), epoch}
	promapi.Write(t, n.prometheus, n.start, db.step, n.seriesOf(t, db)) // an empty Prometheus accepts any length
	return n
}
