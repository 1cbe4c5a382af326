package condition

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/history"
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
	if len(h.Readings) < 2 || !h.HadLongWait() {
		return
	}
	var affected []*lag.GroupPartitionView
	var longest time.Duration
	for _, rows := range h.ByMember(func(row *lag.GroupPartitionView) bool { return history.Behind(row) && row.HasUnread }) {
		stops := futileStops(h, rows)
		stoppedNow := stops.sinceLast == 0 && stops.lasted >= s.lateAfter(h)
		// Until the alert is due, a member that runs again may just have recovered from one pause.
		// Afterwards it must run for longer than any run of a crash loop.
		due := stops.lasted >= s.lateAfter(h)+s.stoppedAlertsAfter(h.GroupView)
		mayStopAgain := due && stops.sinceLast < history.LongestRun
		if stoppedNow || mayStopAgain {
			affected = append(affected, rows...)
			longest = max(longest, stops.lasted)
		}
	}
	if len(affected) > 0 {
		c := s.ofWait(h, affected, longest)
		c.delayWhile(Dormant(h.GroupView), delay.Dormant)
		s.joinProducer(s.put(c), h.GroupView)
	}
}

// stopSeries is a series of stops. lasted is the time from the first stop to the last, and sinceLast the
// time in which the member has run since.
type stopSeries struct{ lasted, sinceLast time.Duration }

// futileStops returns the latest series of stops in which a member has read next to nothing. It is zero
// if the member has not committed at all in the series, because that is a single stop.
func futileStops(h *history.Subject, rows []*lag.GroupPartitionView) stopSeries {
	now, input := &h.Readings[len(h.Readings)-1], inputRate(h.Readings, rows)
	firstStop, lastStop := now.At, history.Seconds(0)
	var lastCommit history.Seconds
	for _, row := range rows {
		lastCommit = max(lastCommit, now.At-now.Of(row.Partition).Waited())
		if stops := h.Stops(row.Partition); stops.To > 0 {
			firstStop = min(firstStop, stops.From)
			lastStop = max(lastStop, stops.To)
		}
	}
	// Go back toward the first stop. The series begins after the last reading from which the member has
	// read enough to be working.
	committed := false
	for i := len(h.Readings) - 2; i >= 0 && h.Readings[i+1].At > firstStop; i-- {
		earlier := &h.Readings[i]
		read, _ := history.Progress(rows, earlier, now)
		// What the member has read since its last commit is unknown, so that time does not count. The
		// minimum keeps the few records of one short run from looking like enough.
		span := max((lastCommit - earlier.At).Duration(), history.LongestRun)
		if arrived := input * span.Seconds(); float64(read) > leastShare*arrived {
			firstStop = h.Readings[i+1].At
			break
		}
		if committedAfterStop(h, rows, earlier, now) {
			committed = true
		}
	}
	if !committed {
		return stopSeries{}
	}
	return stopSeries{lasted: (lastStop - firstStop).Duration(), sinceLast: (now.At - lastStop).Duration()}
}

// committedAfterStop reports whether a partition that had stopped by an earlier reading has had a commit
// since. Only its own stop counts, because a hang can reach the partitions one after another.
func committedAfterStop(h *history.Subject, rows []*lag.GroupPartitionView, earlier, now *history.Reading) bool {
	return slices.ContainsFunc(rows, func(row *lag.GroupPartitionView) bool {
		stops := h.Stops(row.Partition)
		read, _ := now.Of(row.Partition).Since(earlier.Of(row.Partition))
		hadStopped := stops.To > 0 && earlier.At >= stops.From
		return hadStopped && read != 0
	})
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
