package condition

import (
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/delay"
	"github.com/lso-exporter/lso-exporter/internal/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// NotRecovered continues Stopped for a member that commits between its stops but reads next to
// nothing. A consumer in a crash loop commits once per restart, which ends each wait before the wait
// alerts. The duration spans all stops, as if they were one wait.
var NotRecovered = &Kind{
	Name: "not_recovered", Alert: Stopped.Alert, Level: GroupTopic, Critical: true,
	Setting:  Stopped.Setting,
	Summary:  "stops again and again, and reads next to nothing",
	Impact:   "It commits now and then, but reads at most a tenth of what arrives.",
	NextStep: "Look for a crash loop or repeated rebalances.",
	Runbook:  Stopped.Runbook,
	finder:   ofEachSubject(findNotRecovered),
}

// leastShare is the part of its input that a consumer must read to be working. A consumer that reads
// more is slow, and gets a ticket.
const leastShare = 0.1

func findNotRecovered(s *evaluation, h *history.Subject) {
	if len(h.Readings) < 2 || !h.HasStopped() {
		return
	}
	var affected []*lag.GroupPartitionView
	var longest time.Duration
	for _, rows := range h.ByMember(func(row *lag.GroupPartitionView) bool { return history.Behind(row) && row.HasUnread }) {
		lasted, running := futileStops(h, rows)
		// Until the alert is due, a member that runs again may just have recovered from one pause.
		due := lasted >= s.lateAfter(h)+s.policy.StoppedAlertsAfter
		if (running == 0 && lasted >= s.lateAfter(h)) || (due && running < history.LongestRun) {
			affected = append(affected, rows...)
			longest = max(longest, lasted)
		}
	}
	if len(affected) > 0 {
		c := s.ofWait(h, affected, longest)
		c.hint("It commits now and then, as in a crash loop.")
		c.delayWhile(Dormant(h.GroupView), delay.Dormant)
		s.joinProducer(s.put(c), h.GroupView)
	}
}

// futileStops measures the series of stops in which a member has read next to nothing. lasted is the
// time from the first stop to the last stop, and running the time since. lasted is 0 if the member has
// not committed at all in the series.
func futileStops(h *history.Subject, rows []*lag.GroupPartitionView) (lasted, running time.Duration) {
	now, input := &h.Readings[len(h.Readings)-1], inputRate(h.Readings, rows)
	from, to := now.At, history.Seconds(0)
	var lastCommit history.Seconds // what the member has read since is unknown, so that time does not count
	for _, row := range rows {
		lastCommit = max(lastCommit, now.At-now.Of(row.Partition).Waited())
		if stops := h.Stops(row.Partition); stops.To > 0 {
			from = min(from, stops.From)
			to = max(to, stops.To)
		}
	}
	committed := false
	for i := len(h.Readings) - 2; i >= 0 && h.Readings[i+1].At > from; i-- {
		read, _ := history.Progress(rows, &h.Readings[i], now)
		span := max((lastCommit - h.Readings[i].At).Duration(), history.LongestRun)
		if float64(read) > leastShare*input*span.Seconds() {
			from = h.Readings[i+1].At
			break
		}
		committed = committed || (read != 0 && h.Readings[i].At >= from)
	}
	if !committed {
		return 0, 0
	}
	return (to - from).Duration(), (now.At - to).Duration()
}

// inputRate returns the offsets that arrive per second. It omits the largest batch, so that one bulk
// load does not count as normal input. The backlog of the first reading is a batch too.
func inputRate(readings []history.Reading, rows []*lag.GroupPartitionView) float64 {
	var total int64
	for _, row := range rows {
		total += int64(readings[0].Of(row.Partition).Backlog)
	}
	largest := total
	for i := 1; i < len(readings); i++ {
		_, arrived := history.Progress(rows, &readings[i-1], &readings[i])
		total += arrived
		if (readings[i].At - readings[i-1].At).Duration() < history.LongestRun {
			largest = max(largest, arrived)
		}
	}
	return float64(total-largest) / float64(max(1, readings[len(readings)-1].At-readings[0].At))
}
