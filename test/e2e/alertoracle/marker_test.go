package alertoracle

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
)

// A read_uncommitted consumer commits the high watermark while a transaction is open. That does
// not show that it commits past markers, so the marker that follows is no reason for a ticket.
func TestAMarkerAfterAnUncommittedReadRaisesNothing(t *testing.T) {
	t.Parallel()
	const length = fault + 20*minute
	var reports reporter
	play(t, &story{length: length, scrape: length, describeOnly: true, setup: func(w *world) {
		refunds, p := w.topic("refunds", partitions), w.initProducer("refunds-0")
		refunds.consumer("mailing", at(plenty))
		w.once(fault, func() {
			p.begin("refunds")
			refunds.end = slices.Repeat([]int64{p.write("refunds")}, partitions)
		})
		w.once(fault+20*time.Second, func() {
			p.end(true)
			w.sim.Advance(time.Second) // the marker is written
		})
		w.swept = reports.follow
	}})
	for _, a := range reports.watch.ReportOn(diagnose.Selection{Groups: []string{"mailing"}}).Alerts {
		t.Errorf("%s is %s: %s", a.Name, a.State, a.Summary)
	}
}
