package condition

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// handOver sets all that the next exporter gets from a view, except for what clearReported adds. It runs
// before the finders, because a condition asks only for a limit that this exporter lacks.
func (t *Tracker) handOver(s *evaluation) {
	s.set.Handover = handover.Memory{Limits: make(map[handover.Key]handover.Limit), Cleared: make(map[handover.Key]handover.Boundary)}
	for i := range s.Groups {
		s.limitGroup(&s.Groups[i])
	}
	for _, h := range s.history.Subjects {
		s.limitTopic(h)
		s.limitPauses(h, t.pauses)
	}
	maps.DeleteFunc(t.pauses, func(_ pauseID, last time.Time) bool { return s.Ended.Sub(last) > memory })
	s.limitApplications(t.applications)
	s.clearEmptyRanges()
}

// limitGroup sets the limits of a group, as far as this exporter knows it.
func (s *evaluation) limitGroup(g *lag.GroupView) {
	limit := func(prefix handover.Prefix, dueAfter time.Duration) {
		s.set.Handover.Limits[prefix.Of(g.Name)] = handover.Limit{DueAfter: dueAfter, Group: g.Name, Declared: g.Rhythm.Declared, Mature: s.mature(g)}
	}
	known := g.Familiarity != lag.Learning
	expected := g.Duty == lag.DutyExpected && known
	usesMembership := g.ProtocolType != "" // otherwise the group only commits
	switch {
	case s.learnedLastRecord(g):
		limit(handover.WithMembers, handover.Withdrawn)
		limit(handover.OneRecord, handover.NeverDue)
	case known && usesMembership && !retired(g):
		limit(handover.WithMembers, s.stopDueAfter(g, g.Rhythm.WithMembers))
	}
	switch {
	case expected:
		limit(handover.WithoutMembers, s.stopDueAfter(g, g.Rhythm.WithoutMembers))
		limit(handover.Doubt, ticketLimit(s.stopDueAfter(g, g.Rhythm.WithoutMembers)))
	case g.Duty == lag.DutyReplaced:
		limit(handover.WithoutMembers, handover.Withdrawn)
		limit(handover.Loss, handover.NeverDue)
		limit(handover.Doubt, s.ticketDueAfter(g))
	case g.Duty == lag.DutyLapsed:
		limit(handover.WithoutMembers, handover.Withdrawn)
		limit(handover.Doubt, handover.NeverDue)
	case (g.Duty == lag.DutyLikely || g.Duty == lag.DutyUnproven) && g.Appeared:
		// The next exporter cannot tell that the group is new, and would wait longer for its ticket.
		limit(handover.Doubt, s.ticketDueAfter(g))
	case g.Duty == lag.DutyNone && g.Appeared && !g.Ephemeral:
		limit(handover.Doubt, handover.NeverDue) // its ticket has ended, and the next exporter must not repeat it
	}
	if lossPages := expected || g.Duty == lag.DutyLapsed; lossPages && g.Empty() {
		limit(handover.Loss, s.policy.Thresholds["alerts.commits"])
	}
	if pending, _ := s.pendingLimitOf(g); pending.learned > s.threshold(PendingCommit) {
		s.set.Handover.Limits[handover.PendingCommit.Of(g.Name)] = handover.Limit{DueAfter: pending.learned, Group: g.Name}
	}
}

// ticketLimit returns the limit on the ticket of a group whose page the next exporter gets after some time.
// Only a slow group needs that ticket, because any other pages above the floor even if its wait starts again.
func ticketLimit(pageDueAfter time.Duration) time.Duration {
	if pageDueAfter <= cadence.FloorMargin {
		return handover.NeverDue
	}
	return pageDueAfter + cadence.FloorMargin/2 // a page that the rules continue comes first
}

// ticketDueAfter returns the DueAfter of the ticket on a group without members.
func (s *evaluation) ticketDueAfter(g *lag.GroupView) time.Duration {
	return max(s.stopDueAfter(g, lag.KnownInt(usualPause(g))), cadence.DoubtFactor*s.stoppedAlertsAfter(g)-s.policy.StillAfter)
}

// usualPause returns a group's longest usual wait in its present state.
func usualPause(g *lag.GroupView) (longest time.Duration) {
	for t := range g.AllTopics {
		longest = max(longest, t.Expectation.Usual)
	}
	return longest
}

// stopDueAfter returns the DueAfter of a known group's stop, for one of its usual waits.
func (s *evaluation) stopDueAfter(g *lag.GroupView, usual lag.OptionalInt[time.Duration]) time.Duration {
	if g.Rhythm.Declared {
		usual = g.CommitInterval
	}
	return s.dueAfterUsual(g, usual.OrZero())
}

// limitTopic sets the limits of a topic that nobody may be reading now. The next exporter has not seen it being read.
func (s *evaluation) limitTopic(h *history.Subject) {
	g, t := h.GroupView, h.TopicView
	limit := func(prefix handover.TopicPrefix, dueAfter time.Duration) {
		s.set.Handover.Limits[prefix.Of(h)] = handover.Limit{DueAfter: dueAfter, Group: h.Group}
	}
	switch {
	case t.Readership == lag.ReadershipDropped:
		limit(handover.Listener, s.listenerTicketAfter(h)-s.policy.StillAfter)
	case t.Readership == lag.ReadershipAbandoned && !g.Ephemeral:
		limit(handover.Listener, handover.NeverDue)
	}
	paused := g.Empty() && g.QuietFor >= s.policy.StillAfter
	if away := paused || t.Attendance == lag.Unattended; away && seenWorking(h) {
		limit(handover.Retention, s.policy.Thresholds["alerts.commits"])
	}
}

// pauseID identifies a limit on a pause without the cost of building its key.
type pauseID struct {
	history.Key
	prefix handover.TopicPrefix
}

// limitPauses sets the limits of a subject that has pauses. A limit that has ended is 0 for a while,
// because the rules remember its last value.
func (s *evaluation) limitPauses(h *history.Subject, had map[pauseID]time.Time) {
	set := func(prefix handover.TopicPrefix, dueAfter time.Duration) {
		id := pauseID{h.Key, prefix}
		if dueAfter > 0 {
			had[id] = s.Ended
		}
		if _, exported := had[id]; exported {
			s.set.Handover.Limits[prefix.Of(h)] = handover.Limit{DueAfter: dueAfter, Group: h.Group, Started: s.Ended.Add(-s.set.Observed)}
		}
	}
	withMembers, withoutMembers := s.pauseLimits(h)
	set(handover.PauseWithMembers, withMembers)
	set(handover.PauseWithoutMembers, withoutMembers)
	if s.learnedLastRecord(h.GroupView) {
		withMembers, withoutMembers = handover.NeverDue, handover.NeverDue
	}
	set(handover.OneRecordPauseWithMembers, withMembers)
	set(handover.OneRecordPauseWithoutMembers, withoutMembers)
}

// learnedApplication is an application that has, or once had, a usual duration.
type learnedApplication struct {
	timeout  time.Duration            // 0 if unknown
	extended map[handover.Prefix]bool // see limitApplication
}

// limitApplications sets the limits of each application with a learned duration: the age up to which
// its transactions are neither late nor at risk of timing out.
func (s *evaluation) limitApplications(learned map[string]*learnedApplication) {
	usual := make(map[string]time.Duration)
	for _, p := range s.AllPartitions {
		name := p.HolderName()
		application := learned[name]
		if application == nil && p.UsualTransaction.IsKnown() {
			application = &learnedApplication{extended: make(map[handover.Prefix]bool)}
			learned[name] = application
		}
		if application == nil || p.DurationDeclared {
			continue
		}
		usual[name] = p.UsualTransaction.OrZero()
		if b := p.Blocker; b != nil && b.Timeout.IsKnown() {
			application.timeout = b.Timeout.OrZero()
		}
	}
	for name, application := range learned {
		duration, present := usual[name]
		switch {
		case present:
			s.limitApplication(name, duration, application.timeout, application.extended)
		case s.Complete():
			delete(learned, name)
		}
	}
}

// limitApplication sets the limits of an application, where its usual duration extends them. Most
// applications have no limit, because their transactions are short. A limit that was once extended
// stays exported, so that its new value replaces the remembered value. extended holds the prefixes of
// those limits. timeout is 0 if unknown.
func (s *evaluation) limitApplication(name string, usual, timeout time.Duration, extended map[handover.Prefix]bool) {
	extend := func(prefix handover.Prefix, unlearned, learned time.Duration) {
		if learned > unlearned || extended[prefix] {
			extended[prefix] = true
			s.set.Handover.Limits[prefix.Of(name)] = handover.Limit{DueAfter: max(learned, unlearned), Application: name}
		}
	}
	extend(handover.Stalled, cmp.Or(s.PageAfter(name), s.policy.Thresholds["alerts.stalled"]), cadence.Allowance(usual, timeout))
	extend(handover.Blocked, s.policy.Thresholds["alerts.group_blocked"], cadence.Allowance(usual, timeout))
	if timeout > 0 {
		extend(handover.Deadline, deadlineDueAfter(timeout, 0), deadlineDueAfter(timeout, usual))
	}
}

// deadlineDueAfter returns the age from which a transaction is near its timeout.
func deadlineDueAfter(timeout, usual time.Duration) time.Duration {
	if age, inTime := cadence.AtRisk(timeout, usual); inTime {
		return age
	}
	return handover.NeverDue
}

const (
	// clearedAfter is how long a group must stay before markers until they are cleared. It exceeds the usual
	// checkpoint intervals, so that a busy topic costs no series.
	clearedAfter = 15 * time.Minute
	// mostCleared limits the series for markers that still exist. They are needed only if the markers
	// expire just while no exporter runs.
	mostCleared = 1000
)

// clearEmptyRanges clears the offsets that are known to hold no record. A single offset begins no alert anyway.
func (s *evaluation) clearEmptyRanges() {
	type emptyRange struct {
		h   *history.Subject
		row *lag.GroupPartitionView
	}
	var deleted, idle []emptyRange
	for _, h := range s.history.Subjects {
		if h.MostKnownEmpty() <= 1 {
			continue
		}
		for i := range h.TopicView.Partitions {
			switch row := &h.TopicView.Partitions[i]; {
			case h.KnownEmpty(row) <= 1:
			case row.Lost.OrZero() > 0:
				deleted = append(deleted, emptyRange{h, row})
			case row.UnchangedFor >= clearedAfter:
				idle = append(idle, emptyRange{h, row})
			}
		}
	}
	slices.SortStableFunc(idle, func(a, b emptyRange) int { return cmp.Compare(b.row.UnchangedFor, a.row.UnchangedFor) })
	for _, r := range slices.Concat(deleted, idle[:min(len(idle), mostCleared)]) {
		b := handover.BoundaryOf(r.h, r.row.Partition, r.row.Committed.OrZero()+r.h.KnownEmpty(r.row))
		s.set.Handover.Cleared[b.Key] = b
	}
}

// clearReported completes handOver after the finders. It clears the gaps whose ticket is due. The next
// exporter may see no sign of transactions on an idle topic, and would page for them.
func (s *evaluation) clearReported() {
	for i := range s.set.All {
		for _, b := range s.set.All[i].clears {
			if s.set.All[i].Due() {
				s.set.Handover.Cleared[b.Key] = b
			}
		}
	}
}
