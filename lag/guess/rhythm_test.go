package guess_test

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

func TestCommitIntervalIsLearned(t *testing.T) {
	for _, c := range []struct {
		reason string
		cycles []int // seconds between commits
		idle   bool  // there is nothing to read between commits
		wait   int   // if set, the first cycle has something to read only in its last seconds
		crawls bool  // each commit reads one record of a large backlog
		want   time.Duration
	}{
		{reason: "nothing before a whole cycle"},
		{reason: "one cycle may be an outage", cycles: []int{600}},
		{reason: "two cycles", cycles: []int{600, 600}, want: 10 * time.Minute},
		{reason: "an outage", cycles: append(slices.Repeat([]int{30}, 80), 900), want: 30 * time.Second},
		{reason: "a new rhythm after a day of the old one", cycles: append(slices.Repeat([]int{30}, 2880), 900, 900, 900), want: 15 * time.Minute},
		{reason: "two outages, long ago", cycles: append([]int{900, 900}, slices.Repeat([]int{30}, 600)...), want: 30 * time.Second},
		{reason: "a crash loop", cycles: []int{600, 600, 600}, crawls: true},
		{reason: "cycles of over an hour", cycles: []int{4200, 4200, 4200}, want: 70 * time.Minute},
		{reason: "an extra commit at a savepoint", cycles: []int{600, 600, 100}, want: 10 * time.Minute},
		{reason: "one commit after a long idle time", cycles: []int{1800}, idle: true, want: lagtest.Tick},
		{reason: "a prompt consumer of rare records", cycles: []int{600, 600}, idle: true, want: lagtest.Tick},
		{reason: "a slow consumer whose first record came late", cycles: []int{480, 480, 480}, wait: 30, want: 8 * time.Minute},
	} {
		views, now := tracker.New(lag.Settings{Period: lagtest.Tick}), 0
		var view *lag.View
		for offset, cycle := range slices.Concat([]int{10}, c.cycles, []int{10}) {
			for until := now + cycle; now < until; now += 10 {
				end := lag.Offset(offset + 1)
				if c.crawls {
					end = 1000
				}
				if c.idle || (c.wait > 0 && offset <= 1 && (offset == 0 || until-now > c.wait)) {
					end = lag.Offset(offset)
				}
				view = views.Observe(lagtest.Sample(float64(now), lagtest.Topic(1, lagtest.Read(float64(now), 0, 0, end, end, end)), lagtest.Committed(lag.Offset(offset))))
			}
		}
		if got := view.Groups[0].CommitInterval; got != lag.Positive(c.want) {
			t.Errorf("%s: %v, want %v", c.reason, got.OrZero(), c.want)
		}
	}
}
