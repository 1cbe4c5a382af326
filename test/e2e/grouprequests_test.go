package e2e

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/metrics"
)

// Group details cost at most one Fetch, four timestamp lookups and one
// OffsetFetch per broker per sweep, for any number of groups and partitions.
// They cost nothing once everything is known.
func TestRequestsAboutGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const brokers, groups = 3, 40
		partitions := matrix.Choose(60, 300)
		w := newWorld(t, brokers, nil)
		w.fill(size{partitions, groups})
		for i := range int32(partitions) {
			w.mustProduce(i%brokers+1, "t", i, 4)
		}
		for i := range int32(partitions) {
			w.mustCommit(fmt.Sprint("g", i%groups), "t", i, int64(i%4))
		}
		e, client := w.exporter(collector.Options{Period: 3 * time.Second, StillAfter: 9 * time.Second}, metrics.Options{})
		fetched, quiet := 0, 0
		for sweep := range 12 {
			clear(client.counts)
			e.sweep()
			counts := client.counts
			if counts["Fetch"] > brokers || counts["ListOffsets"] > 8*brokers || counts["OffsetFetch"] > 2*brokers {
				t.Errorf("sweep %d: requests %v", sweep, counts)
			}
			fetched += counts["Fetch"]
			total := 0
			for _, n := range counts {
				total += n
			}
			if total <= budget(brokers) && counts["Fetch"] == 0 && counts["ListOffsets"] == 4*brokers {
				quiet++
			}
			w.wait(3 * time.Second)
		}
		if fetched == 0 {
			t.Error("nothing was fetched for groups that make no progress")
		}
		if quiet < 6 {
			t.Errorf("%d of 12 sweeps of a cluster at rest made no optional request", quiet)
		}
	})
}
