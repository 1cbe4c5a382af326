package groupstate

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/guess"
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
	rota    rota          // nil unless the group takes turns
	elapsed time.Duration // the observed time since the group was last read

	guesser guess.Guesser
	overall lag.Expectation // the most patient expectation

	idle         bool          // no members, and no commit for overall.LateAfter
	hasLongWait  bool          // some partition has waited for Settings.StillAfter
	selfAssigned bool          // the group runs without members, as Flink does
	expectedFor  time.Duration // how long records may wait before an undeclared group counts as abandoned
}

// runningAtLeast keeps a group running for long enough that a scrape sees a single commit.
const runningAtLeast = 2 * time.Minute

// follow records the group's committed offsets and its assignment.
func (t *Tracker) follow(view *lag.View, s *lag.Sample, g *lag.Group, v *lag.GroupView) *classifier {
	m, policy := t.trackGroup(view, g), &t.settings.Policy
	c := &classifier{tracker: t, view: view, sample: s, group: g, result: v, tracked: m}
	t.matchLifespan(g.Name, m)
	c.elapsed = lag.ObservedTime(m.seen.Read, s.Ended, view.Period)
	c.recordCommits()
	v.Ephemeral, v.SeemsEmpty, v.QuietFor = m.lifespan != lasting, m.seen.SeemsEmpty, m.seen.Quiet
	v.CommitsLastRecord, v.ReadUncommitted = m.shift > 0, t.readsUncommitted(g)
	v.IsolationAssumed = g.ShareIsolationDenied && !t.settings.ReadUncommitted(g.Name)
	v.ReadsPartially = v.Empty() && policy.ReadsPartially(g.Name)
	if v.Empty() {
		v.EmptyFor = s.Ended.Sub(m.seen.Emptied)
		if run := m.seen.LastRun; !run.Began.IsZero() {
			v.LastRun = run.Length
		}
	}

	c.expect(v)
	late := c.overall.LateAfter
	c.guesser.FindSuccessor(late)
	c.expectedFor = policy.GroupSeen + late - t.settings.StillAfter
	c.idle, c.selfAssigned = v.Empty() && m.seen.Quiet >= late, c.guesser.SelfAssigned()
	c.followAssignment()
	m.application = v.Application
	return c
}

// classify fills in the group's states. The rota is nil unless the group takes turns.
func (c *classifier) classify(r rota) {
	m, v := c.tracked, c.result
	c.relieve(r)
	v.Duty = c.duty()
	v.Running = c.sample.Ended.Sub(m.seen.Active) < max(c.overall.LateAfter, runningAtLeast)
	v.Abandoned = c.idle && !v.Duty.Awaited() && !c.declaredJob()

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
	c.guesser.Conclude(c.elapsed, c.hasLongWait)
	m.duty = v.Duty
	m.stopped = slices.ContainsFunc(v.Topics, func(t lag.GroupTopicView) bool { return t.State == lag.StateStopped })
}

// readsUncommitted reports whether a group reads up to the high watermark by its configuration, or by
// the operator's. That is Kafka's default for share groups.
func (t *Tracker) readsUncommitted(g *lag.Group) bool {
	byGroupConfig := g.Type == lag.ShareGroup && !g.ShareReadCommitted
	return byGroupConfig || t.settings.ReadUncommitted(g.Name)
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
	s := c.inputs(topic, p, m, c.result.ReadUncommitted || topic.ReadUncommitted)
	m.records.ApplyFetches(&s.Range, records, p.Number)
	s.GapWasEmpty = s.GapWasEmpty || s.Committed < s.LogStart && c.rota.hasRead(topic.Topic, p.Number, s.LogStart)
	s.ahead = row.Ahead.OrZero() > 0
	s.RecordImplied = m.records.ImpliesRecord(&s.Range, p)
	m.records.Describe(row, &s.Range, records)
	m.setUnread(row.HasUnread || m.awaitsCommitOfGap(&s))
	if topic.Left {
		m.waitWithoutMember()
	}
	if age, known := row.LSOLagFor.Get(); known && c.result.Empty() {
		m.backdate(age)
		c.guesser.ObserveUnread(age)
	}
	if age, known := row.LSOLagFor.Get(); known && s.HasRecord() {
		m.countUnobserved(age, topic.Expectation.LateAfter)
	}
	row.WaitingFor, row.UnchangedFor = m.waited, m.watched
	row.PausedFor, row.UnassignedFor = m.excused, m.unassigned
	c.hasLongWait = c.hasLongWait || m.waited >= c.tracker.settings.StillAfter
	if c.result.Declared {
		c.applyDeclaration(row, &s)
	}
	s.stalled = !row.HasUnread && p.Held(c.tracker.settings.Policy.HeldAfter)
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
	c.guesser.LearnLastRecord(row, p, &m.style, m.waited)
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
	s.selfAssigned = c.selfAssigned
	return s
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
