package condition

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// CheckApplication is the first step for a stop whose cause is unknown.
const CheckApplication = "Check the application and its log."

// Stopped holds while a group has records to read and its commit is late.
//
// For example, a service that usually commits within seconds dies. By default, its commit is late after one
// minute, and it pages five minutes later. pagesAfter (wait.go) decides that time, and shouldRun (duty.go)
// whether the group pages at all. Where the page is much later or does not come, MayBeStopped is the ticket.
//
// The condition's duration is the wait beyond Policy.StillAfter, whatever the group's cadence. It therefore
// means the same in a process that has not learned the cadence.
var Stopped = &Kind{
	Name: "stopped", Alert: "KafkaGroupStopped", Level: GroupTopic, Critical: true, Timing: ServedTime,
	Setting: "alerts.group_stopped",
	Summary: "has stopped with records to read",
	Impact:  "It does not commit in time, although records are readable.",
	NextStep: CheckApplication + " On a partition without a committed offset, a restart can skip records. " +
		"If it is idle by design, add it to groups.commit_intervals. If it is retired or a mirrored copy" + advice.MakeEphemeral(""),
	Meaning: "A group that should be running has records to read, and reads next to nothing.",
	Runbook: "group-stopped",
	finder:  stateless(findStopped),
}

func findStopped(s *evaluation) {
	suspects := s.hangingChangelogs()
	for _, h := range s.history.Subjects {
		if !h.HadLongWait() {
			continue
		}
		if h.TopicView.Left {
			s.continueStop(h)
			continue
		}
		if stopped := rows(h.TopicView, func(row *lag.GroupPartitionView) bool { return s.commitIsLate(h, row) }); len(stopped) > 0 {
			c := s.ofStop(h, stopped, suspects[h.Group])
			// Until the ticket, a report does not accuse a group that may store its offsets elsewhere.
			c.Excused = NeverCommitted(h.GroupView) && !c.Due() && c.For < s.ticketAfter(h)-s.policy.StillAfter
			stop := s.put(c)
			s.joinProducer(stop, h.GroupView)
			s.excuseUnmeasured(h, stop)
			continue
		}
		if waiting := rows(h.TopicView, s.mayBeLate); len(waiting) > 0 {
			c := s.ofStop(h, waiting, suspects[h.Group])
			c.Excused = true
			if !slices.ContainsFunc(waiting, func(row *lag.GroupPartitionView) bool { return row.RecordSeen }) {
				c.delay(delay.Checking, delay.Open)
				c.Handover.Unlearned = "" // no remembered limit may begin the page
			}
			s.put(c)
		}
	}
}

// excuseUnmeasured keeps reports from accusing a group that may just commit rarely, until its wait is as long as
// that of a ticket. The age of its next record counts too, so that a brief diagnosis finds an old stop.
func (s *evaluation) excuseUnmeasured(h *history.Subject, stop *Condition) {
	hasCause := stop.Producer != "" || s.ownFailure(stop, &s.aborting) != nil || h.GroupView.Members.OrZero() > 0 && AllUnassigned(stop.Rows)
	if !h.TopicView.Expectation.Unmeasured || hasCause || stop.Excused || stop.Due() {
		return
	}
	wait := max(longestIdle(stop.Rows), oldestLag(stop.Rows))
	if limit := s.ticketAfter(h); wait < limit {
		stop.Excused, stop.ExcusedUntil = true, limit
	}
}

// commitIsLate reports whether a partition has been idle for longer than the group may take.
func (s *evaluation) commitIsLate(h *history.Subject, row *lag.GroupPartitionView) bool {
	age, dated := row.LSOLagFor.Get()
	if recent := dated && age < s.lateAfter(h)+s.stoppedAlertsAfter(h.GroupView); recent && h.GapOf(row).Contents == history.PerhapsMarkers {
		return false // the wait may have been for markers, and the next record would not page yet
	}
	return row.IdleFor() >= s.lateAfter(h) && ignoresRecord(h.GroupView, row)
}

// ignoresRecord reports whether a partition has a record that its group does not read.
func ignoresRecord(g *lag.GroupView, row *lag.GroupPartitionView) bool {
	if NeverCommitted(g) {
		return row.RecordSeen && shouldRun(g)
	}
	switch row.State {
	case lag.StateStopped:
		return true
	case lag.StateLost:
		return unread(row)
	case lag.StateInactive, lag.StateUndetermined:
		// A process that started after the group's last run cannot give it the state stopped.
		hasLeft := g.Empty() && row.Committed.IsKnown()
		return hasLeft && unread(row) && !stillChecking(row)
	}
	return false
}

// mayBeLate reports whether a record waits on a partition where the group has not been seen working.
// Cadence may excuse all that this process has observed. But the wait can have begun earlier, so the
// rules need an excused condition to continue an earlier exporter's pages.
func (s *evaluation) mayBeLate(row *lag.GroupPartitionView) bool {
	if !row.Committed.IsKnown() || row.IdleFor() < s.policy.StillAfter {
		return false
	}
	recordWaits := row.State == lag.StateUndetermined && row.RecordSeen
	return recordWaits || stillChecking(row)
}

// stillChecking reports whether a partition's lag may turn out to be only aborted records.
func stillChecking(row *lag.GroupPartitionView) bool { return row.Checking && !row.RecordSeen }

// ofStop returns the condition of a subject's waiting partitions.
func (s *evaluation) ofStop(h *history.Subject, stopped []*lag.GroupPartitionView, suspect *Condition) Condition {
	c := s.ofWait(h, stopped, longestIdle(stopped))
	c.Episode = waitOf(stopped)
	hasStateStopped := slices.ContainsFunc(stopped, func(row *lag.GroupPartitionView) bool { return row.State == lag.StateStopped })
	c.delayWhile(Dormant(h.GroupView) && !hasStateStopped, delay.Dormant)
	if s.mayHaveReadAll(h, stopped) {
		c.Handover.Pause = s.pauseOf(h, c.For, handover.OneRecordPauseWithMembers, handover.OneRecordPauseWithoutMembers)
	}
	if h.GroupView.Duty == lag.DutyLapsed && !s.mature(h.GroupView) {
		c.Handover.Unlearned = handover.Lapsed
	}
	if suspect != nil {
		c.Changelog = suspect.Subject
	}
	switch {
	case h.TopicView.Readership == lag.ReadershipStuck:
		c.Handover.Unlearned = cmp.Or(c.Handover.Unlearned, handover.Unassigned)
	case suspect != nil, h.GroupView.Members.OrZero() > 0 && AllUnassigned(stopped): // either explains a last record
	case OneRecordBehind(h.GroupView, h.TopicView) && (h.GroupView.Familiarity == lag.Learned || c.Due()):
		c.Handover.Unlearned = handover.OneRecord.Of(h.Group)
	}
	return c
}

// NeverCommittedHint says what it can mean that a group has no committed offset at all.
func NeverCommittedHint(g *lag.GroupView) string {
	return "It has never committed, and may be stuck on its first record. If it stores its offsets outside Kafka" + advice.MakeEphemeral(g.Application)
}

// AllUnassigned reports whether a group's assignment lacks each of some partitions.
func AllUnassigned(partitions []*lag.GroupPartitionView) bool {
	return !slices.ContainsFunc(partitions, func(row *lag.GroupPartitionView) bool { return !row.Unassigned })
}

// NeverCommitted reports whether a group has no committed offset at all.
func NeverCommitted(g *lag.GroupView) bool { return len(g.Topics)+len(g.ShareTopics) == 0 }

// oldestLag returns the greatest LSO lag in time of some partitions, or 0 if none is known.
func oldestLag(waiting []*lag.GroupPartitionView) (oldest time.Duration) {
	for _, row := range waiting {
		oldest = max(oldest, row.LSOLagFor.OrZero())
	}
	return oldest
}

// longestIdle returns the longest wait of some partitions.
func longestIdle(waiting []*lag.GroupPartitionView) (longest time.Duration) {
	for _, row := range waiting {
		longest = max(longest, row.IdleFor())
	}
	return longest
}

// hangingChangelogs returns the hanging transactions on changelogs of Kafka Streams, by each name
// that their application could have. It reads a changelog without committing offsets there.
func (s *evaluation) hangingChangelogs() map[string]*Condition {
	suspects := make(map[string]*Condition)
	for i := range s.set.All {
		c := &s.set.All[i]
		if !c.Kind.OfHang() || !strings.HasSuffix(c.Topic, "-changelog") {
			continue
		}
		for end, r := range c.Topic {
			if r == '-' {
				suspects[c.Topic[:end]] = c
			}
		}
	}
	return suspects
}

// unconfirmed ends the episode of a lag that may be aborted records. A real record starts a new wait.
const unconfirmed = "?"

// waitOf returns the episode of a stopped group. To a process that does not know the cadence, healthy
// partitions look stopped too. The age of the unread records tells every process the same partition:
// the first of the partitions that have waited longest.
func waitOf(stopped []*lag.GroupPartitionView) string {
	const ageError = 5 // two processes' ages of one record differ by up to a fifth
	oldest := oldestLag(stopped)
	row := stopped[slices.IndexFunc(stopped, func(row *lag.GroupPartitionView) bool { return row.LSOLagFor.OrZero() >= oldest-oldest/ageError })]
	if row.IdleFor() < row.WaitingFor {
		return "" // the member has worked since, so the offset does not identify this stop
	}
	episode := episodeOf(row)
	if row.State != lag.StateStopped && !row.RecordSeen {
		return episode + unconfirmed
	}
	return episode
}

// OneRecordBehind reports whether a group with members has exactly one record to read on
// each partition of a topic. A client that commits its last record's offset looks like that.
func OneRecordBehind(g *lag.GroupView, t *lag.GroupTopicView) bool {
	commitStyleKnown := g.CommitsLastRecord || g.CommitsNextOffset
	if g.Members.OrZero() == 0 || commitStyleKnown {
		return false
	}
	for _, row := range t.Partitions {
		empty := row.Committed == lag.KnownInt[lag.Offset](0) && row.HWMLag == lag.KnownInt[lag.Count](0)
		if !empty && row.Readable != lag.KnownInt[lag.Count](1) {
			return false
		}
	}
	return len(t.Partitions) > 0
}
