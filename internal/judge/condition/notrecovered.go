package condition

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// NotRecovered continues Stopped for a member that commits between its stops but reads next to
// nothing. A consumer in a crash loop commits once per restart, which ends each wait before it
// alerts. The duration is that of all its stops, as if they were one wait.
var NotRecovered = &Kind{
	Name: "not_recovered", Alert: Stopped.Alert, Level: GroupTopic, Critical: true,
	Setting:  Stopped.Setting,
	Summary:  "stops again and again, and reads next to nothing",
	Impact:   "It commits now and then, but reads at most a tenth of what arrives.",
	NextStep: "Look for a crash loop or repeated rebalances.",
	Runbook:  Stopped.Runbook,
	finder:   ofEachSubject(findNotRecovered),
}

const (
	// leastShare is the part of its input that a consumer must read to be working. One that
	// reads more is slow, and gets a ticket.
	leastShare = 0.1
	// longestRun is the longest time between two stops that can be part of a crash loop.
	longestRun = 5 * time.Minute
)

func findNotRecovered(s *sweep, h *history.Subject) {
	var affected []*lag.GroupPartitionView
	var longest time.Duration
	for _, rows := range h.ByMember(func(row *lag.GroupPartitionView) bool {
		return len(h.Readings) > 1 && history.Behind(row) && row.HasUnread
	}) {
		if lasted := relapsingFor(h.Readings, rows, s.lateAfter(h)+s.policy.StoppedAlertsAfter); lasted >= s.lateAfter(h) {
			affected, longest = append(affected, rows...), max(longest, lasted)
		}
	}
	if len(affected) > 0 {
		c := s.ofWait(h, affected, longest)
		c.Detail = "It commits now and then, as in a crash loop. " + c.Detail
		c.Dormant = Dormant(h.GroupView)
		s.put(c)
	}
}

// relapsingFor returns the time from a member's first stop to its last one, as far back as it has
// read next to nothing. It is 0 unless a commit lies between two stops, or follows one that
// lasted until it was due.
func relapsingFor(readings []history.Reading, rows []*lag.GroupPartitionView, due time.Duration) time.Duration {
	stalled := func(r *history.Reading) bool {
		return !slices.ContainsFunc(rows, func(row *lag.GroupPartitionView) bool { return !r.Of(row.Partition).Stalled })
	}
	now, input := &readings[len(readings)-1], inputRate(readings, rows)
	first, last, running := 0, 0, now.At // running is the start of the later stop, or the present
	for i := len(readings) - 1; i > 0 && (running-readings[i].At).Duration() < longestRun; i-- {
		read, _ := history.Progress(rows, &readings[i-1], now)
		span := max((now.At - readings[i-1].At).Duration(), longestRun)
		if float64(read) > leastShare*input*span.Seconds() {
			break
		}
		if stalled(&readings[i]) {
			first, last, running = i, max(last, i), readings[i-1].At
		}
	}
	committed := func(from, to *history.Reading) bool {
		read, _ := history.Progress(rows, from, to)
		return read != 0
	}
	if last == 0 {
		return 0
	}
	relapsed := last > first+1 && slices.ContainsFunc(readings[first+1:last], func(r history.Reading) bool { return committed(&readings[first], &r) })
	wasDue := readings[last-1].Of(rows[0].Partition).Waited().Duration() >= due && committed(&readings[last-1], now)
	if !relapsed && !wasDue {
		return 0
	}
	return (readings[last].At - readings[first-1].At).Duration()
}

// inputRate returns the offsets that arrive per second. It omits the busiest short time between
// two readings, so that one bulk load does not count as normal input.
func inputRate(readings []history.Reading, rows []*lag.GroupPartitionView) float64 {
	type interval struct{ offsets, seconds float64 }
	var total interval
	busiest := interval{seconds: 1}
	for i := 1; i < len(readings); i++ {
		_, arrived := history.Progress(rows, &readings[i-1], &readings[i])
		this := interval{float64(arrived), float64(readings[i].At - readings[i-1].At)}
		total = interval{total.offsets + this.offsets, total.seconds + this.seconds}
		if this.seconds < longestRun.Seconds() && this.offsets*busiest.seconds > busiest.offsets*this.seconds {
			busiest = this
		}
	}
	return (total.offsets - busiest.offsets) / max(1, total.seconds-busiest.seconds)
}
