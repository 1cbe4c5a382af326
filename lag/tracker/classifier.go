package tracker

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/readable"
)

// classifier determines the state of one group on each of its partitions. Metrics,
// reports and the status page all show its result.
type classifier struct {
	tracker *Tracker
	view    *lag.View
	sample  *lag.Sample
	group   *lag.Group
	result  *lag.GroupView
	tracked *groupTracker

	rhythm  cadence.Rhythm  // of all the group's topics
	overall lag.Expectation // the most patient expectation

	idle            bool          // no members, and no commit for overall.LateAfter
	hasLongWait     bool          // some partition has waited for Settings.StillAfter
	ephemeral       bool          // by configuration, at least perhaps
	readUncommitted bool          // by configuration
	expectedFor     time.Duration // how long records may wait before an undeclared group counts as abandoned
}

// runningAtLeast keeps a group running for long enough that a scrape sees a single commit.
const runningAtLeast = 2 * time.Minute

// rareJob is the commit interval above which a job may not have run since the tracker started.
const rareJob = 20 * time.Minute

// classify records the group's committed offsets and fills in its states.
func (t *Tracker) classify(view *lag.View, s *lag.Sample, g *lag.Group, v *lag.GroupView) {
	policy := &t.settings.Policy
	c := &classifier{
		tracker: t, view: view, sample: s, group: g, result: v, tracked: t.trackGroup(view, s, g),
		readUncommitted: t.readsUncommitted(g),
	}
	t.matchLifespan(g.Name, c.tracked)
	c.ephemeral = c.tracked.lifespan != lasting
	elapsed := lag.ObservedTime(c.tracked.read, s.Ended, t.settings.Period)
	c.recordCommits()
	v.CommitsLastRecord, v.ReadUncommitted = c.tracked.shift > 0, c.readUncommitted
	v.IsolationAssumed = g.ShareIsolationDenied && !t.settings.ReadUncommitted(g.Name)
	v.SeemsEmpty = c.tracked.seemsEmpty
	v.ReadsPartially = v.Empty() && policy.ReadsPartially != nil && policy.ReadsPartially(g.Name)
	c.expect(v)
	c.findSuccessor()
	m, late := c.tracked, c.overall.LateAfter
	c.expectedFor = policy.GroupSeen + late - t.settings.StillAfter
	c.idle = v.Empty() && m.quiet >= late
	c.followAssignment()
	v.Ephemeral = c.ephemeral
	v.Duty, v.Appeared, v.QuietFor = c.duty(), m.firstSeen == appeared, m.quiet
	if v.Duty == lag.DutyReplaced {
		v.Successor = m.successor.name
	}
	v.Running = s.Ended.Sub(m.active) < max(late, runningAtLeast)
	v.Abandoned = c.idle && !v.Duty.Awaited() && !c.declaredJob()
	if v.Empty() {
		v.EmptyFor = s.Ended.Sub(m.emptied)
	}
	c.setOwners(v)
	for i := range v.Topics {
		c.classifyTopic(&v.Topics[i])
	}
	c.classifyUncommitted(v)
	v.MissingOffsets = c.missingOffsets(v)
	if c.hasLongWait {
		c.excuseTurns(v)
		c.noteStopsWithMember(v)
	}
	c.noteStops(v)
	c.countAbsence(v, elapsed)
	v.CommitsNextOffset = m.nextOffset
	m.duty = v.Duty
	m.stopped = slices.ContainsFunc(v.Topics, func(t lag.GroupTopicView) bool { return t.State == lag.StateStopped })
}

// declaredJob reports whether the group runs rarely by configuration, and has not run yet. The age of
// its next record then counts as its wait at once, without the time that backdate needs.
func (c *classifier) declaredJob() bool {
	return c.declared() && c.tracked.active.IsZero() && c.overall.Usual > rareJob
}

// classifyTopic fills in the rows of one topic and their aggregates.
func (c *classifier) classifyTopic(v *lag.GroupTopicView) {
	topic, tracked := c.view.Topic(v.Topic), c.tracked.commitsOn(v.Topic)
	at, records := c.sample.Ended, c.recordsOf(v.Topic)
	for i := range v.Partitions {
		row := &v.Partitions[i]
		if topic.Partition(row.Partition).BeyondLastStable(row.Committed) {
			tracked.uncommitted = at
		}
	}
	v.ReadUncommitted = at.Sub(tracked.uncommitted) < readUncommittedRetention
	for i := range v.Partitions {
		row := &v.Partitions[i]
		row.Paused = c.paused(v.Topic, row.Partition)
		if p := topic.Partition(row.Partition); row.Committed.IsKnown() && p.ReadableRangeKnown() {
			c.classifyRow(v, row, p, tracked.commit(row.Partition), &records)
		}
	}
	v.State = firstState(v.Partitions)
	v.SetTimeLags()
}

// recordsOf returns what is known about the records of a topic of the view.
func (c *classifier) recordsOf(topic string) readable.Topic {
	return c.tracker.records.Topic(c.view, c.sample.Topic(topic))
}

// classifyRow fills in one row whose offsets are all known.
func (c *classifier) classifyRow(topic *lag.GroupTopicView, row *lag.GroupPartitionView, p *lag.PartitionView, m *commitTracker, records *readable.Topic) {
	s := c.inputs(topic, p, m, c.readUncommitted || topic.ReadUncommitted)
	m.records.ApplyFetches(&s.Range, records, p.Number)
	s.ahead = row.Ahead.OrZero() > 0
	s.RecordImplied = m.records.ImpliesRecord(&s.Range, p)
	m.records.Describe(row, &s.Range, records)
	m.setUnread(row.HasUnread || m.awaitsCommitOfGap(&s))
	if topic.Left {
		m.waitWithoutMember()
	}
	if age, known := row.LSOLagFor.Get(); known && c.result.Empty() {
		m.backdate(age)
		if c.tracked.active.IsZero() {
			c.tracked.oldestUnread = max(c.tracked.oldestUnread, age)
		}
	}
	if age, known := row.LSOLagFor.Get(); known && s.HasRecord() {
		m.countUnobserved(age, topic.Expectation.LateAfter)
	}
	row.WaitingFor, row.UnchangedFor = m.waited, m.watched
	row.PausedFor, row.UnassignedFor = m.excused, m.unassigned
	c.hasLongWait = c.hasLongWait || m.waited >= c.tracker.settings.StillAfter
	if c.result.Rhythm.Declared {
		c.applyDeclaration(row, &s)
	}
	row.State, row.Waits = s.state(), s.waitsForTransaction()
	m.records.DiscountMarker(row, &s.Range, c.view.Period)
	atWork := row.State == lag.StateConsuming && m.atWork(s.Position())
	row.MayBeAborted = !atWork && m.records.MayBeAborted(&s.Range)
	row.LostNoRecords = s.Committed < s.LogStart && s.GapWasEmpty
	row.LostRecord = s.gapHeldRecord && !s.GapWasEmpty
	setBlocked(row, m, c.sample.Ended, p.StalledFor)
	if m.end == 0 {
		m.endAtCommit = s.LastStable
	}
	m.end = s.LastStable
	c.learnLastRecord(row, p, m)
}

// applyDeclaration judges a row of a group with a declared interval. Until the tracker has seen the
// group run, the age of its next record shows when the group last ran.
func (c *classifier) applyDeclaration(row *lag.GroupPartitionView, s *stateInputs) {
	age, dated := row.LSOLagFor.Get()
	s.works = s.works || dated && age < c.overall.LateAfter // no commit was seen yet, but no commit is due
	if seenRunning := !c.tracked.active.IsZero(); seenRunning || !c.declared() {
		return
	}
	if row.WaitingFor < c.tracker.settings.StillAfter {
		return // a running group may not have had the time to commit
	}
	if c.declaredJob() { // the job's period may be longer than this process has run
		row.WaitingFor = max(age, row.WaitingFor)
		s.waitedTooLong = row.WaitingFor >= c.overall.LateAfter
		s.idle = false
	}
	s.awaited = true
	c.result.Duty, c.result.Abandoned = c.declaredDuty(), false
}

// inputs returns the inputs of a group's state, before the sweep's fetches.
func (c *classifier) inputs(topic *lag.GroupTopicView, p *lag.PartitionView, m *commitTracker, readUncommitted bool) stateInputs {
	s := stateInputs{Range: readable.RangeAt(m.committed, p)}
	s.Before, s.ReadUncommitted = m.end, readUncommitted
	s.unchangedTooLong = m.watched >= topic.Expectation.LateAfter
	s.waitedTooLong = m.waited >= topic.Expectation.LateAfter
	s.unattended = topic.Attendance == lag.Unattended && m.watched >= c.tracker.settings.StillAfter
	m.observeDeletion(&s, topic.Attendance)
	s.gapHeldRecord = m.gapHeldRecord
	waitsForKafka := m.paused && s.unchangedTooLong
	seenWorking := m.works && m.unobserved == 0
	s.works = seenWorking && !waitsForKafka
	s.left = topic.Left
	s.idle, s.awaited, s.empty = c.idle, c.result.Duty.Awaited(), c.result.Empty()
	s.selfAssigned = c.selfAssigned()
	s.stalled = p.Held(c.tracker.settings.Policy.HeldAfter)
	return s
}

// selfAssigned reports whether the group runs without members, as Flink does.
func (c *classifier) selfAssigned() bool {
	if c.ephemeral {
		return false
	}
	neverHadMembers := c.group.ProtocolType == ""
	return neverHadMembers || c.tracked.selfAssigned
}

// setBlocked sets BlockedFor. The timer restarts if it predates the stall, because the
// group may have advanced between sweeps.
func setBlocked(r *lag.GroupPartitionView, m *commitTracker, at time.Time, stalledFor time.Duration) {
	if r.State != lag.StateBlocked {
		m.blocked = nil
		return
	}
	if m.blocked == nil || m.blocked.Before(at.Add(-stalledFor)) {
		m.blocked = new(at)
	}
	r.BlockedFor = lag.KnownInt(at.Sub(*m.blocked))
}

// trackerOf returns the state behind a row, or nil.
func (c *classifier) trackerOf(topic string, row *lag.GroupPartitionView) *commitTracker {
	if !row.Committed.IsKnown() {
		return c.tracked.uncommitted[lag.TopicPartition{Topic: topic, Partition: row.Partition}]
	}
	return c.tracked.commitsOn(topic).commit(row.Partition)
}
